//! Finds names that Kubernetes would reject: empty names, and invalid DNS labels or subdomains.

use super::Validation;
use gauntlet_manifests::dns;

pub(super) fn check(validation: &mut Validation<'_>) {
    not_empty(validation);
    valid_dns_names(validation);
    names_of_clients(validation);
}

/// Validates the names from which the names of client pods and history files are derived.
fn names_of_clients(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let others =
        contract.stores.iter().map(|x| x.name.as_str()).chain(contract.pipelines.iter().map(|x| x.name.as_str()));
    let taken: Vec<&str> = others.chain(["services"]).collect();
    for name in contract.records.iter().map(|x| &x.name).filter(|name| taken.contains(&name.as_str())) {
        validation.add(name, format!("another client is called `{}`: choose another name", name.value));
    }
}

fn not_empty(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let prerequisites = &contract.prerequisites;
    let names = (std::iter::once(&contract.name))
        .chain(contract.promises.iter().map(|x| &x.id))
        .chain(&prerequisites.namespaces)
        .chain(prerequisites.authorities.iter().map(|x| &x.name))
        .chain(prerequisites.certificates.iter().map(|x| &x.secret))
        .chain(prerequisites.secrets.iter().map(|x| &x.name))
        .chain(prerequisites.pvcs.iter().map(|x| &x.name))
        .chain(contract.images.iter().map(|x| &x.name))
        .chain(contract.security.iter().map(|x| &x.name))
        .chain(contract.tokens.iter().map(|x| &x.name))
        .chain(contract.workloads.iter().map(|x| &x.name))
        .chain(contract.stores.iter().map(|x| &x.name))
        .chain(contract.network.iter().flat_map(|x| &x.peers).map(|x| &x.name))
        .chain(contract.ingresses.iter().map(|x| &x.name))
        .chain(contract.records.iter().map(|x| &x.name))
        .chain(contract.pipelines.iter().map(|x| &x.name));
    names.for_each(|name| validation.not_empty(name));
}

/// Gauntlet's pods are named after peers and workloads, so one invalid name would break a whole scenario.
fn valid_dns_names(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let labels = (contract.prerequisites.namespaces.iter().map(|name| ("namespace", name)))
        .chain(contract.network.iter().flat_map(|x| &x.peers).map(|peer| ("peer", &peer.name)))
        .chain(contract.records.iter().map(|x| ("pod", &x.name)));
    let workloads = contract.workloads.iter().map(|workload| ("workload", &workload.name));
    for (what, name) in labels.chain(workloads).filter(|(_, name)| !name.is_empty()) {
        let (is_valid, hint) = match what {
            "workload" => (dns::is_subdomain(name), "use lower-case letters, digits, inner dashes and dots"),
            _ => (dns::is_label(name), "use lower-case letters, digits and inner dashes, at most 63 characters"),
        };
        if !is_valid {
            validation.add_hinted(name, format!("{:?} is not a valid {what} name in Kubernetes", name.value), hint);
        }
    }
}
