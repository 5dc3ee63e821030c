//! The `exec` action, which runs a command in a pod, and the `run` action, which runs one on this machine.

use super::attempts::{ActionResult, Unmet, compare, repeat};
use super::objects::default_namespace;
use crate::experiments::experiment::roles::VictimSearch;
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::schedule::{Exec, ExpectedOutput, RetryLimits};
use futures::stream::select_all;
use futures::{FutureExt, StreamExt};
use gauntlet_cluster::diagnostics::learn_secrets;
use gauntlet_cluster::exec::{self, ContainerRef, Output};
use gauntlet_cluster::host_command::{Ended, HostCommand};
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::ready::{all_containers, pod_problem};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::watches;
use gauntlet_cluster::{not_yet, ownership};
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::target::Target;
use gauntlet_faults::victims::{self, Victim, refers_to};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, suggest};
use gauntlet_recording::Redactor;
use k8s_openapi::api::core::v1::Secret;
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Api, ResourceExt};
use serde_json::json;
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::io::Write;
use std::path::Path;
use std::time::Duration;

/// The file in the scenario's directory that has the whole output of all commands.
const LOG: &str = "commands.log";

/// The exit code with which a shell or `env` reports that it cannot find a program.
const NOT_FOUND: i32 = 127;

/// How many of the last lines of a command's output appear in the result.
const SHOWN_LINES: usize = 20;
const MAX_SHOWN_LINE_LENGTH: usize = 400;

pub(super) async fn exec(
    experiment: &RunningExperiment<'_>,
    exec: &Exec,
    retry_limits: RetryLimits,
) -> Result<ActionResult, Error> {
    let attempt = async || {
        for target in &exec.pods.0 {
            let look = || pods(experiment, target);
            let found = match experiment.ctx.poll_until("a pod for the command", retry_limits.timeout, look).await {
                Ok(found) => found,
                Err(late) => return Ok(Err(Unmet(why_none_runs(experiment.ctx, target, late.last_seen.0)))),
            };
            for victim in &found {
                if let Err(why) = exec_in(experiment, exec, victim, retry_limits.timeout).await? {
                    return Ok(Err(Unmet(format!("in {}, {why}", victim.pod.name_any()))));
                }
            }
        }
        Ok(Ok(()))
    };
    repeat(retry_limits, || attempt().boxed()).await
}

fn why_none_runs(ctx: &ScenarioContext, target: &Target, last_seen: String) -> String {
    let snapshot = ctx.view().snapshot();
    let mut targeted_pods: Vec<_> = snapshot.pods.iter().filter(|pod| pod.name_any() == target.name()).collect();
    let workload = target.workload().and_then(|name| victims::workload(ctx, name).ok());
    targeted_pods.extend(workload.iter().flat_map(|workload| workload.pods(&snapshot)));
    let why = targeted_pods.into_iter().find_map(|pod| pod_problem(pod)).unwrap_or(last_seen);
    format!("no pod of {} runs: {why}", target.name())
}

/// The pods in which to run a command. A pod that is given by name may be one that the test itself has created.
async fn pods(experiment: &RunningExperiment<'_>, target: &Target) -> Result<Vec<Victim>, NotYet> {
    let ctx = experiment.ctx;
    let Target::Pod(name) = target else {
        // With `all`, a pod in which the command cannot run must not be silently left out.
        let is_free = |victim: &Victim| victim.is_running() || matches!(target, Target::All(_));
        let seed = ctx.seed.derive(target.name());
        return VictimSearch { experiment, seed, earlier: vec![], is_free: &is_free }.find(target).await;
    };
    let namespaces = ownership::namespaces(ctx.deployed_objects());
    let is_reachable = |namespace: &str| !ctx.access().is_shared || namespaces.contains(namespace);
    let named = ctx.view().snapshot().pods.into_iter().filter_map(|pod| {
        let namespace = pod.namespace().filter(|namespace| is_reachable(namespace))?;
        let workload = WorkloadRef::new("Pod", namespace.as_str(), pod.name_any().as_str());
        refers_to(name, &namespace, &pod.name_any()).then_some(Victim { workload, pod, container: None })
    });
    let running: Vec<Victim> = named.filter(Victim::is_running).collect();
    if running.is_empty() { Err(not_yet!("it does not exist, or no container of it runs")) } else { Ok(running) }
}

