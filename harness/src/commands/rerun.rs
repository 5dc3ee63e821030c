//! Builds the *rerun command*, which reports show so that the user can repeat a run or one of its scenarios.

use crate::cli::{KeepClusters, RunArgs};
use gauntlet_engine::RerunCommand;
use gauntlet_scenarios::experiments::custom::Test;
use gauntlet_scenarios::experiments::search::Settings;
use gauntlet_scenarios::registry;
use std::fmt::Display;
use std::path::Path;
use std::time::Duration;

/// Builds the commands that repeat the run or one of its scenarios. Options for report locations are left out.
///
/// `overlay` is the value for `--overlay`, or `None` if the command does not need that option.
pub fn rerun_command(arguments: &RunArgs, overlay: Option<&str>, tests: &[&'static Test]) -> RerunCommand {
    let from = arguments.from.iter().map(|from| format!(" --from {}", quoted(from)));
    let previous = from.chain(arguments.from_set.iter().map(|set| format!(" --from-set {}", quoted(set)))).collect();
    let scenario_names = registry::with_tests(tests).into_iter().flat_map(|scenario| scenario.info().names()).collect();
    RerunCommand {
        command: command(arguments, overlay),
        previous,
        selection: selection(arguments),
        search: None,
        scenario_names,
    }
}

/// The options that only a search has.
pub fn search_options(settings: Settings) -> String {
    let shrinking = if settings.shrink_for.is_none() { " --no-shrink" } else { "" };
    format!("--for {}{shrinking}", whole(settings.length))
}

/// Formats a duration in whole minutes (`10m`) if that is exact, and otherwise in seconds (`90s`).
fn whole(time: Duration) -> String {
    match time.as_secs() {
        seconds if seconds > 0 && seconds.is_multiple_of(60) => format!("{}m", seconds / 60),
        seconds => format!("{seconds}s"),
    }
}

/// Returns the command that would execute all shards as one run. It omits the options in which shards may differ, such
/// as `--shard` and `--parallel`.
pub fn unsharded_command(arguments: &RunArgs, rerun: &RerunCommand) -> String {
    let mut argv = QuotedArgs(vec![rerun.whole()]);
    argv.options("--seed", arguments.seed);
    argv.0.extend(Some(scenarios(arguments)).filter(|options| !options.is_empty()));
    argv.joined()
}

/// The options that affect how a scenario runs.
fn command(arguments: &RunArgs, overlay: Option<&str>) -> String {
    let mut argv = QuotedArgs(vec!["gauntlet run".to_owned()]);
    let cluster = &arguments.cluster;
    let kind = &arguments.kind;
    argv.0.extend(arguments.deployments.iter().map(|deployment| quoted(deployment)));
    argv.options("--app", &arguments.apps);
    argv.options("--values", arguments.chart.values.iter().map(|file| file.display()));
    argv.options("--set", &arguments.chart.set);
    argv.options("--version", &arguments.chart.version);
    argv.options("--release-name", &arguments.chart.release_name);
    argv.options("--api-versions", &arguments.chart.api_versions);
    argv.options("--load-restrictor", &arguments.render.load_restrictor);
    argv.options("--allow-read", arguments.render.allow_read.iter().map(|path| path.display()));
    argv.options("--allow-fetch", &arguments.render.allow_fetch);
    argv.flag("--require-confinement", arguments.render.require_confinement);
    argv.options("--namespace", &arguments.namespace);
    argv.options("--overlay", overlay);
    argv.options("--schedule", arguments.schedule.as_deref().map(Path::display));
    argv.options("--get", &arguments.get);
    argv.options("--expect-failure", &arguments.expect_failure);
    argv.0.extend(arguments.strict.then(|| "--strict".to_owned()));
    argv.option("--cluster", &cluster.cluster);
    argv.options("--nodes", arguments.nodes);
    argv.options("--context", &cluster.context);
    argv.options("--kubeconfig", cluster.kubeconfig.as_deref().map(Path::display));
    argv.options("--agent-image", &arguments.agent_image);
    argv.options("--kind-config", &kind.kind_config);
    argv.options("--kubernetes", kind.kubernetes.first().filter(|_| !has_several_versions(arguments)));
    argv.options("--node-image", &kind.node_image);
    argv.options("--ready-within", kind.ready_within);
    argv.options("--mutant", &arguments.mutant);
    let images = &arguments.images;
    argv.options("--image", arguments.image.iter().map(|(name, image)| format!("{name}={image}")));
    argv.options("--image-archive", images.image_archive.iter().map(|file| file.display()));
    argv.options("--pull", images.pull);
    argv.options("--registry-mirror", &images.registry_mirror);
    argv.options("--registry-ca", images.registry_ca.iter().map(|file| file.display()));
    argv.options("--insecure-registry", &images.insecure_registry);
    argv.options("--allow-host", &images.allow_host);
    argv.flag("--stubs", arguments.stubs);
    argv.flag("--allow-node-faults", arguments.allow_node_faults);
    argv.flag("--allow-run", arguments.allow_run);
    argv.flag("--allow-host-access", arguments.allow_host_access);
    argv.flag("--ideal", arguments.ideal);
    argv.options("--dns-ttl", arguments.dns_ttl);
    argv.flag("--no-install", arguments.no_install);
    argv.joined()
}

/// The options `--shard` and `--parallel`, followed by the options from [`scenarios`].
fn selection(arguments: &RunArgs) -> String {
    let mut argv = QuotedArgs(vec![]);
    argv.options("--shard", arguments.shard);
    argv.options("--parallel", arguments.parallel);
    argv.0.push(scenarios(arguments));
    argv.joined()
}

/// The options for scenario selection, repetitions and retained clusters.
fn scenarios(arguments: &RunArgs) -> String {
    let mut argv = QuotedArgs(vec![]);
    argv.options("--kubernetes", has_several_versions(arguments).then(|| arguments.kind.kubernetes.join(",")));
    argv.options("--repeat", arguments.repeat);
    argv.flag("--fail-fast", arguments.fail_fast);
    argv.flag("--allow-empty", arguments.allow_empty);
    argv.flag("--keep", arguments.keep == Some(KeepClusters::All));
    argv.flag("--keep=failed", arguments.keep == Some(KeepClusters::Failed));
    argv.flag("--reuse", arguments.reuse);
    argv.options("--skip", &arguments.skip);
    argv.flag("--smoke", arguments.smoke);
    argv.flag("--exact", arguments.exact);
    argv.options("--only", &arguments.only);
    argv.joined()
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
    use gauntlet_recording::Seed;

    fn arguments(command: &str) -> RunArgs {
        let argv = shlex::split(command).unwrap();
        match Cli::try_parse_from(argv).unwrap().command {
            Command::Run(arguments) => *arguments,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn rerunning_a_repetition_uses_the_same_seed() {
        let given = arguments("gauntlet run --only redis.failover,drain --repeat 4");
        let rerun = rerun_command(&given, Some("production"), &[]);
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
    fn a_scenario_is_selected_exactly_only_if_another_name_contains_its_name() {
        let given = arguments("gauntlet run --only pod.kill");
        let planned = selected(&given, &[]).unwrap();
        let mut rerun = rerun_command(&given, None, &[]);
        assert!(rerun.scenario(&planned[0], Seed(7), None).ends_with("--seed 7 --only pod.kill"));
        rerun.scenario_names.push("pod.kill-twice");
        assert!(rerun.scenario(&planned[0], Seed(7), None).ends_with("--seed 7 --exact --only pod.kill"));
    }

    #[test]
    fn a_deployment_without_a_contract_has_no_overlay() {
        let given = arguments("gauntlet run './my deploy' --only deployment");
        let command = rerun_command(&given, None, &[]).run(Seed(7));
        assert!(command.starts_with("gauntlet run './my deploy' --cluster embedded"), "{command}");
        assert!(command.ends_with("--seed 7 --only deployment"), "{command}");
    }

    #[test]
    fn only_an_upgrade_is_rerun_with_the_previous_release() {
        let given = arguments("gauntlet run new --from old --only release.upgrade,pod.kill");
        for planned in selected(&given, &[]).unwrap() {
            let command = rerun_command(&given, None, &[]).scenario(&planned, Seed(7), None);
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
            let command = rerun_command(&first, Some(&overlay), &[]).run(Seed(7));
            let mut parsed = arguments(&command);
            assert_eq!((parsed.seed.take(), parsed.overlay.take()), (Some(7), Some(overlay)), "{command}");
            let expected = RunArgs { seed: None, overlay: None, ..first };
            assert_eq!(format!("{parsed:?}"), format!("{expected:?}"), "{command}");
        }
    }
}
