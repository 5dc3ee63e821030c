//! Finds names that Kubernetes would reject: empty names, and invalid DNS labels or subdomains.

use super::Findings;
use crate::dns;
use crate::yaml::Located;

pub(super) fn check(findings: &mut Findings<'_>) {
    not_empty(findings);
    valid_dns_names(findings);
}

fn not_empty(findings: &mut Findings<'_>) {
    let c = findings.contract;
    let p = &c.prerequisites;
    let names = (std::iter::once(&c.name))
        .chain(c.promises.iter().map(|x| &x.id))
        .chain(&p.namespaces)
        .chain(p.authorities.iter().map(|x| &x.name))
        .chain(p.certificates.iter().map(|x| &x.secret))
        .chain(p.secrets.iter().map(|x| &x.name))
        .chain(p.claims.iter().map(|x| &x.name))
        .chain(c.images.iter().map(|x| &x.name))
        .chain(c.security.iter().map(|x| &x.name))
        .chain(c.access.iter().map(|x| &x.account))
        .chain(c.access.iter().flat_map(|x| &x.may).flat_map(|x| x.verbs.iter().chain(&x.resources)))
        .chain(c.tokens.iter().map(|x| &x.name))
        .chain(c.volumes.iter().flat_map(|x| &x.claims))
        .chain(c.workloads.iter().map(|x| &x.name))
        .chain(c.stores.iter().map(|x| &x.name))
        .chain(c.budgets.iter().map(|x| &x.name))
        .chain(c.network.iter().flat_map(|x| &x.peers).map(|x| &x.name))
        .chain(c.backups.iter().map(|x| &x.name))
        .chain(c.quotas.iter().map(|x| &x.name))
        .chain(c.ingresses.iter().map(|x| &x.name))
        .chain(c.troubleshooting.iter().map(|x| &x.symptom))
        .chain(c.pipelines.iter().map(|x| &x.name));
    for name in names.filter(|name| name.value.is_empty()) {
        findings.add(name, "a name is empty");
    }
}

/// Gauntlet's pods are named after peers and workloads, so one invalid name would break a whole scenario.
fn valid_dns_names(findings: &mut Findings<'_>) {
    let c = findings.contract;
    let labels = (c.prerequisites.namespaces.iter().map(|name| ("namespace", name)))
        .chain(c.network.iter().flat_map(|x| &x.peers).map(|peer| ("peer", &peer.name)));
    for (what, name) in labels.filter(|(_, name)| !dns::is_label(&name.value)) {
        refuse(findings, what, name, "lower-case letters, digits and inner dashes, at most 63 characters");
    }
    for name in c.workloads.iter().map(|workload| &workload.name).filter(|name| !dns::is_subdomain(&name.value)) {
        refuse(findings, "workload", name, "lower-case letters, digits, inner dashes and dots");
    }
}

fn refuse(findings: &mut Findings<'_>, what: &str, name: &Located<String>, spelling: &str) {
    if !name.value.is_empty() {
        let message = format!("{:?} is not a valid {what} name in Kubernetes", name.value);
        findings.add_hinted(name, message, format!("use {spelling}"));
    }
}
