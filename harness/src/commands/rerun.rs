//! Builds the rerun command from the arguments of a run.

use crate::cli::{KeepClusters, RunArgs};
use gauntlet_core::Redactor;
use gauntlet_engine::RerunCommand;
use gauntlet_experiments::search::Settings;
use serde_json::Value;
use std::fmt::Display;
use std::path::Path;
use std::time::Duration;

/// Builds the commands that repeat the run or one of its scenarios. Options for report locations are left out.
///
/// `overlay` names the deployed overlay if the command needs `--overlay` to select it.
pub fn rerun_command(arguments: &RunArgs, overlay: Option<&str>) -> RerunCommand {
    let previous = arguments.from.iter().map(|from| format!(" --from {}", quoted(from))).collect();
    RerunCommand { command: command(arguments, overlay), previous, selection: selection(arguments), search: None }
}

/// The options that only a search has.
pub fn search_options(settings: Settings) -> String {
    let shrinking = if settings.shrink_for.is_none() { " --no-shrink" } else { "" };
    format!("--for {}{shrinking}", whole(settings.length))
}

/// Formats a duration in whole seconds, such as `90s`, since other formats may round it.
fn whole(time: Duration) -> String {
    match time.as_secs() {
        seconds if seconds > 0 && seconds.is_multiple_of(60) => format!("{}m", seconds / 60),
        seconds => format!("{seconds}s"),
    }
}

/// The command for the whole run of which this run is a shard. It omits every option in which shards may differ.
pub fn unsharded_command(arguments: &RunArgs, rerun: &RerunCommand) -> String {
    let mut words = QuotedArgs(vec![rerun.whole()]);
    words.options("--seed", arguments.seed);
    words.0.extend(Some(scenarios(arguments)).filter(|options| !options.is_empty()));
    words.joined()
}

/// Redacts the values of `--set` that look like secrets, or that occur as secrets in the rendered `objects`.
pub fn redact<'a>(set: &mut [String], objects: impl IntoIterator<Item = &'a Value>) {
    let redactor = Redactor::default();
    redactor.learn(objects);
    set.iter_mut().for_each(|values| *values = redactor.text(values));
}

/// The options that affect how a scenario runs.
fn command(arguments: &RunArgs, overlay: Option<&str>) -> String {
    let mut words = QuotedArgs(vec!["gauntlet run".to_owned()]);
    let cluster = &arguments.cluster;
    let kind = &arguments.kind;
    words.0.extend(arguments.deployments.iter().map(|deployment| quoted(deployment)));
    words.options("--app", &arguments.apps);
    words.options("--values", arguments.chart.values.iter().map(|file| file.display()));
    words.options("--set", &arguments.chart.set);
    words.options("--version", &arguments.chart.version);
    words.options("--release-name", &arguments.chart.release_name);
    words.options("--api-versions", &arguments.chart.api_versions);
    words.options("--load-restrictor", &arguments.render.load_restrictor);
    words.options("--allow-read", arguments.render.allow_read.iter().map(|path| path.display()));
    words.flag("--require-confinement", arguments.render.require_confinement);
    words.options("--namespace", &arguments.namespace);
    words.options("--overlay", overlay);
    words.options("--schedule", arguments.schedule.as_deref().map(Path::display));
    words.options("--get", &arguments.get);
    words.options("--expect-failure", &arguments.expect_failure);
    words.0.extend(arguments.strict.then(|| "--strict".to_owned()));
    words.option("--cluster", &cluster.cluster);
    words.options("--nodes", arguments.nodes);
    words.options("--context", &cluster.context);
    words.options("--kubeconfig", cluster.kubeconfig.as_deref().map(Path::display));
    words.options("--agent-image", &arguments.agent_image);
    words.options("--kind-config", &kind.kind_config);
    words.options("--kubernetes", kind.kubernetes.first().filter(|_| !has_several_versions(arguments)));
    words.options("--node-image", &kind.node_image);
    words.options("--ready-within", kind.ready_within);
    words.options("--mutant", &arguments.mutant);
    let images = &arguments.images;
    words.options("--image", arguments.image.iter().map(|(name, image)| format!("{name}={image}")));
    words.options("--image-archive", images.image_archive.iter().map(|file| file.display()));
    words.options("--pull", images.pull);
    words.options("--registry-mirror", &images.registry_mirror);
    words.options("--registry-ca", images.registry_ca.iter().map(|file| file.display()));
    words.options("--insecure-registry", &images.insecure_registry);
    words.options("--allow-host", &images.allow_host);
    words.flag("--stubs", arguments.stubs);
    words.flag("--allow-node-faults", arguments.allow_node_faults);
    words.flag("--allow-run", arguments.allow_run);
    words.flag("--allow-host-access", arguments.allow_host_access);
    words.flag("--ideal", arguments.ideal);
    words.options("--dns-ttl", arguments.dns_ttl);
    words.flag("--no-install", arguments.no_install);
    words.joined()
}

