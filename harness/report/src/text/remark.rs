//! Text for the remarks of a run.

use super::property::difference;
use super::startup::delayed;
use gauntlet_core::finding::PropertyDifference;
use gauntlet_core::remark::{ClassKind, JobSidecar, Remark, UntestedRoute};
use std::collections::BTreeMap;

const NO_CATCH_UP: &str = "whether controllers catch up once the API server is back is not judged";

/// The remark as one sentence.
pub fn remark(remark: &Remark) -> String {
    match remark {
        Remark::OfOverlay { text } | Remark::Recorded(text) => text.clone(),
        Remark::AcceptanceEnded { promise, until } => {
            format!("failures of {promise} were accepted until {until} and count again")
        }
        Remark::Disabled { expectations } => format!("disabled, so not judged: {}", expectations.join(", ")),
        Remark::LongScenarios { scenarios } => {
            format!("not run by default, since it takes longer: --only {}", scenarios.join(","))
        }
        Remark::OtherNamespace { namespace } => {
            format!("objects refer to others in another namespace: {}", namespace_advice(namespace))
        }
        Remark::NodesNeeded { nodes } => {
            format!("its pods need {nodes} nodes to be restarted and drained; use --nodes to test with fewer")
        }
        Remark::IncompleteManifests { secrets, undefined } => incomplete(secrets, undefined),
        Remark::ClassesCreated { of, names } => {
            format!("{} classes that are not in the manifests were created: {}", class(*of), names.join(", "))
        }
        Remark::NoReplicas { workloads } => {
            format!("not judged, since the manifests give them no replicas: {}", workloads.join(", "))
        }
        Remark::HiddenByStandIns { jobs, with_exec_probes, with_hooks, without_pre_stop, sidecars } => {
            hidden([jobs, with_exec_probes, with_hooks, without_pre_stop], sidecars)
        }
        Remark::NeedsContract { headless, without_volume } => needs_contract(headless, without_volume),
        Remark::Omitted { kinds } => format!("omitted because nothing on this cluster serves them: {}", by_kind(kinds)),
        Remark::NotEnforced { settings } => {
            let settings = settings.iter().map(|(setting, objects)| format!("{setting} ({})", objects.join(", ")));
            format!("this cluster ignores {}", settings.collect::<Vec<_>>().join("; "))
        }
        Remark::NothingCreated { resources } => {
            format!("not tested, since nothing was created for them: {}", resources.join(", "))
        }
        Remark::CreatedByOperators { workloads } => {
            format!("created by operators, and judged too: {}", workloads.join(", "))
        }
        Remark::PlacementDiffers { scenario, workloads } => {
            let moved = workloads
                .iter()
                .map(|(name, [then, now])| format!("{name} is on {} (was: {})", now.join(", "), then.join(", ")));
            format!(
                "{scenario} has another placement than in the run that it repeats: {}",
                moved.collect::<Vec<_>>().join("; ")
            )
        }
        Remark::ConstraintsRemoved { constraints } => {
            format!("no node of this cluster has {}: pods run without it", constraints.join(", "))
        }
        Remark::Shortage { cpus, memory_gib } => shortage(*cpus, *memory_gib),
        Remark::ApiWarning { warning, objects } => api_warning(warning, objects),
        Remark::OwnTokenKey { config_maps } => format!(
            "tokens are verified with a key generated for this run, since only the issuer can sign real ones: in \
             ConfigMap {} it replaces the URL of the issuer's keys",
            config_maps.join(", ")
        ),
        Remark::Misfits { differences } => misfits(differences),
        Remark::BystanderExited { pod, exit_code, scenario } => format!(
            "not judged: a container of {pod} exited with code {exit_code} during {scenario}, though no fault was \
             injected there; it may depend on the fault's target"
        ),
        Remark::NoAddress { endpoint, host } => {
            format!("not judged: the endpoint {endpoint}, since no controller has published an address for {host}")
        }
        Remark::GatewaysNotListed { resource } => {
            format!("hosts of Gateways are looked up by DNS alone: no permission to list {resource}")
        }
        Remark::NoPodDeleted => format!("{NO_CATCH_UP}: no Deployment has several pods, so none was deleted"),
        Remark::ReplacedBeforeOutage { workload } => {
            format!("{NO_CATCH_UP}: the deleted pod of {workload} was replaced before the API server went down")
        }
        Remark::ChangedDuringBackup { relations } => {
            format!("{relations} tables and sequences changed during the backup and are not compared")
        }
        Remark::JobFailedEarly { job } => format!(
            "the job {job} failed within seconds, and NetworkPolicies admit a new pod up to 1.2 s after its start, as \
             on real clusters; run it with --ideal to see whether that was the cause"
        ),
        Remark::JobDelayed { job, delays } => format!("the job {job} failed: {}", delayed(delays)),
        Remark::SymptomsNotTried { symptoms } => {
            format!("the system did not recover, so these symptoms were not tried: {}", symptoms.join(", "))
        }
        Remark::VolumeLeft { volume } => {
            format!("the volume {volume} of this run is left on the cluster: delete it, and its data")
        }
        Remark::CredentialsUnreadable { namespace, secret, message } => {
            format!("not judged: the credentials in Secret {namespace}/{secret}, which cannot be read: {message}")
        }
        Remark::CertificateUnreadable { secret, message } => {
            format!("not judged: the certificate in the Secret {secret}: {message}")
        }
        Remark::CertificateMissing { secret } => {
            format!("not judged: the certificate in the Secret {secret}, which the manifests do not contain")
        }
        Remark::RoutesLeadOutside { urls } => {
            format!("routes not tested, since no pods of the deployment are behind their Services: {}", urls.join(", "))
        }
        Remark::RateLimitWithoutLoad { ingress } => format!(
            "not judged: whether the rate limit of the Ingress {ingress} allows its clients' load; that needs a \
             contract with `requestsPerSecond` on an endpoint for its host"
        ),
        Remark::RateLimitTooHigh { ingress, per_second } => format!(
            "not judged: the rate limit of the Ingress {ingress}, since one client cannot reach {per_second} requests \
             per second"
        ),
        Remark::MiddlewareLimitUntested { middleware, per_second } => format!(
            "not judged: the limit of the Middleware {middleware}, since one client cannot distinguish {per_second} \
             requests per second from a lower limit"
        ),
        Remark::MiddlewaresLeftOut { kinds } => format!(
            "routes were requested without these Traefik middlewares, which are not judged: {}",
            kinds.join(", ")
        ),
        Remark::RouteNotRequested { ingress_route, reason } => {
            format!("not requested: a route of the IngressRoute {ingress_route}, since {}", untested(reason))
        }
    }
}

