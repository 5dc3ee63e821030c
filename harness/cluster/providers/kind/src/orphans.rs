//! Orphans: clusters that exist in Docker but have no record in the state directory, because that directory was deleted
//! or a different one was used. An orphan may belong to another user of the same Docker engine, so a missing record
//! does not prove that its run has ended.

use crate::command::Call;
use crate::programs::Programs;
use crate::record::Record;
use crate::{CLUSTER_NAME_PREFIX, Kind, containers, programs};
use gauntlet_cluster::provider::run_of;
use gauntlet_findings::Error;
use std::time::Duration;

/// How long kind may take to export a kubeconfig.
const ANSWERS_WITHIN: Duration = Duration::from_secs(60);

impl Kind {
    /// Ids of the clusters that are named like Gauntlet's but have no record; none if Docker is not installed.
    ///
    /// # Errors
    /// The engine cannot be queried, or the records cannot be read.
    pub async fn lost(&self) -> Result<Vec<String>, Error> {
        let Some(docker) = programs::on_path(&self.path, "docker") else { return Ok(vec![]) };
        let in_docker = containers::clusters(&docker).await?;
        // Read the records after listing the containers. A cluster is recorded before it is created, so in this order a
        // new cluster is never mistaken for an orphan.
        let recorded_ids = Record::ids(&self.state_dir)?;
        let ids =
            in_docker.iter().filter_map(|name| id_of(name)).filter(|id| !recorded_ids.iter().any(|known| known == id));
        Ok(ids.map(str::to_owned).collect())
    }

    /// Creates a record for an orphan, so that it is found and deleted like any other cluster.
    pub fn adopt(&self, id: &str) -> Result<(), Error> {
        Record::new(&self.state_dir, id).adopt()
    }
}

/// The id in a cluster's name: a run's id followed by numbers. `None` if Gauntlet would not have chosen this name.
fn id_of(name: &str) -> Option<&str> {
    let id = name.strip_prefix(CLUSTER_NAME_PREFIX)?;
    let numbers = id.strip_prefix(run_of(id))?;
    (numbers.split('-').skip(1).all(|number| number.parse::<u32>().is_ok()) && !numbers.is_empty()).then_some(id)
}

/// Runs `kind export kubeconfig` for a cluster whose record has no kubeconfig.
pub(crate) async fn export_kubeconfig(programs: &Programs, record: &Record, name: &str) -> Result<(), Error> {
    let arguments = ["export", "kubeconfig", "--name", name, "--kubeconfig"];
    let exported = Call::new(&programs.kind, arguments, ANSWERS_WITHIN).with([record.kubeconfig()]).run().await;
    exported.map(drop).map_err(|error| error.doing(format!("cannot export the kubeconfig of {name}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_gauntlet_cluster_names_yield_an_id() {
        for (name, expected) in [
            ("gauntlet-20260101-000000-abcd-1-2", Some("20260101-000000-abcd-1-2")),
            ("gauntlet", None),
            ("gauntlet-mine", None),
            ("gauntlet-of-mine-too", None),
            ("kind", None),
        ] {
            assert_eq!(id_of(name), expected, "{name}");
        }
    }
}
