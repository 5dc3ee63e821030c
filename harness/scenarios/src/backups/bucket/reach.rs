//! Decides whether a Job may write outside the cluster, and whether its NetworkPolicies would block Gauntlet's S3
//! server (the stub) although they may allow the real one. Does no I/O.

use super::endpoint::{self, Endpoint, Place};
use super::settings::containers;
use gauntlet_cluster::s3;
use gauntlet_cluster::traffic::diversion;
use gauntlet_manifests::address::is_qualified;
use gauntlet_manifests::known_images::is_official;
use gauntlet_manifests::{Manifests, list};
use gauntlet_model::connections::policies::{End, Policies};
use gauntlet_model::contract::network::Protocol;
use serde_json::Value;
use std::net::{IpAddr, Ipv4Addr};

/// Programs with which a Job could send files out of the cluster: tools that upload, package managers that could
/// install such tools, and interpreters whose scripts Gauntlet does not analyse.
const SENDERS: &str = "apk apt apt-get aws az azcopy b2 borg curl ftp ftpput gcloud git gsutil kopia kubectl lftp nc \
                       node perl pgbackrest python python3 restic rsync scp sftp socat ssh wal-g wget";

/// Variables and options whose names have one of these suffixes hold a host.
const HOST_SETTINGS: [&str; 6] = ["host", "addr", "address", "server", "endpoint", "endpoints"];

const LOCAL_VOLUMES: [&str; 7] =
    ["configMap", "downwardAPI", "emptyDir", "ephemeral", "persistentVolumeClaim", "projected", "secret"];

/// Returns the reason why a pod may write outside of the cluster, if there is one. The text continues a sentence whose
/// subject is the pod, as in "runs the image …".
pub fn why_may_write_outside(
    manifests: &Manifests<'_>,
    namespace: &str,
    spec: &Value,
    statements: &[String],
) -> Option<String> {
    let mut images = containers(spec).into_iter().filter_map(|container| container["image"].as_str());
    if let Some(image) =
        images.find(|image| !is_official(image) || s3::is_mentioned(image) || image.contains("aws-cli"))
    {
        return Some(format!("runs the image {image}"));
    }
    let mut words = statements
        .iter()
        .flat_map(|statement| statement.split(|character: char| !character.is_alphanumeric() && character != '-'));
    if let Some(word) = words.find(|word| SENDERS.split(' ').any(|sender| sender == *word) || s3::is_mentioned(word)) {
        return Some(format!("names {word}"));
    }
    let is_outside = |endpoint: Endpoint| matches!(endpoint.place(manifests, namespace), Place::Outside(_));
    if statements.iter().flat_map(|statement| hosts(statement)).any(is_outside) {
        return Some("names a host that is not part of the deployment".to_owned());
    }
    let is_remote = |spec: &Value| spec["hostPath"].is_null() && spec["local"].is_null();
    let has_remote = manifests.by_kind("PersistentVolume").any(|volume| is_remote(&volume.object["spec"]));
    let may_be_remote = |volume: &&Value| {
        LOCAL_VOLUMES.iter().all(|kind| volume[*kind].is_null())
            || (has_remote && volume["persistentVolumeClaim"].is_object())
    };
    list(spec, "volumes").find(may_be_remote).map(|volume| format!("mounts the volume {}", volume["name"]))
}

/// Returns the hosts that a statement names in URLs and in settings such as `-h db` or `REDIS_ADDR=cache:6379`.
fn hosts(statement: &str) -> Vec<Endpoint> {
    let words = endpoint::words(statement);
    let names_host =
        |word: &str| word == "-h" || HOST_SETTINGS.iter().any(|setting| word.to_lowercase().ends_with(setting));
    let values = words.windows(2).filter(|pair| names_host(pair[0])).map(|pair| pair[1]);
    let urls = words.iter().copied().filter(|word| word.contains("://"));
    let attached = words.iter().filter_map(|word| word.strip_prefix("-h")).filter(|host| host.contains('.'));
    values.chain(urls).chain(attached).filter_map(Endpoint::parse).collect()
}

/// The NetworkPolicy rules that block the stub's address, but may allow the endpoint's real address. With such rules, a
/// failed upload would prove nothing.
pub fn undecided_rules(objects: &[Value], job: &End, endpoint: &Endpoint) -> Option<String> {
    if endpoint.host.parse::<IpAddr>().is_ok() {
        return None;
    }
    let policies = Policies::from_objects(objects);
    let denial = |address: IpAddr| {
        policies.denial(job, &End { pod: None, address: Some(address) }, endpoint.port.unwrap_or(443), Protocol::Tcp)
    };
    let rules = denial(diversion::ADDRESS.into())?;
    let peers = objects.iter().flat_map(|object| list(&object["spec"], "egress")).flat_map(|rule| list(rule, "to"));
    let blocks = peers.filter_map(|peer| peer["ipBlock"]["cidr"].as_str()?.split('/').next()?.parse::<IpAddr>().ok());
    // The real address is unknown, so try the first address of each `ipBlock`. Also try a public address, because a
    // block such as `0.0.0.0/0` may have exceptions for the reserved ranges, which include its first address.
    let mut addresses = blocks.chain([IpAddr::from(Ipv4Addr::new(1, 0, 0, 0))]);
    let may_be_pod = is_qualified(&endpoint.host) || endpoint.host.split('.').count() == 2;
    (may_be_pod || addresses.any(|address| denial(address).is_none())).then_some(rules)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_model::connections::policies::Subject;
    use serde_json::json;

    #[test]
    fn only_known_programs_with_local_hosts_and_volumes_stay_inside() {
        for (image, statement, volume, may_leave) in [
            ("postgres:16", "pg_dump -h db -f /dumps/a.sql", "persistentVolumeClaim", false),
            ("postgres:16", "pg_dump -h db -f /dumps/a.sql", "nfs", true),
            ("postgres:16", "psql -h standby.example.com", "emptyDir", true),
            ("postgres:16", "/tools/rclone copy a b:", "emptyDir", true),
            ("postgres:16", "psql -hstandby.example.com", "emptyDir", true),
            ("redis:7", "REDIS_ADDR=live.example.com:6379", "emptyDir", true),
            ("alpine:3", "scp a b:", "emptyDir", true),
            ("rclone/rclone:1", "copy a b:", "emptyDir", true),
            ("shop/backup:1", "", "emptyDir", true),
        ] {
            let spec = json!({"containers": [{"image": image}], "volumes": [{"name": "v", volume: {}}]});
            let found = why_may_write_outside(&Manifests::new(&[]), "shop", &spec, &[statement.to_owned()]);
            assert_eq!(found.is_some(), may_leave, "{image} {statement} {volume}");
        }
    }

    #[test]
    fn rules_are_undecided_only_if_the_real_address_matters() {
        let metadata = json!({"name": "backup", "namespace": "shop"});
        let job = End { pod: Some(Subject::from_pod(&json!({"metadata": metadata}))), address: None };
        let endpoint = Endpoint::parse("https://s3.example.com").unwrap();
        for (cidr, port, expected) in
            [("0.0.0.0/0", 443, false), ("0.0.0.0/0", 80, false), ("203.0.113.0/24", 443, true)]
        {
            let rule = json!({"to": [{"ipBlock": {"cidr": cidr}}], "ports": [{"port": port}]});
            let policy = json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata,
                "spec": {"podSelector": {}, "policyTypes": ["Egress"], "egress": [rule]}});
            assert_eq!(undecided_rules(&[policy], &job, &endpoint).is_some(), expected, "{cidr} {port}");
        }
    }
}
