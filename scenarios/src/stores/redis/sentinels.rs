//! Finds the Sentinels of a store, and asks each whether it could take part in a failover.

use super::live::ANSWERS_WITHIN;
use super::recognition::{recognise, sentinel_of};
use crate::driver::Members;
use gauntlet_cluster::exec::ContainerRef;
use gauntlet_core::contract::store::Part;
use gauntlet_core::manifests::container::Container;
use gauntlet_core::manifests::{Manifest, Manifests};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;

/// How many of so many Sentinels a failover needs: the `quorum` to begin it, and a majority to elect its leader.
pub fn needed(quorum: usize, sentinels: usize) -> usize {
    quorum.max(sentinels / 2 + 1)
}

/// What one Sentinel says of the primary that it watches.
#[derive(Debug, PartialEq, Eq)]
pub struct View {
    pub name: String,
    pub host: String,
    /// It does not take the primary for down, and no failover is under way.
    pub is_calm: bool,
    pub replicas: usize,
    /// The Sentinels that it knows, with itself.
    pub sentinels: usize,
    pub quorum: usize,
    pub down_after_ms: u64,
}

impl View {
    /// Reads the answer to `SENTINEL MASTERS`: names and values, a line each.
    fn parse(answer: &str) -> Option<Self> {
        let lines: Vec<&str> = answer.lines().map(str::trim).collect();
        let text = |name: &str| lines.chunks(2).find(|pair| pair[0] == name)?.get(1).copied();
        let number = |name: &str| text(name)?.parse::<usize>().ok();
        Some(Self {
            name: text("name")?.to_owned(),
            host: text("ip")?.to_owned(),
            is_calm: text("flags")? == "master",
            replicas: number("num-slaves")?,
            sentinels: number("num-other-sentinels")?.saturating_add(1),
            quorum: number("quorum")?,
            down_after_ms: text("down-after-milliseconds")?.parse().ok()?,
        })
    }
}

/// The Sentinels of one store.
#[derive(Clone, Copy)]
pub struct Sentinels<'a>(pub Members<'a>);

impl Sentinels<'_> {
    /// Their containers. Those of a listed store are taken from the manifests.
    pub fn parts(&self) -> Vec<Part> {
        if self.0.store.is_inferred() { self.0.store.managers().to_vec() } else { Vec::from_iter(self.stated()) }
    }

    fn stated(&self) -> Option<Part> {
        let all = Manifest::rendered(self.0.ctx.deployed_objects());
        let manifests = Manifests::new(&all);
        let mut near = manifests.workloads.iter().filter(|it| it.namespace == self.0.namespace());
        let workload = near.find(|it| self.0.store.runs_in(it.name))?;
        let sentinel = sentinel_of(&Container::all(&manifests, workload).next()?)?;
        let candidate = recognise(&sentinel)?;
        Some(Part {
            workload: sentinel.workload.name.to_owned(),
            container: sentinel.name().to_owned(),
            port: candidate.port,
            cli: candidate.cli,
            login: None,
        })
    }

    pub fn pods(&self) -> Vec<Arc<Pod>> {
        self.parts().iter().flat_map(|part| self.0.pods_of(&part.workload)).collect()
    }

    /// The name of each one's pod, with its container.
    pub fn each(&self) -> Vec<(String, Part)> {
        let of_part =
            |part: Part| self.0.pods_of(&part.workload).into_iter().map(move |it| (it.name_any(), part.clone()));
        self.parts().into_iter().flat_map(of_part).collect()
    }

    /// # Errors
    /// It does not answer, or watches nothing.
    pub async fn view(&self, pod: &str, part: &Part) -> Result<View, String> {
        let answer = self.query(pod, part, &["SENTINEL", "MASTERS"]).await?;
        View::parse(&answer).ok_or_else(|| format!("the Sentinel in {pod} names no primary: {}", answer.trim()))
    }

    /// Whether it reaches enough others for a failover of the primary with this name.
    ///
    /// # Errors
    /// It does not answer.
    pub async fn has_quorum(&self, pod: &str, part: &Part, name: &str) -> Result<bool, String> {
        match self.query(pod, part, &["SENTINEL", "CKQUORUM", name]).await {
            Ok(answer) if answer.starts_with("OK") => Ok(true),
            Ok(answer) | Err(answer) if answer.contains("NOQUORUM") => Ok(false),
            Ok(answer) | Err(answer) => Err(answer),
        }
    }

    async fn query(&self, pod: &str, part: &Part, question: &[&str]) -> Result<String, String> {
        let place = ContainerRef { namespace: self.0.namespace(), pod, container: &part.container };
        let mut command: Vec<&str> = part.cli.iter().map(String::as_str).collect();
        command.extend(question);
        let answer = self.0.query_in(place, &command, ANSWERS_WITHIN).await;
        answer.map_err(|why| format!("the Sentinel in {pod} does not answer: {why}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_low_quorum_does_not_replace_the_majority() {
        assert_eq!([(1, 3), (3, 3), (2, 4), (1, 1)].map(|(quorum, all)| needed(quorum, all)), [2, 3, 3, 1]);
    }

    #[test]
    fn empty_values_and_values_that_look_like_names_are_read() {
        let answer = "name quorum ip a runid  flags s_down,master num-slaves 1 num-other-sentinels 2 quorum 2 \
                      down-after-milliseconds 9";
        let view = View::parse(&answer.replace(' ', "\n")).unwrap();
        assert_eq!((view.is_calm, view.sentinels, view.quorum), (false, 3, 2));
        assert_eq!(View::parse("NOAUTH Authentication required."), None);
    }
}
