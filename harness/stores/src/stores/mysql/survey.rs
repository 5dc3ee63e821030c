//! Finds out which of several MySQL servers accepts writes.

use super::Mysql;
use crate::confirmed::Unusable;
use crate::driver::Members;
use crate::driver::recognition::UNKNOWN_PRIMARY;
use crate::driver::survey::{Answer, Group, Role, Shape, Survey, untestable};
use crate::stores::described;
use async_trait::async_trait;
use gauntlet_cluster::exec::Unanswered;
use k8s_openapi::api::core::v1::Pod;

#[async_trait]
impl Survey for Mysql {
    async fn ask(&self, members: Members<'_>, pod: &Pod) -> Result<Answer, Unanswered> {
        let mut answer = described::by_agent(members, pod).await?;
        // The members of a Galera cluster or of a replication group all accept writes, and list no peers. Their links
        // are therefore unknown, which is not the same as having none.
        answer.links = answer.links.filter(|_| answer.facts["tells_links"] == true);
        Ok(answer)
    }

    fn describe(&self, group: &Group<'_>) -> Result<Shape, Unusable> {
        match group.with_role(Role::Primary)[..] {
            [primary] => Ok(group.with_one_primary(primary.store.kind.clone())),
            _ => Err(untestable(UNKNOWN_PRIMARY)),
        }
    }
}