/// The options that choose this machine's share of the run, plus the options from [`scenarios`].
fn selection(arguments: &RunArgs) -> String {
    let mut words = QuotedArgs(vec![]);
    words.options("--shard", arguments.shard);
    words.options("--parallel", arguments.parallel);
    words.0.push(scenarios(arguments));
    words.joined()
}

/// The options for scenario selection, repetitions and retained clusters.
fn scenarios(arguments: &RunArgs) -> String {
    let mut words = QuotedArgs(vec![]);
    words.options("--kubernetes", has_several_versions(arguments).then(|| arguments.kind.kubernetes.join(",")));
    words.options("--repeat", arguments.repeat);
    words.flag("--fail-fast", arguments.fail_fast);
    words.flag("--allow-empty", arguments.allow_empty);
    words.flag("--keep", arguments.keep == Some(KeepClusters::All));
    words.flag("--keep=failed", arguments.keep == Some(KeepClusters::Failed));
    words.flag("--reuse", arguments.reuse);
    words.options("--skip", &arguments.skip);
    words.flag("--smoke", arguments.smoke);
    words.flag("--exact", arguments.exact);
    words.options("--only", &arguments.only);
    words.joined()
}

/// Whether the run uses several Kubernetes versions. If so, a scenario's rerun command names the version that it ran
/// on.
fn has_several_versions(arguments: &RunArgs) -> bool {
    arguments.kind.versions().is_ok_and(|versions| versions.len() > 1)
}

/// The arguments of a command, each quoted for a shell.
struct QuotedArgs(Vec<String>);

impl QuotedArgs {
    fn flag(&mut self, flag: &str, is_given: bool) {
        if is_given {
            self.0.push(flag.to_owned());
        }
    }

    fn option(&mut self, option: &str, value: impl Display) {
        self.0.push(format!("{option} {}", quoted(&value.to_string())));
    }

    fn options(&mut self, option: &str, values: impl IntoIterator<Item: Display>) {
        values.into_iter().for_each(|value| self.option(option, value));
    }

    fn joined(self) -> String {
        self.0.join(" ")
    }
}

fn quoted(word: &str) -> String {
    // Quoting fails only for NUL, which a command-line argument cannot contain.
    shlex::try_quote(word).map_or_else(|_| word.to_owned(), |quoted| quoted.into_owned())
}

#[cfg(test)]
mod tests {
    use super::super::plan::selected;
    use super::*;
    use crate::cli::{Cli, Command};
    use clap::Parser;
    use gauntlet_core::Seed;

