//! What the members of an etcd say of their cluster.

use super::Etcd;
use crate::driver::survey::{Answer, Group, Shape, Survey};
use crate::driver::{Members, bind};
use crate::stores::described;
use async_trait::async_trait;
use gauntlet_engine::confirmed::Unusable;
use k8s_openapi::api::core::v1::Pod;
use serde::Deserialize;

#[derive(Deserialize)]
struct Facts {
    /// Those that have started at some time.
    members: usize,
}

#[async_trait]
impl Survey for Etcd {
    async fn ask(&self, members: Members<'_>, pod: &Pod) -> Result<Answer, String> {
        described::by_agent(members, pod).await
    }

    fn describe(&self, group: &Group<'_>) -> Result<Shape, Unusable> {
        // Pods that are separate clusters remain one store, for `etcd.member-loss` to report.
        group.voting(bind(Self), group.first().facts::<Facts>()?.members)
    }
}
