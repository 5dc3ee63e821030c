//! Tests of the text of remarks.

use super::*;
use gauntlet_core::finding::{Delay, DelayKind};

fn s(text: &str) -> String {
    text.to_owned()
}

fn two() -> Vec<String> {
    vec![s("a"), s("b")]
}

fn kinds() -> BTreeMap<String, usize> {
    [(s("A"), 2), (s("B"), 1)].into()
}

#[test]
fn remarks_about_options_and_manifests_are_one_sentence_each() {
    for (given, expected) in [
        (Remark::OfOverlay { text: s("one node") }, "one node"),
        (Remark::Recorded(s("as it was")), "as it was"),
        (
            Remark::AcceptanceEnded { promise: s("p"), until: s("2027-03-31") },
            "failures of p were accepted until 2027-03-31 and count again",
        ),
        (Remark::Disabled { expectations: two() }, "disabled, so not judged: a, b"),
        (Remark::LongScenarios { scenarios: two() }, "not run by default, since it takes longer: --only a,b"),
        (
            Remark::OtherNamespace { namespace: s("shop") },
            "objects refer to others in another namespace: `--namespace shop` puts objects without a namespace there",
        ),
        (
            Remark::NodesNeeded { nodes: 5 },
            "its pods need 5 nodes to be restarted and drained; use --nodes to test with fewer",
        ),
        (
            Remark::IncompleteManifests { secrets: two(), undefined: kinds() },
            "Secrets that are not in the manifests have random values or certificates: a, b; custom resources without \
             a definition were left out: 2 A, 1 B",
        ),
        (
            Remark::IncompleteManifests { secrets: vec![], undefined: kinds() },
            "custom resources without a definition were left out: 2 A, 1 B",
        ),
        (
            Remark::ClassesCreated { of: ClassKind::Storage, names: two() },
            "storage classes that are not in the manifests were created: a, b",
        ),
        (Remark::NoReplicas { workloads: two() }, "not judged, since the manifests give them no replicas: a, b"),
        (
            Remark::HiddenByStandIns {
                jobs: vec![s("j")],
                with_exec_probes: two(),
                with_hooks: vec![s("h")],
                without_pre_stop: vec![s("w")],
                sidecars: vec![JobSidecar { job: s("j"), container: s("proxy") }],
            },
            "not judged, since stand-ins run: that jobs do their work (j); exec probes (a, b); lifecycle hooks (h); \
             that programs without a preStop hook keep serving after SIGTERM until traffic stops (w); Job j ends only \
             if its container proxy does",
        ),
        (
            Remark::NeedsContract { headless: two(), without_volume: vec![] },
            "not judged without a contract: that replicas with only a headless Service answer during faults (a, b)",
        ),
        (
            Remark::NeedsContract { headless: vec![], without_volume: two() },
            "not judged without a contract: data durability, since stores without a persistent volume lose data with \
             their pods (a, b)",
        ),
    ] {
        assert_eq!(remark(&given), expected);
    }
}

#[test]
fn remarks_about_the_cluster_are_one_sentence_each() {
    for (given, expected) in [
        (Remark::Omitted { kinds: kinds() }, "omitted because nothing on this cluster serves them: 2 A, 1 B"),
        (Remark::ApiWarning { warning: "old".into(), objects: two() }, "API warning: old (a, b)"),
        (
            Remark::ApiWarning { warning: "old".into(), objects: [two(), two()].concat() },
            "API warning: old (a and 3 more objects)",
        ),
        (Remark::ConstraintsRemoved { constraints: two() }, "no node of this cluster has a, b: pods run without it"),
        (
            Remark::Shortage { cpus: Some(16), memory_gib: Some(32) },
            "this machine does not have 16 CPUs and 32 GiB of memory: pods run without it",
        ),
        (
            Remark::Shortage { cpus: None, memory_gib: Some(32) },
            "this machine does not have 32 GiB of memory: pods run without it",
        ),
        (
            Remark::OwnTokenKey { config_maps: two() },
            "tokens are verified with a key generated for this run, since only the issuer can sign real ones: in \
             ConfigMap a, b it replaces the URL of the issuer's keys",
        ),
        (
            Remark::Misfits {
                differences: vec![(
                    s("web"),
                    PropertyDifference { property: s("replicas"), expected: "3".into(), found: "2".into() },
                )],
            },
            "the overlay does not match the contract: web (replicas: 2, promised 3)",
        ),
    ] {
        assert_eq!(remark(&given), expected);
    }
}