/// Advises `--namespace` for objects that set none.
pub fn namespace_advice(namespace: &str) -> String {
    format!("`--namespace {namespace}` puts objects without a namespace there")
}

/// `2 RuntimeClass, 1 Service`
fn by_kind(kinds: &BTreeMap<String, usize>) -> String {
    let kinds: Vec<String> = kinds.iter().map(|(kind, count)| format!("{count} {kind}")).collect();
    kinds.join(", ")
}

fn incomplete(secrets: &[String], undefined: &BTreeMap<String, usize>) -> String {
    let parts = [
        ("Secrets that are not in the manifests have random values or certificates", secrets.join(", ")),
        ("custom resources without a definition were left out", by_kind(undefined)),
    ];
    let parts = parts.into_iter().filter(|(_, names)| !names.is_empty());
    parts.map(|(what, names)| format!("{what}: {names}")).collect::<Vec<String>>().join("; ")
}

fn class(kind: ClassKind) -> &'static str {
    match kind {
        ClassKind::Storage => "storage",
        ClassKind::Priority => "priority",
        ClassKind::Runtime => "runtime",
    }
}

/// `exec probes (web, api)` for each behaviour that has workloads.
fn with_workloads(behaviours: &[(&str, &[String])]) -> Vec<String> {
    let behaviours = behaviours.iter().filter(|(_, workloads)| !workloads.is_empty());
    behaviours.map(|(what, workloads)| format!("{what} ({})", workloads.join(", "))).collect()
}

fn hidden([jobs, with_exec_probes, with_hooks, without_pre_stop]: [&[String]; 4], sidecars: &[JobSidecar]) -> String {
    let mut parts = with_workloads(&[
        ("that jobs do their work", jobs),
        ("exec probes", with_exec_probes),
        ("lifecycle hooks", with_hooks),
        ("that programs without a preStop hook keep serving after SIGTERM until traffic stops", without_pre_stop),
    ]);
    parts.extend(sidecars.iter().map(|it| format!("Job {} ends only if its container {} does", it.job, it.container)));
    format!("not judged, since stand-ins run: {}", parts.join("; "))
}

fn needs_contract(headless: &[String], without_volume: &[String]) -> String {
    let parts = with_workloads(&[
        ("that replicas with only a headless Service answer during faults", headless),
        ("data durability, since stores without a persistent volume lose data with their pods", without_volume),
    ]);
    format!("not judged without a contract: {}", parts.join("; "))
}

fn shortage(cpus: Option<u64>, memory_gib: Option<u64>) -> String {
    let missing = [cpus.map(|cpus| format!("{cpus} CPUs")), memory_gib.map(|gib| format!("{gib} GiB of memory"))];
    let missing: Vec<String> = missing.into_iter().flatten().collect();
    format!("this machine does not have {}: pods run without it", missing.join(" and "))
}

fn api_warning(warning: &str, objects: &[String]) -> String {
    let named = match objects {
        [first, _, _, _, ..] => format!("{first} and {} more objects", objects.len() - 1),
        few => few.join(", "),
    };
    // The warning comes first, since terminals shorten long lines.
    format!("API warning: {warning} ({named})")
}

fn misfits(differences: &[(String, PropertyDifference)]) -> String {
    let each = differences.iter().map(|(name, one)| format!("{name} ({})", difference(one)));
    format!("the overlay does not match the contract: {}", each.collect::<Vec<String>>().join(", "))
}

fn untested(reason: &UntestedRoute) -> String {
    match reason {
        UntestedRoute::ComplexMatch { rule } => format!("`{rule}` matches on more than a host and a path"),
        UntestedRoute::ExternalService { service } => format!("the Service {service} points outside the deployment"),
        UntestedRoute::NoController { resource, name } => {
            format!("no installed controller creates the pods of the {resource} {name}")
        }
    }
}

#[cfg(test)]
#[path = "remark_tests.rs"]
mod tests;
