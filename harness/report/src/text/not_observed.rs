//! Reasons why a check observed too little to reach an outcome.

use super::check::lasting;
use super::words::{list, milliseconds, seconds};
use gauntlet_core::finding::{NotObserved, Unserved};
use gauntlet_core::manifests::undeclared::{NamedBy, UndeclaredPort};
use std::collections::BTreeSet;

/// Formats the reason as one sentence.
pub fn not_observed(reason: &NotObserved) -> String {
    let text = match reason {
        NotObserved::NoReadyPod => "none of its pods is ready",
        NotObserved::PodsNotWatched => "its pods were not watched",
        NotObserved::RunsNotReported => {
            "the status of jobs has no `runs`, which would show that a kill interrupted one"
        }
        NotObserved::NoSuchService => "the manifests have no such Service",
        NotObserved::NoAddress { host } => return format!("no controller has published an address for {host}"),
        NotObserved::NoMemberAnswered => "no other node reported its view of the cluster",
        NotObserved::BusyMachine { every_us, intended_us } => {
            let (every, intended) = (milliseconds(*every_us), milliseconds(*intended_us));
            return format!(
                "the machine was too busy for a verdict: the client sent a request every {every} instead of every {intended}"
            );
        }
        NotObserved::BusyProcessors { pods, waited_percent, stolen_percent, runnable, processors } => {
            return format!(
                "the machine was too busy for {} to answer probes in time: tasks waited for a processor {waited_percent} % of the \
                 time, {runnable} were runnable on {processors}, and CPU steal was {stolen_percent} %; {RELIEF}",
                list(pods)
            );
        }
        NotObserved::DisksLostLittle { lost_us, allowed_us } => {
            let (lost, allowed) = (milliseconds(*lost_us), milliseconds(*allowed_us));
            return format!("the disks lost the last {lost} of unsynced writes, and this store may lose {allowed}");
        }
        NotObserved::PodsStillNeeded => "its metrics require these pods even without the load",
        NotObserved::SlowScaleDown { us } => {
            let takes = seconds(*us);
            return format!("`spec.behavior.scaleDown` lets it take {takes}, which is longer than a test waits");
        }
        NotObserved::SlowScaleUp { after_us, pods, most } => {
            let after = seconds(*after_us);
            return format!(
                "its autoscaler scales up more slowly than a test waits: {pods} of {most} pods after {after}"
            );
        }
        NotObserved::NoPodAdded { after_us } => {
            return format!("no pod was added within {} under load, so that none could be removed", seconds(*after_us));
        }
        NotObserved::JobRuns { job, us } => return format!("job {job} had not ended after {}", lasting(*us)),
        NotObserved::JobWithStandIn { job } => {
            return format!(
                "the job {job} is still running and involves a stand-in: it may finish with the real program"
            );
        }
        NotObserved::UndeclaredPorts { ports } => return undeclared(ports),
        NotObserved::RateLimitTooHigh { per_second } => {
            return format!("one client cannot exceed the limit of {per_second} requests per second");
        }
        NotObserved::UnimplementedSettings { controller, settings } => {
            return format!("what ran in place of {controller} does not implement {}", list(settings));
        }
        NotObserved::CertificatesNotRead { hosts } => {
            return format!("the Secret with the certificate for {} is absent or cannot be read", list(hosts));
        }
        NotObserved::HeaderNotEchoed { header } => {
            return format!("only a stand-in reports which value of the header {header} reaches it");
        }
        NotObserved::NoClaim => "there is no PersistentVolumeClaim",
        NotObserved::OneNode => "two nodes are needed, but there is only one",
        NotObserved::OwnerRefused { message } => {
            return format!("a pod that may mount the volume is refused, too: {message}");
        }
        NotObserved::NoPolicyEngine { policy } => {
            return format!(
                "this cluster has no policy engine that enforces {policy}: only its text is compared, by deployment.conformance; a Kyverno policy is evaluated if the Kyverno CLI is installed"
            );
        }
        NotObserved::NoNodeToDrain => "no node that may be drained runs pods of the deployment",
        NotObserved::LimitsNotEnforced => "memory limits are not enforced: the cluster has no writable cgroup",
        NotObserved::NodesStay => "nodes of this cluster cannot be stopped",
        NotObserved::NoCpuUsage { message } => return format!("CPU usage is not known: {message}"),
        NotObserved::NoOtherRelease => "there is no other release of the images that run on this cluster",
        NotObserved::ConfigurationInUse { workload } => {
            return format!(
                "only {workload} itself could tell which configuration it uses: the procedure has no `shownBy`"
            );
        }
        NotObserved::NothingToChange => "nothing existed before that could have changed",
        NotObserved::PausesMissed { steps } => {
            let steps: Vec<String> = steps.iter().map(usize::to_string).collect();
            return format!("the release passed its pauses at step index {} before a share was read", steps.join(", "));
        }
        NotObserved::NoEndpoint => "the contract names no endpoint for it",
        NotObserved::OneReadyPod => "its Service has only one ready pod, which serves every client",
        NotObserved::SlowRequests { sent, within_us, per_second } => {
            return format!(
                "none of {sent} requests within {} was refused: they were sent too slowly to exceed {per_second} per second",
                milliseconds(*within_us)
            );
        }
        NotObserved::ConnectionEnded { url, message } => {
            return format!("{url}: {message}, and nginx would have waited");
        }
        NotObserved::ImageWithoutSleep { container } => {
            return format!(
                "the image of container {container} has no `sleep`: with `runAsUser` and `runAsGroup` set, it is inspected without that"
            );
        }
        NotObserved::NothingCreated { resource, has_status } => {
            let why =
                if *has_status { "see its status" } else { "it has no status either, so no operator seems to run" };
            return format!("nothing was created for {resource}: {why}");
        }
        NotObserved::ResponseNotDelayed { url } => {
            return format!("{url} did not delay its response: only a stand-in does so on request");
        }
        NotObserved::NoTlsAnswer { properties } => {
            let answers = properties.iter().map(|(property, error)| {
                format!("{property}: {}", error.as_deref().unwrap_or("neither an answer nor a refusal"))
            });
            return answers.collect::<Vec<String>>().join("; ");
        }
        NotObserved::NotServed { requests } => {
            let requests = requests.iter().map(|(request, what)| format!("{request}: {}", unserved(what)));
            return requests.collect::<Vec<String>>().join("; ");
        }
        NotObserved::ForeignAuthority { secret } => {
            return format!(
                "the certificate in Secret {secret} was not signed by this run, so an expired equivalent cannot be issued"
            );
        }
        NotObserved::SymptomBefore { state } => return format!("the symptom appears without its cause: {state}"),
        NotObserved::SharedProcesses { pod } => {
            return format!(
                "the containers of {pod} share a process namespace, so their processes cannot be distinguished"
            );
        }
        NotObserved::HiddenContainers { errors } if errors.is_empty() => "its containers were not observed",
        NotObserved::HiddenContainers { errors } => {
            let errors = errors.iter().map(|(container, why)| format!("{container} cannot be inspected: {why}"));
            return errors.collect::<Vec<String>>().join("; ");
        }
        NotObserved::UnknownCause => {
            "its cause cannot be derived from its expression; name series under which it fires in the contract, such as \
             `firesWhen: ['redis_up{job=\"redis\"} 0']`"
        }
        NotObserved::AlwaysActive { alert } => return format!("the alert {alert} is active without its cause too"),
        NotObserved::OtherBackupTested { backup } => {
            return format!("only the contract's first backup of each type of store is tested, which is {backup}");
        }
        NotObserved::OtherStoreTested { store } => {
            return format!("the scenario tests only one store of this type, {store}");
        }
        NotObserved::OtherPipelineTested { pipeline } => {
            return format!("the scenario kills only the workers of one pipeline, {pipeline}");
        }
        NotObserved::DryRunRefused { message } => return format!("a pod was refused in a dry run: {message}"),
        NotObserved::OtherFolderApplied { path } => {
            return format!("{path} does not build, so the command applied the run's rendered manifests instead");
        }
        NotObserved::NotScaledByLoad => "the autoscaler has no target for CPU utilization, or no room to add pods",
        NotObserved::QuotaUseUnknown => {
            "the manifests do not determine the use: the quota has scopes, the namespace has a DaemonSet, or a container \
             has neither an amount nor a default"
        }
        NotObserved::NoSeries { alert } => {
            return format!("no target exports a metric of the alert {alert}, so it can never fire");
        }
        NotObserved::MetricOfStandIn { metric } => {
            return format!("a stand-in without metrics runs in place of the program that exports {metric}");
        }
        NotObserved::RelabelingsLeftOut { labels } => {
            return format!("relabelings that read {} were left out, since the values are unknown", list(labels));
        }
        NotObserved::UnknownReplicas { addresses } => {
            return format!("no pod has the address of the replicas at {}", list(addresses));
        }
        NotObserved::NoPromtool => "this machine lacks promtool; install Debian's package prometheus",
        NotObserved::NotReplayed { message } => return format!("promtool cannot replay its cause: {message}"),
    };
    text.to_owned()
}