#[test]
fn remarks_about_scenarios_are_one_sentence_each() {
    for (given, expected) in [
        (
            Remark::BystanderExited { pod: s("web-0"), exit_code: 1, scenario: s("node.loss") },
            "not judged: a container of web-0 exited with code 1 during node.loss, though no fault was injected \
             there; it may depend on the fault's target",
        ),
        (
            Remark::NoAddress { endpoint: s("web"), host: s("shop.example") },
            "not judged: the endpoint web, since no controller has published an address for shop.example",
        ),
        (
            Remark::GatewaysNotListed { resource: s("gateways") },
            "hosts of Gateways are looked up by DNS alone: no permission to list gateways",
        ),
        (
            Remark::NoPodDeleted,
            "whether controllers catch up once the API server is back is not judged: no Deployment has several pods, \
             so none was deleted",
        ),
        (
            Remark::ReplacedBeforeOutage { workload: s("api") },
            "whether controllers catch up once the API server is back is not judged: the deleted pod of api was \
             replaced before the API server went down",
        ),
        (
            Remark::ChangedDuringBackup { relations: 2 },
            "2 tables and sequences changed during the backup and are not compared",
        ),
        (
            Remark::JobFailedEarly { job: s("backup") },
            "the job backup failed within seconds, and NetworkPolicies admit a new pod up to 1.2 s after its start, \
             as on real clusters; run it with --ideal to see whether that was the cause",
        ),
        (
            Remark::JobDelayed {
                job: s("backup"),
                delays: vec![Delay { kind: DelayKind::PolicyAdmission, of: s("backup-x"), us: 700_000 }],
            },
            "the job backup failed: NetworkPolicies admitted the pod backup-x 0.7 s after its start, as on real \
             clusters; run it with --ideal to see whether that was the cause",
        ),
        (
            Remark::SymptomsNotTried { symptoms: two() },
            "the system did not recover, so these symptoms were not tried: a, b",
        ),
        (
            Remark::VolumeLeft { volume: s("pv-1") },
            "the volume pv-1 of this run is left on the cluster: delete it, and its data",
        ),
    ] {
        assert_eq!(remark(&given), expected);
    }
}

#[test]
fn remarks_about_ingresses_are_one_sentence_each() {
    for (given, expected) in [
        (
            Remark::CredentialsUnreadable { namespace: s("shop"), secret: s("auth"), message: s("forbidden") },
            "not judged: the credentials in Secret shop/auth, which cannot be read: forbidden",
        ),
        (
            Remark::CertificateUnreadable { secret: s("tls"), message: s("forbidden") },
            "not judged: the certificate in the Secret tls: forbidden",
        ),
        (
            Remark::CertificateMissing { secret: s("tls") },
            "not judged: the certificate in the Secret tls, which the manifests do not contain",
        ),
        (
            Remark::RoutesLeadOutside { urls: two() },
            "routes not tested, since no pods of the deployment are behind their Services: a, b",
        ),
        (
            Remark::RateLimitWithoutLoad { ingress: s("web") },
            "not judged: whether the rate limit of the Ingress web allows its clients' load; that needs a contract \
             with `requestsPerSecond` on an endpoint for its host",
        ),
        (
            Remark::RateLimitTooHigh { ingress: s("web"), per_second: 900 },
            "not judged: the rate limit of the Ingress web, since one client cannot reach 900 requests per second",
        ),
        (
            Remark::MiddlewareLimitUntested { middleware: s("limit"), per_second: 900 },
            "not judged: the limit of the Middleware limit, since one client cannot distinguish 900 requests per \
             second from a lower limit",
        ),
        (
            Remark::MiddlewaresLeftOut { kinds: two() },
            "routes were requested without these Traefik middlewares, which are not judged: a, b",
        ),
        (
            Remark::RouteNotRequested {
                ingress_route: s("web"),
                reason: UntestedRoute::ComplexMatch { rule: s("Method") },
            },
            "not requested: a route of the IngressRoute web, since `Method` matches on more than a host and a path",
        ),
        (
            Remark::RouteNotRequested {
                ingress_route: s("web"),
                reason: UntestedRoute::ExternalService { service: s("api") },
            },
            "not requested: a route of the IngressRoute web, since the Service api points outside the deployment",
        ),
        (
            Remark::RouteNotRequested {
                ingress_route: s("web"),
                reason: UntestedRoute::NoController { resource: s("Rollout"), name: s("api") },
            },
            "not requested: a route of the IngressRoute web, since no installed controller creates the pods of the \
             Rollout api",
        ),
    ] {
        assert_eq!(remark(&given), expected);
    }
}
