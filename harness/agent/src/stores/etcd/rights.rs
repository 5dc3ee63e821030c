//! What a login may do in etcd.

use std::net::SocketAddr;

use anyhow::Result;
use async_trait::async_trait;
use gauntlet_core::login::Login;

use super::link::EtcdLink;
use crate::stores::trial::{ANSWERS_WITHIN, Refusal, Rights, Trial};

pub struct LoginTrial;

#[async_trait]
impl Trial for LoginTrial {
    async fn attempt(&self, server: SocketAddr, login: Login, _: &[String]) -> Result<Rights, Refusal> {
        let link = EtcdLink::new(vec![format!("http://{server}")], login.clone(), ANSWERS_WITHIN)?;
        link.reach(0).await?;
        link.token(0).await.map_err(|failure| Refusal::Login(failure.into()))?;
        // The key does not exist, so nothing changes.
        let writes = link.delete_key(0, "gauntlet-absent").await;
        Ok(Rights::new(login, writes.map_err(anyhow::Error::new)))
    }
}