fn unserved(result: &Unserved) -> String {
    match result {
        Unserved::Status { status } => format!("status {status}"),
        Unserved::WithoutControl { status } => {
            format!("status {status}, which is inconclusive because no request with a valid token was served")
        }
        Unserved::Error(message) => message.clone(),
    }
}

/// Explains that the finding `seen` is inconclusive because the machine was overloaded.
pub fn overloaded(seen: &str, runnable: u32, processors: u32) -> String {
    format!(
        "the machine was too busy for a verdict, with {runnable} runnable tasks on {processors} processors: {seen}; {RELIEF}"
    )
}

/// Explains that the finding `seen` is inconclusive because the cluster routed by old endpoints for `us` microseconds.
pub fn late_service_rules(seen: &str, us: u64) -> String {
    format!("the machine was too slow for a verdict, and updated Service rules {} late: {seen}; {RELIEF}", seconds(us))
}

/// Advice for an overloaded machine.
const RELIEF: &str = "reduce its load, e.g. with a lower --parallel, or give it more processors";

/// Describes a single undeclared port with the Service or probe that uses it, or summarizes several.
fn undeclared(ports: &[UndeclaredPort]) -> String {
    if let [UndeclaredPort { workload, port, named_by, .. }] = ports {
        let leads = match named_by {
            NamedBy::Service { name, .. } => format!("Service {name} sends to port {port}"),
            NamedBy::Probe => format!("a probe of {workload} uses port {port}"),
        };
        return format!(
            "{leads}, which no container of {workload} declares: a stand-in answers there, and the program may not"
        );
    }
    let workloads: BTreeSet<(&str, &str)> =
        ports.iter().map(|port| (port.workload.as_str(), port.namespace.as_str())).collect();
    let mut names: Vec<String> = workloads.into_iter().map(|(workload, _)| workload.to_owned()).collect();
    if names.len() > 3 {
        let others = names.len() - 2;
        names.truncate(2);
        names.push(format!("{others} others"));
    }
    format!("probes of {} use ports that no container declares; stand-ins answer there", list(&names))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probes_of_undeclared_ports_are_reported_in_one_sentence() {
        let port = |workload: &str, port: u16, named_by: NamedBy| {
            let (namespace, workload) = ("shop".to_owned(), workload.to_owned());
            UndeclaredPort { namespace, workload, port, named_by }
        };
        let probe = |workload: &str, number: u16| port(workload, number, NamedBy::Probe);
        let service = NamedBy::Service { name: "front".to_owned(), port: 80 };
        for (ports, expected) in [
            (
                vec![port("web", 8081, service)],
                "Service front sends to port 8081, which no container of web declares: a stand-in answers there",
            ),
            (vec![probe("a", 1)], "a probe of a uses port 1, which no container of a declares"),
            (vec![probe("a", 1), probe("a", 2)], "probes of a use ports that no container declares"),
            (vec![probe("b", 1), probe("a", 1)], "probes of a and b use"),
            (vec![probe("a", 1), probe("b", 1), probe("c", 1)], "probes of a, b and c use"),
            (["a", "b", "c", "d"].map(|name| probe(name, 1)).to_vec(), "probes of a, b and 2 others use"),
        ] {
            let text = not_observed(&NotObserved::UndeclaredPorts { ports });
            assert!(text.starts_with(expected), "{text}: {expected}");
        }
    }

    #[test]
    fn inconclusive_requests_are_reported_with_their_result() {
        let ended = NotObserved::ConnectionEnded { url: "http://a/ws".to_owned(), message: "closed".to_owned() };
        for (reason, expected) in [
            (NotObserved::OneReadyPod, "its Service has only one ready pod, which serves every client"),
            (
                NotObserved::SlowRequests { sent: 600, within_us: 9_000_000, per_second: 50 },
                "none of 600 requests within 9000 ms was refused: they were sent too slowly to exceed 50 per second",
            ),
            (ended, "http://a/ws: closed, and nginx would have waited"),
        ] {
            assert_eq!(not_observed(&reason), expected);
        }
    }

    #[test]
    fn unserved_requests_are_read_as_data_and_as_recorded_text() {
        for (result, expected) in [
            (r#"{"kind": "status", "status": 503}"#, "a: status 503"),
            (r#""status 503""#, "a: status 503"),
            (
                r#"{"kind": "without-control", "status": 401}"#,
                "a: status 401, which is inconclusive because no request with a valid token was served",
            ),
        ] {
            let recorded = format!(r#"{{"kind": "not-served", "requests": {{"a": {result}}}}}"#);
            let reason: NotObserved = serde_json::from_str(&recorded).unwrap();
            assert_eq!(not_observed(&reason), expected);
        }
    }

    #[test]
    fn a_running_job_is_reported_with_its_duration() {
        let runs = NotObserved::JobRuns { job: "loop".to_owned(), us: 192_000_000 };
        assert_eq!(not_observed(&runs), "job loop had not ended after 3m12s");
    }
}
