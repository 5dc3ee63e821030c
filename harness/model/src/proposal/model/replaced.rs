//! Adds NetworkPolicies and remarks for replacements. A replacement is a Service in the cluster that answers in place
//! of an external host.

use super::Model;
use gauntlet_findings::findings;
use gauntlet_manifests::{Manifests, replacement};

findings! {
    HostsReplaced { service: String, hosts: Vec<String> } = "hosts-replaced"
        => format!("not tested, since Service {service} answers instead: {}", hosts.join(", "));
    BlocksNotTested = "blocks-not-tested"
        => "not tested: whether the ipBlocks of NetworkPolicies include the addresses of the replaced hosts";
}

/// Adds the NetworkPolicies for Services that answer in place of external hosts, and remarks on what is then not
/// tested.
pub(super) fn add(model: &mut Model, manifests: &Manifests<'_>) {
    for replacement_service in manifests.replacements() {
        let service = format!("{}/{}", replacement_service.namespace(), replacement_service.name());
        model.remarks.push(HostsReplaced { service, hosts: replacement::hosts(&replacement_service.object) }.into());
    }
    let policies = replacement::policies(manifests);
    model.remarks.extend((!policies.is_empty()).then(|| BlocksNotTested.into()));
    model.objects.extend(policies);
}
