//! Describes an etcd cluster from what its members report.

use super::Etcd;
use crate::confirmed::Unusable;
use crate::driver::survey::{Answer, Group, Shape, Survey};
use crate::driver::{Members, bind};
use crate::stores::described;
use async_trait::async_trait;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_model::contract::store_settings::StoreSettings;
use k8s_openapi::api::core::v1::Pod;
use serde::Deserialize;

#[derive(Deserialize)]
struct Facts {
    /// The number of members that have ever started.
    members: usize,
}

#[async_trait]
impl Survey for Etcd {
    async fn ask(&self, members: Members<'_>, pod: &Pod) -> Result<Answer, Unanswered> {
        described::by_agent(members, pod).await
    }

    fn describe(&self, group: &Group<'_>) -> Result<Shape, Unusable> {
        // Pods that form separate clusters are still treated as one store, so that `etcd.member-loss` reports the
        // split.
        group.voting(bind(StoreSettings::Etcd), group.first().facts::<Facts>()?.members)
    }
}
