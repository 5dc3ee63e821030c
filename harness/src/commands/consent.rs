//! Shows what a run will create and disturb on an existing cluster, and asks for confirmation.

use gauntlet_cluster::access::RUN_LABEL;
use gauntlet_cluster::node_agent;
use gauntlet_cluster::notice::prompt;
use gauntlet_findings::Error;
use gauntlet_model::Capability;
use gauntlet_provider_kubeconfig::Kubeconfig;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::io::{BufRead, IsTerminal};

/// What a run will do to a cluster.
pub struct Plan<'a> {
    pub cluster: &'a Kubeconfig,
    /// Capabilities that the scenarios need and the user has allowed.
    pub capabilities: BTreeSet<Capability>,
    pub namespaces: BTreeSet<String>,
    pub objects: &'a [Value],
    /// The charts that Helm installs. Their objects and hooks are among `objects`.
    pub charts: BTreeSet<String>,
    /// Descriptions of the contract's files of CustomResourceDefinitions, which are created first.
    pub kinds: Vec<String>,
    /// Other users' namespaces in which Gauntlet's pods will run temporarily.
    pub beside: BTreeSet<String>,
    /// Whether the TLS keys of Ingresses are copied to the namespace of the ingress controller.
    pub copies_keys: bool,
    /// Scenarios by name, and what each does.
    pub scenarios: Vec<(String, &'static str)>,
    pub keep: bool,
}

impl fmt::Display for Plan<'_> {
    /// Formats the plan for the confirmation prompt.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for object in self.objects {
            *counts.entry(object["kind"].as_str().unwrap_or("?")).or_default() += 1;
        }
        let counts: Vec<String> = counts.into_iter().map(|(kind, count)| format!("{count} {kind}")).collect();
        let namespaces: Vec<&str> = self.namespaces.iter().map(String::as_str).collect();
        writeln!(f, "on the cluster of context {} this run will", self.cluster.context)?;
        writeln!(f, "  create   namespaces {}, and one for each group of clients", namespaces.join(", "))?;
        writeln!(f, "           {} objects: {}", self.objects.len(), counts.join(", "))?;
        let cluster_scoped = self.cluster_scoped();
        if !cluster_scoped.is_empty() {
            writeln!(f, "           without a namespace: {}", cluster_scoped.join(", "))?;
        }
        if !self.beside.is_empty() {
            let shared_namespaces: Vec<&str> = self.beside.iter().map(String::as_str).collect();
            let pods = "pods that receive no traffic, during network tests, also in the shared namespaces";
            writeln!(f, "           {pods}: {}", shared_namespaces.join(", "))?;
        }
        if self.copies_keys {
            let copy = "a temporary copy of the Ingresses' certificates and private keys";
            writeln!(f, "           {copy}, in a Secret in the namespace ingress-nginx")?;
        }
        for chart in &self.charts {
            writeln!(
                f,
                "  install  the chart {chart} with Helm: its hooks run, and its `lookup` reads all that you may"
            )?;
        }
        writeln!(f, "  disturb  {}", self.nodes())?;
        writeln!(f, "  run      these scenarios on what it has created, where the cluster supports them:")?;
        for (name, summary) in &self.scenarios {
            writeln!(f, "           {name}: {summary}")?;
        }
        let removed = if self.keep { "nothing: --keep leaves everything" } else { "everything that it has created" };
        writeln!(f, "  remove   {removed}; all of it carries the label {RUN_LABEL}")?;
        match self.keep {
            true => Ok(()),
            false => writeln!(f, "           and volumes that were provisioned for its PVCs, also retained ones"),
        }
    }
}