async fn exec_in(
    experiment: &RunningExperiment<'_>,
    exec: &Exec,
    victim: &Victim,
    within: Duration,
) -> Result<ActionResult, Error> {
    let container = exec.container.clone().unwrap_or_else(|| victim.main_container(experiment.ctx).container);
    let container_names: Vec<&str> = all_containers(&victim.pod).map(|container| container.name.as_str()).collect();
    if !container_names.contains(&container.as_str()) {
        let error = Error::input(format!("{} has no container {container}", victim.pod.name_any()));
        return Err(suggest::sentence(&container, container_names).into_iter().fold(error, Error::hint));
    }
    let container_ref =
        ContainerRef { namespace: &victim.workload.namespace, pod: &victim.pod.name_any(), container: &container };
    let argv: Vec<&str> = exec.command.iter().map(String::as_str).collect();
    match exec::exec(experiment.ctx.access(), container_ref, &argv, within).await {
        // The code -1 means that the command did not start. Fail here, since an expectation such as `{$not: 0}` would
        // otherwise pass for a program that the image lacks.
        Ok(output) if output.code == -1 => Ok(Err(Unmet(format!("the command did not start{}", tail(&output))))),
        Ok(output) => {
            log(experiment, &exec.command, &output).await?;
            Ok(judge(exec.expect.as_ref(), &output, &experiment.ctx.redactor))
        }
        Err(error) => Ok(Err(Unmet(error.message))),
    }
}

pub(super) async fn run(
    experiment: &RunningExperiment<'_>,
    argv: &[String],
    expected: Option<&ExpectedOutput>,
    retry_limits: RetryLimits,
) -> Result<ActionResult, Error> {
    let ctx = experiment.ctx;
    let (program, arguments) = argv.split_first().ok_or_else(|| Error::input("the command is empty"))?;
    let file = std::path::absolute(&experiment.file).with_context(|| "cannot find the directory of the test")?;
    let namespaces = namespaces(ctx);
    let directory = file.parent().unwrap_or(Path::new("/"));
    let namespace = default_namespace(ctx);
    let manifests = std::path::absolute(ctx.manifests_path()).with_context(|| "cannot find the manifests")?;
    let command = HostCommand { access: ctx.access(), run: &ctx.run, namespaces, namespace, directory, manifests };
    let attempt = async || {
        let Ended { output, is_late } = command.run(program, arguments, retry_limits.timeout).await?;
        log(experiment, argv, &output).await?;
        if is_late {
            return Ok(Err(Unmet(format!(
                "the command did not end within {}{}",
                HumanDuration(retry_limits.timeout),
                tail(&output)
            ))));
        }
        let expects_not_found = expected.is_some_and(|expected| expected.exit_code == Some(json!(NOT_FOUND)));
        if output.code == NOT_FOUND && !expects_not_found {
            let message =
                format!("the command needs a program that this machine lacks (exit code 127){}", tail(&output));
            return Err(Error::harness(message).hint("install the program, or leave the test out with --skip"));
        }
        Ok(judge(expected, &output, &ctx.redactor))
    };
    tokio::select! {
        biased;
        never = learn_new_secrets(ctx) => match never {},
        ending = repeat(retry_limits, || attempt().boxed()) => ending,
    }
}

/// Teaches the redactor each new Secret as it appears, because a script may create a Secret in any namespace, print it,
/// and delete it before it ends. On a cluster that has other users, only the deployment's namespaces are watched.
async fn learn_new_secrets(ctx: &ScenarioContext) -> Infallible {
    let client = || ctx.access().client.clone();
    let apis: Vec<Api<Secret>> = match ctx.access().is_shared {
        true => namespaces(ctx).iter().map(|namespace| Api::namespaced(client(), namespace)).collect(),
        false => vec![Api::all(client())],
    };
    let watch = |api| watcher(api, watches()).default_backoff().touched_objects().boxed();
    let mut secrets = select_all(apis.into_iter().map(watch));
    while let Some(secret) = secrets.next().await {
        // Watch errors can be ignored: the watcher retries, and `log` lists the Secrets again before it writes any
        // output.
        ctx.redactor.learn(secret.map(|secret| json!(secret)).iter());
    }
    std::future::pending().await
}

