//! The files that tell a pod its names and its name servers: `/etc/hosts`, `/etc/hostname` and `/etc/resolv.conf`.

use std::fs;
use std::io;
use std::net::IpAddr;
use std::path::Path;

use embedded_apimachinery::object;
use serde_json::Value;

use crate::runtime::{Mount, MountKind};

/// The cluster's name server.
const CLUSTER_DNS: &str = "10.96.0.10";

/// The name server of the nodes themselves, which knows no name of the cluster.
const NODE_DNS: &str = "10.200.0.253";

const CLUSTER_DOMAIN: &str = "cluster.local";

/// The longest host name that Linux accepts.
const LONGEST_HOSTNAME: usize = 64;

/// Writes the files below `directory`, and returns their mounts. A file gets no mount if the container mounts a volume
/// at its path. `kernel_name` is the result of [`kernel_hostname`].
pub fn mounts(
    directory: &Path,
    pod: &Value,
    kernel_name: &str,
    address: IpAddr,
    container: &Value,
) -> io::Result<Vec<Mount>> {
    fs::create_dir_all(directory)?;
    let files =
        [("hosts", hosts(pod, address)), ("hostname", format!("{kernel_name}\n")), ("resolv.conf", resolver(pod))];
    let mut mounts = Vec::new();
    for (name, text) in files {
        let source = directory.join(name);
        let target = Path::new("/etc").join(name);
        // A pod gets a new address when its node has restarted. Running containers see the file, so it is changed in
        // place, and only if it differs.
        if !source.exists() || (name == "hosts" && fs::read(&source)? != text.as_bytes()) {
            fs::write(&source, text)?;
        }
        let taken = |mount: &Value| Path::new(object::str_at(mount, "/mountPath")) == target;
        if !object::list_at(container, "/volumeMounts").iter().any(taken) {
            mounts.push(Mount { target, kind: MountKind::Bind { source }, read_only: false });
        }
    }
    Ok(mounts)
}

/// The name that `hostname` prints in the pod. The error is the kubelet's.
pub fn kernel_hostname(pod: &Value) -> Result<String, String> {
    if object::bool_at(pod, "/spec/hostNetwork") {
        return Ok(object::str_at(pod, "/spec/nodeName").to_owned());
    }
    match full_name(pod).filter(|_| object::bool_at(pod, "/spec/setHostnameAsFQDN")) {
        Some(name) if name.len() > LONGEST_HOSTNAME => Err(format!(
            "failed to construct FQDN from pod hostname and cluster domain, FQDN {name} is too long \
             ({LONGEST_HOSTNAME} characters is the max, {} characters requested)",
            name.len()
        )),
        Some(name) => Ok(name),
        None => Ok(short_name(pod)),
    }
}

/// `hostnameOverride`, `hostname` or else the pod's name, truncated to 63 characters.
fn short_name(pod: &Value) -> String {
    let names = ["/spec/hostnameOverride", "/spec/hostname", "/metadata/name"].map(|field| object::str_at(pod, field));
    let name = names.into_iter().find(|name| !name.is_empty()).unwrap_or_default();
    name.chars().take(63).collect::<String>().trim_end_matches(['-', '.']).to_owned()
}

/// The name of a pod that has a subdomain.
fn full_name(pod: &Value) -> Option<String> {
    let subdomain = object::str_at(pod, "/spec/subdomain");
    if subdomain.is_empty() || pod["spec"]["hostnameOverride"].is_string() {
        return None;
    }
    Some(format!("{}.{subdomain}.{}.svc.{CLUSTER_DOMAIN}", short_name(pod), object::namespace(pod)))
}

fn hosts(pod: &Value, address: IpAddr) -> String {
    let (origin, names) = match full_name(pod) {
        _ if object::bool_at(pod, "/spec/hostNetwork") => {
            (" (host network)", object::str_at(pod, "/spec/nodeName").to_owned())
        }
        Some(name) => ("", format!("{name}\t{}", short_name(pod))),
        None => ("", short_name(pod)),
    };
    let mut text = format!(
        "# Kubernetes-managed hosts file{origin}.\n127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n\
         fe00::0\tip6-localnet\nfe00::0\tip6-mcastprefix\nfe00::1\tip6-allnodes\nfe00::2\tip6-allrouters\n\
         {address}\t{names}\n"
    );
    let aliases = object::list_at(pod, "/spec/hostAliases");
    if !aliases.is_empty() {
        text += "\n# Entries added by HostAliases.\n";
    }
    for alias in aliases {
        let names: Vec<&str> = object::list_at(alias, "/hostnames").iter().filter_map(Value::as_str).collect();
        text += &format!("{}\t{}\n", object::str_at(alias, "/ip"), names.join("\t"));
    }
    text
}