impl Plan<'_> {
    /// Describes the faults planned for nodes.
    fn nodes(&self) -> String {
        let drains = self
            .capabilities
            .contains(&Capability::DrainNodes)
            .then_some("cordon and drain nodes in turn, including other users' pods on them");
        let agents = node_agent::GIVE.iter().any(|capability| self.capabilities.contains(capability)).then_some(
            "a privileged agent on every node kills containers and partitions the network of this run's pods, \
             and reverts that after 30 s without contact with Gauntlet",
        );
        match drains.into_iter().chain(agents).collect::<Vec<&str>>() {
            none if none.is_empty() && self.cluster.node_faults => "no node: none of the scenarios needs it".to_owned(),
            none if none.is_empty() => "no node (--allow-node-faults allows it)".to_owned(),
            some => some.join("; "),
        }
    }

    fn cluster_scoped(&self) -> Vec<String> {
        let has_no_namespace =
            |object: &&Value| object["metadata"]["namespace"].is_null() && object["kind"] != "Namespace";
        let cluster_scoped = self.objects.iter().filter(has_no_namespace).map(gauntlet_cluster::apply::name_of);
        cluster_scoped.chain(self.kinds.iter().cloned()).collect()
    }
}

/// Prints the plan and asks for confirmation on a terminal; without a terminal, `yes` must be set.
///
/// # Errors
/// The user did not confirm.
pub fn confirm(plan: impl fmt::Display, yes: bool) -> Result<(), Error> {
    prompt(plan);
    if yes {
        return Ok(());
    }
    if !std::io::stdin().is_terminal() {
        return Err(
            Error::input("confirmation required, but stdin is not a terminal").hint("add --yes to confirm in advance")
        );
    }
    prompt("continue? [y/N] ");
    let mut answer = String::new();
    let read = std::io::stdin().lock().read_line(&mut answer);
    match (read, answer.trim()) {
        (Ok(_), "y" | "Y" | "yes") => Ok(()),
        _ => Err(Error::input("not confirmed; nothing was done")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn cluster(node_faults: bool) -> Kubeconfig {
        Kubeconfig { file: "f".into(), context: "staging".into(), node_faults, agent_image: "a".into() }
    }

    fn plan<'a>(cluster: &'a Kubeconfig, objects: &'a [Value]) -> Plan<'a> {
        Plan {
            cluster,
            capabilities: BTreeSet::new(),
            namespaces: ["shop".to_owned()].into(),
            objects,
            kinds: vec!["CustomResourceDefinition x".to_owned()],
            beside: ["monitoring".to_owned()].into(),
            charts: BTreeSet::new(),
            copies_keys: true,
            scenarios: vec![("backup.redis".to_owned(), "every shard is backed up, lost, and restored")],
            keep: false,
        }
    }

    #[test]
    fn the_plan_lists_objects_without_a_namespace_and_scenarios() {
        let objects = [
            json!({"kind": "Deployment", "metadata": {"name": "web", "namespace": "shop"}}),
            json!({"kind": "ClusterRole", "metadata": {"name": "shop-reader"}}),
        ];
        let text = plan(&cluster(false), &objects).to_string();
        for expected in [
            "without a namespace: ClusterRole shop-reader, CustomResourceDefinition x",
            "2 objects: 1 ClusterRole, 1 Deployment",
            "no node (--allow-node-faults",
            "also in the shared namespaces: monitoring",
            "private keys, in a Secret in the namespace ingress-nginx",
            "backup.redis: every shard is backed up, lost, and restored",
        ] {
            assert!(text.contains(expected), "{expected:?} is not in\n{text}");
        }
    }

    #[test]
    fn the_plan_lists_only_node_faults_that_scenarios_need() {
        const DRAINS: &str = "drain nodes in turn, including other users' pods";
        const AGENTS: &str = "a privileged agent on every node";
        let cluster = cluster(true);
        for (capabilities, expected) in [
            (&[Capability::DrainNodes, Capability::CrashContainer][..], &[DRAINS, AGENTS][..]),
            (&[Capability::DrainNodes], &[DRAINS]),
            (&[Capability::ShapeNetwork], &[AGENTS]),
            (&[Capability::EnterPods], &["no node: none of the scenarios needs it"]),
        ] {
            let text = Plan { capabilities: capabilities.iter().copied().collect(), ..plan(&cluster, &[]) }.to_string();
            for sentence in [DRAINS, AGENTS, "no node: none of the scenarios needs it"] {
                assert_eq!(
                    text.contains(sentence),
                    expected.contains(&sentence),
                    "{sentence:?} {capabilities:?}\n{text}"
                );
            }
        }
        let text = Plan { keep: true, ..plan(&cluster, &[]) }.to_string();
        assert!(text.contains("--keep leaves everything"), "{text}");
    }
}