    fn arguments(command: &str) -> RunArgs {
        let words = shlex::split(command).unwrap();
        match Cli::try_parse_from(words).unwrap().command {
            Command::Run(arguments) => *arguments,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn rerunning_a_repetition_uses_the_same_seed() {
        let given = arguments("gauntlet run --only redis.failover,drain --repeat 4");
        let rerun = rerun_command(&given, Some("production"));
        for planned_then in selected(&given, &[]).unwrap() {
            let then = planned_then.seed(Seed(7));
            let command = rerun.scenario(&planned_then, Seed(7), None);
            let now = arguments(&command);
            let [planned_now] = selected(&now, &[]).unwrap()[..] else {
                panic!("{command} runs more than one scenario")
            };
            assert_eq!(planned_now.seed(Seed(now.seed.unwrap())), then, "{command}");
            assert_eq!(planned_now.scenario.info().name, planned_then.scenario.info().name);
        }
    }

    #[test]
    fn a_deployment_without_a_contract_has_no_overlay() {
        let given = arguments("gauntlet run './my deploy' --only deployment");
        let command = rerun_command(&given, None).run(Seed(7));
        assert!(command.starts_with("gauntlet run './my deploy' --cluster embedded"), "{command}");
        assert!(command.ends_with("--seed 7 --only deployment"), "{command}");
    }

    #[test]
    fn only_an_upgrade_is_rerun_with_the_previous_release() {
        let given = arguments("gauntlet run new --from old --only release.upgrade,pod.kill");
        for planned in selected(&given, &[]).unwrap() {
            let command = rerun_command(&given, None).scenario(&planned, Seed(7), None);
            assert_eq!(command.contains("--from old"), command.ends_with("release.upgrade"), "{command}");
        }
    }

    #[test]
    fn repetitions_choose_independently() {
        let repetitions = selected(&arguments("gauntlet run --exact --only redis.failover --repeat 20"), &[]).unwrap();
        let seeds: std::collections::BTreeSet<u64> =
            repetitions.iter().map(|planned| planned.seed(Seed(7)).0).collect();
        assert_eq!(seeds.len(), 20);
    }

    #[test]
    fn the_rerun_command_parses_to_the_same_arguments() {
        for given in [
            "gauntlet run",
            "gauntlet run --only redis,nats --skip 'quorum loss' --skip drain --seed 7",
            "gauntlet run --exact --only redis.failover --repeat 10 --parallel 2 --keep=failed",
            "gauntlet run nexus --only drain",
            "gauntlet run --ideal --dns-ttl 30",
            "gauntlet run ./shop --smoke --expect-failure 'kubernetes.drains=one replica'",
            "gauntlet run ./chart --values a.yaml --values 'b c.yaml' --from ./old",
            "gauntlet run ./live --load-restrictor LoadRestrictionsNone",
            "gauntlet run install.yaml -n argocd",
            "gauntlet run shop --image a=b:1 --pull always --stubs --allow-host a.example:1=b:2 \
             --registry-ca a.pem",
            "gauntlet run shop --registry-mirror a.example=b:1/c --insecure-registry b:1",
            "gauntlet run --fail-fast --keep --allow-host-access",
            "gauntlet run './my system' --overlay \"it's\" --cluster kubeconfig --context 'a b' \
             --kubeconfig '/k $x'",
            "gauntlet run --cluster kind --image-archive a.tar --image-archive 'b c.tar' --kubernetes 1.35",
            "gauntlet run --cluster kind --kind-config mine.yaml --node-image 'example.com/node:1'",
            "gauntlet run --allow-node-faults --mutant redis.failover/no-replicas --no-install",
        ] {
            let first = arguments(given);
            let overlay = first.overlay.clone().unwrap_or("production".to_owned());
            let command = rerun_command(&first, Some(&overlay)).run(Seed(7));
            let mut parsed = arguments(&command);
            assert_eq!((parsed.seed.take(), parsed.overlay.take()), (Some(7), Some(overlay)), "{command}");
            let expected = RunArgs { seed: None, overlay: None, ..first };
            assert_eq!(format!("{parsed:?}"), format!("{expected:?}"), "{command}");
        }
    }
}
