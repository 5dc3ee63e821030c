//! Adds what the replacements of hosts outside of the cluster need.

use super::Model;
use gauntlet_core::findings;
use gauntlet_core::manifests::{Manifests, replacement};

findings! {
    HostsReplaced { service: String, hosts: Vec<String> } = "hosts-replaced"
        => format!("not tested, since Service {service} answers instead: {}", hosts.join(", "));
    BlocksNotTested = "blocks-not-tested"
        => "not tested: whether the ipBlocks of NetworkPolicies include the addresses of the replaced hosts";
}

pub(super) fn add(model: &mut Model, known: &Manifests<'_>) {
    for found in replacement::services(known) {
        let service = format!("{}/{}", found.namespace(), found.name());
        model.remarks.push(HostsReplaced { service, hosts: replacement::hosts(&found.object) }.into());
    }
    let policies = replacement::policies(known);
    model.remarks.extend((!policies.is_empty()).then(|| BlocksNotTested.into()));
    model.objects.extend(policies);
}
