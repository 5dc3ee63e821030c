//! Finds the Sentinels of a store, and asks each whether it could take part in a failover.

use super::live::ANSWERS_WITHIN;
use super::recognition::{recognise, sentinel_of};
use crate::driver::Members;
use futures::future::join_all;
use gauntlet_cluster::exec::{ContainerRef, Unanswered};
use gauntlet_manifests::container::Container;
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::contract::store::Part;
use gauntlet_recording::status::{Quorum, Sentinel, Status};
use kube::ResourceExt;
use std::time::Duration;

/// How many of the `sentinels` a failover needs: `quorum` to start it, and a majority to elect its leader.
fn needed(quorum: usize, sentinels: usize) -> usize {
    quorum.max(sentinels / 2 + 1)
}

/// What one Sentinel says of the primary that it watches.
#[derive(Debug, PartialEq, Eq)]
struct View {
    name: String,
    host: String,
    /// Whether the Sentinel considers the primary up, with no failover in progress.
    is_primary_healthy: bool,
    replicas: usize,
    /// The number of Sentinels that this one knows, including itself.
    sentinels: usize,
    quorum: usize,
    down_after_ms: u64,
}

impl View {
    /// Parses the answer to `SENTINEL MASTERS`, in which field names and values alternate, one per line.
    fn parse(answer: &str) -> Option<Self> {
        let lines: Vec<&str> = answer.lines().map(str::trim).collect();
        let text = |name: &str| lines.chunks(2).find(|pair| pair[0] == name)?.get(1).copied();
        let number = |name: &str| text(name)?.parse::<usize>().ok();
        Some(Self {
            name: text("name")?.to_owned(),
            host: text("ip")?.to_owned(),
            is_primary_healthy: text("flags")? == "master",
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
    /// Asks each Sentinel, and adds their answers to the status of the servers.
    pub async fn add_to(&self, status: &mut Status) {
        let all = self.each();
        let answers = join_all(all.iter().map(|(pod, part)| self.ask(status, pod, part, all.len()))).await;
        status.settings.detects_after = answers.iter().filter_map(|(_, down_after)| *down_after).max();
        status.sentinels = answers.into_iter().map(|(sentinel, _)| sentinel).collect();
        let needed = status.sentinels.iter().filter_map(|sentinel| sentinel.needed).max();
        let pods: Vec<String> = all.into_iter().map(|(pod, _)| pod).collect();
        if !pods.is_empty() {
            let needed = needed.unwrap_or(pods.len() / 2 + 1);
            status.quorums.insert(0, Quorum::new(pods, needed, "so many Sentinels have to agree on a failover"));
        }
    }

    /// Queries one of `count` Sentinels, and also returns its `down-after-milliseconds`.
    async fn ask(&self, servers: &Status, pod: &str, part: &Part, count: usize) -> (Sentinel, Option<Duration>) {
        let silent = Sentinel { pod: pod.to_owned(), container: part.container.clone(), ..Sentinel::default() };
        let view = match self.view(pod, part).await {
            Ok(view) => view,
            Err(why) => return (Sentinel { problem: Some(why.to_string()), ..silent }, None),
        };
        let has_quorum = self.has_quorum(pod, part, &view.name).await;
        let problem = if !view.is_primary_healthy
            || self.0.pod_at(&view.host).is_some_and(|pod| servers.primaries() != [pod])
        {
            Some(format!("watches {}, which it does not reach or which is not the only primary", view.host))
        } else if view.replicas.saturating_add(1) < self.0.pods().len() {
            Some(format!("knows only {} of the replicas", view.replicas))
        } else if view.sentinels < count {
            Some(format!("knows {} of {count} Sentinels", view.sentinels))
        } else if !has_quorum {
            let needed = needed(view.quorum, view.sentinels);
            Some(format!("needs {needed} of the {} Sentinels that it has ever seen, and reaches fewer", view.sentinels))
        } else {
            None
        };
        let problem = problem.map(|problem| format!("the Sentinel in {pod} {problem}"));
        let sentinel = Sentinel { needed: Some(needed(view.quorum, count)), has_quorum, problem, ..silent };
        (sentinel, Some(Duration::from_millis(view.down_after_ms)))
    }

    /// The Sentinels' containers. For a store that the contract lists, they are taken from the manifests.
    fn parts(&self) -> Vec<Part> {
        if self.0.store.is_inferred() { self.0.store.managers().to_vec() } else { Vec::from_iter(self.stated()) }
    }

    fn stated(&self) -> Option<Part> {
        let all = Manifest::rendered(self.0.ctx.deployed_objects());
        let manifests = Manifests::new(&all);
        let mut in_namespace = manifests.workloads.iter().filter(|workload| workload.namespace == self.0.namespace());
        let workload = in_namespace.find(|workload| self.0.store.runs_in(workload.name))?;
        let sentinel = sentinel_of(&Container::all(&manifests, workload).next()?)?;
        let candidate = recognise(&sentinel)?;
        Some(Part {
            workload: sentinel.workload.name.to_owned(),
            container: sentinel.name().to_owned(),
            port: candidate.port,
            cli: candidate.cli,
            credentials: None,
        })
    }

    /// The pod name and the container of each Sentinel.
    fn each(&self) -> Vec<(String, Part)> {
        let pods_of_part =
            |part: Part| self.0.pods_of(&part.workload).into_iter().map(move |pod| (pod.name_any(), part.clone()));
        self.parts().into_iter().flat_map(pods_of_part).collect()
    }

    /// # Errors
    /// The Sentinel does not answer, or monitors no primary.
    async fn view(&self, pod: &str, part: &Part) -> Result<View, Unanswered> {
        let answer = self.query(pod, part, &["SENTINEL", "MASTERS"]).await?;
        View::parse(&answer)
            .ok_or_else(|| Unanswered::Unexpected(format!("the Sentinel in {pod} names no primary: {}", answer.trim())))
    }

    /// Whether the Sentinel says that it reaches its quorum.
    async fn has_quorum(&self, pod: &str, part: &Part, name: &str) -> bool {
        self.query(pod, part, &["SENTINEL", "CKQUORUM", name]).await.is_ok_and(|answer| answer.starts_with("OK"))
    }

    async fn query(&self, pod: &str, part: &Part, question: &[&str]) -> Result<String, Unanswered> {
        let place = ContainerRef { namespace: self.0.namespace(), pod, container: &part.container };
        let mut command: Vec<&str> = part.cli.iter().map(String::as_str).collect();
        command.extend(question);
        let answer = self.0.query_in(place, &command, ANSWERS_WITHIN).await;
        answer.map_err(|why| Unanswered::Failed(format!("the Sentinel in {pod} does not answer: {why}")))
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
        assert_eq!((view.is_primary_healthy, view.sentinels, view.quorum), (false, 3, 2));
        assert_eq!(View::parse("NOAUTH Authentication required."), None);
    }
}
