//! Tests what a set of credentials is allowed to do in etcd.

use std::net::SocketAddr;

use anyhow::Result;
use async_trait::async_trait;
use gauntlet_model::credentials::Credentials;

use super::link::EtcdLink;
use crate::stores::trial::{ANSWERS_WITHIN, Refusal, Rights, Trial};

pub struct CredentialsTrial;

#[async_trait]
impl Trial for CredentialsTrial {
    async fn attempt(&self, server: SocketAddr, credentials: Credentials, _: &[String]) -> Result<Rights, Refusal> {
        let link = EtcdLink::new(vec![format!("http://{server}")], credentials.clone(), ANSWERS_WITHIN)?;
        link.reach(0).await?;
        link.token(0).await.map_err(|failure| Refusal::Credentials(failure.into()))?;
        // Test write access by deleting a key that does not exist, which changes nothing.
        let writes = link.delete_key(0, "gauntlet-absent").await;
        Ok(Rights::new(credentials, writes.map_err(anyhow::Error::new)))
    }
}
