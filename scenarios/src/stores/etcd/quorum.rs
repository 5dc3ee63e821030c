//! How many members an etcd needs.

use super::Etcd;
use super::answers::EtcdStatus;
use crate::driver::Members;
use crate::driver::quorum::{Quorum, Quorums};
use crate::driver::redundancy::PeerStatus;
use async_trait::async_trait;

#[async_trait]
impl Quorums for Etcd {
    async fn find(&self, members: Members<'_>, peers: PeerStatus<'_>) -> Result<Vec<Quorum>, String> {
        EtcdStatus::parse(&peers.await?)?.elected().ok_or("no majority follows one leader")?;
        Ok(vec![Quorum::from_majority(members.pods(), members.pods().len(), "a majority has to agree on each write")])
    }
}