/// Builds `/etc/resolv.conf` from `dnsPolicy` and `dnsConfig`.
fn resolver(pod: &Value) -> String {
    let list = |pointer: &str| -> Vec<String> {
        object::list_at(pod, pointer).iter().filter_map(Value::as_str).map(str::to_owned).collect()
    };
    let mut servers = Vec::new();
    let mut searches = Vec::new();
    let mut options = Vec::new();
    match (object::str_at(pod, "/spec/dnsPolicy"), object::bool_at(pod, "/spec/hostNetwork")) {
        ("None", _) => {}
        ("Default", _) | ("" | "ClusterFirst", true) => servers.push(NODE_DNS.to_owned()),
        _ => {
            servers.push(CLUSTER_DNS.to_owned());
            let namespace = object::namespace(pod);
            searches.push(format!("{namespace}.svc.{CLUSTER_DOMAIN}"));
            searches.push(format!("svc.{CLUSTER_DOMAIN}"));
            searches.push(CLUSTER_DOMAIN.to_owned());
            options.push("ndots:5".to_owned());
        }
    }
    servers.extend(list("/spec/dnsConfig/nameservers"));
    searches.extend(list("/spec/dnsConfig/searches"));
    for option in object::list_at(pod, "/spec/dnsConfig/options") {
        let name = object::str_at(option, "/name");
        let value = object::str_at(option, "/value");
        options.retain(|known| known.split(':').next() != Some(name));
        options.push(if value.is_empty() { name.to_owned() } else { format!("{name}:{value}") });
    }
    let mut text = String::new();
    if !searches.is_empty() {
        text += &format!("search {}\n", searches.join(" "));
    }
    servers.iter().for_each(|server| text += &format!("nameserver {server}\n"));
    if !options.is_empty() {
        text += &format!("options {}\n", options.join(" "));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn pod(spec: Value) -> Value {
        json!({"metadata": {"name": "db-0", "namespace": "ns"}, "spec": spec})
    }

    #[test]
    fn the_policy_and_the_host_network_choose_the_name_server() {
        let of_cluster =
            "search ns.svc.cluster.local svc.cluster.local cluster.local\nnameserver 10.96.0.10\noptions ndots:5\n";
        let config = json!({"nameservers": ["1.2.3.4"], "options": [{"name": "ndots", "value": "2"}]});
        for (spec, expected) in [
            (json!({"dnsPolicy": "ClusterFirst"}), of_cluster),
            (json!({"dnsPolicy": "ClusterFirstWithHostNet", "hostNetwork": true}), of_cluster),
            (json!({"dnsPolicy": "ClusterFirst", "hostNetwork": true}), "nameserver 10.200.0.253\n"),
            (json!({"dnsPolicy": "None", "dnsConfig": config}), "nameserver 1.2.3.4\noptions ndots:2\n"),
        ] {
            assert_eq!(resolver(&pod(spec.clone())), expected, "{spec}");
        }
    }

    #[test]
    fn the_kernel_gets_the_full_name_only_if_it_is_asked_for_and_fits() {
        for (spec, expected) in [
            (json!({"subdomain": "db"}), Some("db-0")),
            (json!({"subdomain": "db", "setHostnameAsFQDN": true}), Some("db-0.db.ns.svc.cluster.local")),
            (json!({"subdomain": "d".repeat(50), "setHostnameAsFQDN": true}), None),
            (json!({"subdomain": "db", "hostnameOverride": "mail.example"}), Some("mail.example")),
        ] {
            assert_eq!(kernel_hostname(&pod(spec.clone())).ok().as_deref(), expected, "{spec}");
        }
    }

    #[test]
    fn the_hosts_file_follows_a_new_address() {
        let directory = tempfile::tempdir().unwrap();
        let pod = pod(json!({"subdomain": "db", "hostAliases": [{"ip": "10.1.1.1", "hostnames": ["a", "b"]}]}));
        for last in [1, 2] {
            mounts(directory.path(), &pod, "db-0", [10, 0, 0, last].into(), &json!({})).unwrap();
        }
        let end = "10.0.0.2\tdb-0.db.ns.svc.cluster.local\tdb-0\n\n# Entries added by HostAliases.\n10.1.1.1\ta\tb\n";
        assert!(fs::read_to_string(directory.path().join("hosts")).unwrap().ends_with(end));
    }
}
