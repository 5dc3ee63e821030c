//! Finds names that Kubernetes would reject: empty names, and invalid DNS labels or subdomains.

use super::Validation;
use crate::dns;
use crate::yaml::Located;

pub(super) fn check(validation: &mut Validation<'_>) {
    not_empty(validation);
    valid_dns_names(validation);
    names_of_clients(validation);
}

/// Validates the names from which the names of client pods and history files are derived.
fn names_of_clients(validation: &mut Validation<'_>) {
    let c = validation.contract;
    let others = c.stores.iter().map(|x| x.name.as_str()).chain(c.pipelines.iter().map(|x| x.name.as_str()));
    let taken: Vec<&str> = others.chain(["services"]).collect();
    for name in c.records.iter().map(|x| &x.name).filter(|name| taken.contains(&name.as_str())) {
        validation.add(name, format!("another client is called `{}`: choose another name", name.value));
    }
}

fn not_empty(validation: &mut Validation<'_>) {
    let c = validation.contract;
    let p = &c.prerequisites;
    let names = (std::iter::once(&c.name))
        .chain(c.promises.iter().map(|x| &x.id))
        .chain(&p.namespaces)
        .chain(p.authorities.iter().map(|x| &x.name))
        .chain(p.certificates.iter().map(|x| &x.secret))
        .chain(p.secrets.iter().map(|x| &x.name))
        .chain(p.pvcs.iter().map(|x| &x.name))
        .chain(c.images.iter().map(|x| &x.name))
        .chain(c.security.iter().map(|x| &x.name))
        .chain(c.tokens.iter().map(|x| &x.name))
        .chain(c.workloads.iter().map(|x| &x.name))
        .chain(c.stores.iter().map(|x| &x.name))
        .chain(c.network.iter().flat_map(|x| &x.peers).map(|x| &x.name))
        .chain(c.ingresses.iter().map(|x| &x.name))
        .chain(c.records.iter().map(|x| &x.name))
        .chain(c.pipelines.iter().map(|x| &x.name));
    names.for_each(|name| validation.not_empty(name));
}

/// Gauntlet's pods are named after peers and workloads, so one invalid name would break a whole scenario.
fn valid_dns_names(validation: &mut Validation<'_>) {
    let c = validation.contract;
    let labels = (c.prerequisites.namespaces.iter().map(|name| ("namespace", name)))
        .chain(c.network.iter().flat_map(|x| &x.peers).map(|peer| ("peer", &peer.name)))
        .chain(c.records.iter().map(|x| ("pod", &x.name)));
    for (what, name) in labels.filter(|(_, name)| !dns::is_label(&name.value)) {
        refuse(validation, what, name, "lower-case letters, digits and inner dashes, at most 63 characters");
    }
    for name in c.workloads.iter().map(|workload| &workload.name).filter(|name| !dns::is_subdomain(&name.value)) {
        refuse(validation, "workload", name, "lower-case letters, digits, inner dashes and dots");
    }
}

fn refuse(validation: &mut Validation<'_>, what: &str, name: &Located<String>, spelling: &str) {
    if !name.value.is_empty() {
        let message = format!("{:?} is not a valid {what} name in Kubernetes", name.value);
        validation.add_hinted(name, message, format!("use {spelling}"));
    }
}