fn namespaces(ctx: &ScenarioContext) -> BTreeSet<String> {
    let mut namespaces = ownership::namespaces(ctx.deployed_objects());
    namespaces.insert(default_namespace(ctx).to_owned());
    namespaces
}

fn judge(expected: Option<&ExpectedOutput>, output: &Output, redactor: &Redactor) -> ActionResult {
    let mut expected = expected.cloned().unwrap_or_default();
    expected.exit_code.get_or_insert(json!(0));
    // Trim the expected text, because a YAML block scalar ends with a line break.
    for text in [&mut expected.stdout, &mut expected.stderr].into_iter().flatten() {
        *text = text.as_str().map_or(text.clone(), |text| text.trim_end().into());
    }
    let actual =
        json!({"exitCode": output.code, "stdout": output.stdout.trim_end(), "stderr": output.stderr.trim_end()});
    compare(json!(expected), &actual, redactor).map_err(|Unmet(diff)| {
        // A short output that is in the diff is not shown twice.
        let rest = |name: &str, text: &str| {
            let is_shown = diff.contains(&format!("\n+ {name}: ")) && !diff.contains('…');
            if is_shown { String::new() } else { text.to_owned() }
        };
        let rest = Output { stdout: rest("stdout", &output.stdout), stderr: rest("stderr", &output.stderr), ..*output };
        Unmet(format!("the command did not end as expected\n{diff}{}", tail(&rest)))
    })
}

/// The last lines of stdout and of stderr, omitting an empty stream. A very long line is replaced by `…`, and appears
/// in full only in the log.
fn tail(output: &Output) -> String {
    let section = |(name, text): (&str, &String)| {
        let lines: Vec<&str> = text.trim_end().lines().collect();
        let shown = lines[lines.len().saturating_sub(SHOWN_LINES)..].iter();
        let shown: Vec<&str> = shown.map(|line| if line.len() > MAX_SHOWN_LINE_LENGTH { "…" } else { line }).collect();
        let part = if shown.len() < lines.len() { format!(" (the rest is in {LOG})") } else { String::new() };
        (!lines.is_empty()).then(|| format!("\n{name}{part}:\n  {}", shown.join("\n  ")))
    };
    [("stdout", &output.stdout), ("stderr", &output.stderr)].into_iter().filter_map(section).collect()
}

/// Appends a command's output to the log. The command may have created the Secret that it prints, so the redactor first
/// learns the current Secrets.
async fn log(experiment: &RunningExperiment<'_>, command: &[String], output: &Output) -> Result<(), Error> {
    let ctx = experiment.ctx;
    if !output.stdout.is_empty() || !output.stderr.is_empty() {
        learn_secrets(ctx.access(), &ctx.redactor, &namespaces(ctx)).await.map_err(Error::harness)?;
    }
    let text = format!("$ {}\n{}{}(exit code {})\n", command.join(" "), output.stdout, output.stderr, output.code);
    let file = std::fs::File::options().create(true).append(true).open(ctx.directory.join(LOG));
    let written = file.and_then(|mut file| file.write_all(ctx.redactor.values(&text).as_bytes()));
    written.with_context(|| format!("cannot write {LOG}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_has_to_succeed_unless_another_exit_code_is_expected() {
        for (expected, code, says) in [
            ("{}", 0, ""),
            ("{}", 1, "- exitCode: 0\n+ exitCode: 1\nstdout:\n  3"),
            ("{stdout: 3}", 0, ""),
            ("{stdout: 3}", 1, "+ exitCode: 1"),
            ("{stdout: ''}", 0, "+ stdout: \"3\""),
            ("{exitCode: {$not: 0}}", 2, ""),
        ] {
            let output = Output { stdout: "3\n".to_owned(), stderr: String::new(), code };
            let expected = gauntlet_manifests::yaml::parse("expect", expected).unwrap();
            let why = judge(Some(&expected), &output, &Redactor::default()).err().unwrap_or_default().0;
            assert!(why.contains(says) && why.is_empty() == says.is_empty(), "{expected:?}: {why}");
        }
    }
}
