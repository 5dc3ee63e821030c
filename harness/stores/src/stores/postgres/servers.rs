//! Queries each PostgreSQL server directly, since a Service or proxy in front of them reaches only one.

use crate::driver::Members;
use gauntlet_cluster::exec::Unanswered;
use std::time::Duration;

pub const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

/// The superuser credentials that work in the PostgreSQL, Patroni and Spilo images.
const PSQL: [&str; 5] = ["psql", "-U", "postgres", "-d", "postgres"];

/// Runs `sql` in a pod. If a replica's own `cli` fails, tries the primary's, since replicas have the same users.
pub async fn query(members: Members<'_>, pod: &str, sql: &str) -> Result<String, Unanswered> {
    let pod_cli = members.cli(pod);
    match query_with(members, pod_cli, pod, sql).await {
        Err(_) if pod_cli != members.store.cli => query_with(members, &members.store.cli, pod, sql).await,
        answer => answer,
    }
}

async fn query_with(members: Members<'_>, cli: &[String], pod: &str, sql: &str) -> Result<String, Unanswered> {
    let configured: Vec<&str> = cli.iter().map(String::as_str).collect();
    let cli = if configured.is_empty() { &PSQL[..] } else { &configured[..] };
    members.query(pod, &[cli, &["-XAtqc", sql]].concat(), ANSWERS_WITHIN).await
}
