//! How many servers a PostgreSQL needs whose manager promotes a replica. Such a manager also chooses the synchronous
//! replicas, and by default goes on without them.

use super::Postgres;
use super::servers::Servers;
use crate::driver::Members;
use crate::driver::quorum::{Quorum, Quorums};
use crate::driver::redundancy::PeerStatus;
use async_trait::async_trait;

#[async_trait]
impl Quorums for Postgres {
    async fn find(&self, members: Members<'_>, _: PeerStatus<'_>) -> Result<Vec<Quorum>, String> {
        if !Servers(members).states().await.iter().any(|(_, state)| state.as_ref().is_ok_and(|it| it.is_streaming)) {
            return Err("no server streams from a primary".to_owned());
        }
        let because = "one server has to be the primary".to_owned();
        Ok(vec![Quorum { pods: members.pods(), needed: 1, because, needs_budget: false, critical: None }])
    }
}
