//! Predicts the result of each cell of the matrix without a contract, from the deployment's NetworkPolicies and from
//! the connections that it needs. Does no I/O.

use super::needs::{Callee, IfDenied, Need};
use super::plan::{DestinationKind, Planned, ProbeIdentity};
use super::probes::MatrixProbePlan;
use super::restrictions::Opening;
use super::ruling::Ruling;
use super::service_ports::ServicePort;
use super::stores::Servers;
use gauntlet_checks::suspect_connections::Concern;
use gauntlet_model::connections::effect::ConnectionEnd;
use gauntlet_model::connections::policies::Policies;
use gauntlet_model::contract::network::{Expected, Protocol};
use serde_json::Value;

pub struct Prediction {
    pub expected: Expected,
    /// One for each probe of the cell. The pods of a workload may differ in their labels.
    pub rulings: Vec<Ruling>,
    /// What the policies' author probably intended. A cell that differs from it gets a warning.
    pub meant: Vec<(Concern, Expected)>,
}

pub struct Predictions<'a> {
    pub probe_plan: &'a MatrixProbePlan<'a>,
    /// The NetworkPolicies and Namespaces of the cluster.
    pub objects: &'a [Value],
    pub policies: &'a Policies,
    pub needs: &'a [Need],
    pub stores: &'a [Servers],
    pub service_ports: &'a [ServicePort],
}

impl Predictions<'_> {
    pub fn of(&self, cell: &Planned) -> Prediction {
        let rulings = self.rulings(cell, cell.port);
        let needs = self.needs.iter().filter(|need| self.need_matches_cell(need, cell));
        let need = needs.max_by_key(|need| need.if_denied).cloned().or_else(|| self.dns_over_tcp_need(cell));
        let need = self.target_port_need(cell, &rulings).or(need);
        let expected = expect(&rulings, need.as_ref());
        let is_in_doubt = !matches!(expected, Expected::Allowed(_)) && !rulings.iter().any(Ruling::passes);
        let call = need.filter(|need| is_in_doubt && need.if_denied > IfDenied::Nothing);
        let call = call.map(|need| (Concern::Call(need.from), Expected::Allowed(need.why)));
        let meant = call.into_iter().chain(self.restriction(cell, &rulings)).chain(self.store(cell, &rulings));
        Prediction { expected, meant: meant.collect(), rulings }
    }

    /// Whether a probe tests this needed connection. Also true if there is nothing to test, as between a pod and
    /// itself.
    pub fn is_probed(&self, need: &Need) -> bool {
        let plan = self.probe_plan;
        let mut cells = plan.plan.cells.iter().filter(|cell| self.need_matches_cell(need, cell));
        cells.any(|cell| !plan.probes(cell).is_empty() || plan.not_probed(cell).is_some())
    }

    fn parties(&self, cell: &Planned) -> (&ProbeIdentity, &DestinationKind) {
        let plan = self.probe_plan.plan;
        (&plan.sources[cell.source].who, &plan.destinations[cell.destination].what)
    }

    /// Evaluates the policies for each probe of the cell, as if the probe went to `port`.
    fn rulings(&self, cell: &Planned, port: u16) -> Vec<Ruling> {
        // Kubernetes does not say how policies treat nodes and rewritten addresses.
        let (_, to) = self.parties(cell);
        let is_defined = matches!(to, DestinationKind::Pods(_) | DestinationKind::Dns | DestinationKind::Outside(_));
        let rulings = self.probe_plan.probes(cell).into_iter().map(|(_, member, _, reached)| {
            let other = reached.and_then(|index| self.probe_plan.members.all.get(index));
            if !is_defined || member.is_opaque || other.is_some_and(|other| other.is_opaque) {
                return Ruling::Unclear;
            }
            Ruling::new(self.policies, &member.end(), &self.probe_plan.end(cell, reached), port, cell.protocol)
        });
        rulings.collect()
    }

    fn need_matches_cell(&self, need: &Need, cell: &Planned) -> bool {
        let (from, to) = self.parties(cell);
        let is_callee = match (&need.to, to) {
            (Callee::Workload(name), DestinationKind::Pods(ProbeIdentity::Pods(pods))) => {
                name == pods
                    && need.port.map_or(cell.port != self.probe_plan.plan.undocumented, |port| port == cell.port)
            }
            (Callee::Dns, DestinationKind::Dns) => cell.protocol == Protocol::Udp,
            (Callee::ApiServer, DestinationKind::ApiServer) => true,
            _ => false,
        };
        is_callee && from.workload() == Some(need.from.as_str())
    }

    /// Detects a policy that probably names a Service's port instead of its target port. If the policies deny the
    /// cell's port but would allow the Service port that maps to it, the cell is treated as a needed connection.
    fn target_port_need(&self, cell: &Planned, rulings: &[Ruling]) -> Option<Need> {
        let (from, DestinationKind::Pods(ProbeIdentity::Pods(to))) = self.parties(cell) else { return None };
        let is_denied = cell.protocol == Protocol::Tcp && rulings.iter().all(|ruling| ruling.denial().is_some());
        let is_admitted = |service_port: &&ServicePort| {
            let mut rulings = self.rulings(cell, service_port.port).into_iter();
            service_port.workload == *to
                && service_port.target_port == cell.port
                && rulings.all(|ruling| ruling.passes())
        };
        let why = self.service_ports.iter().filter(|_| is_denied).find(is_admitted)?.reason();
        let from = from.workload().unwrap_or_default().to_owned();
        Some(Need { from, to: Callee::Workload(to.clone()), port: Some(cell.port), why, if_denied: IfDenied::Failure })
    }

    /// If a workload needs DNS and the policies allow it over UDP, returns a need for DNS over TCP as well.
    fn dns_over_tcp_need(&self, cell: &Planned) -> Option<Need> {
        let udp = Planned { protocol: Protocol::Udp, ..cell.clone() };
        let need = self.needs.iter().find(|need| need.to == Callee::Dns && self.need_matches_cell(need, &udp))?;
        let why = "resolvers ask over TCP when an answer is too long for UDP".to_owned();
        let has_udp = self.rulings(&udp, udp.port).iter().all(Ruling::passes);
        has_udp.then(|| Need { why, if_denied: IfDenied::Warning, ..need.clone() })
    }

    /// Returns an expected denial if a policy seems intended to separate a workload from pods of other namespaces, but
    /// does not. A probe that gets through then causes a warning.
    fn restriction(&self, cell: &Planned, rulings: &[Ruling]) -> Option<(Concern, Expected)> {
        let (workload, end) = match self.parties(cell) {
            (ProbeIdentity::Foreign, DestinationKind::Pods(to)) => (to.workload()?, ConnectionEnd::Destination),
            (from, DestinationKind::Pods(ProbeIdentity::Foreign)) => (from.workload()?, ConnectionEnd::Source),
            _ => return None,
        };
        let probes = self.probe_plan.probes(cell);
        let ((_, member, _, reached), _) = probes.iter().zip(rulings).find(|(_, ruling)| ruling.denial().is_none())?;
        let from = &member.end();
        let to = &self.probe_plan.end(cell, *reached);
        let opening = Opening { from, to, end, port: cell.port, unused_port: self.probe_plan.plan.undocumented };
        Some((Concern::Restriction(workload.to_owned()), Expected::Denied(opening.void_restriction(self.objects)?)))
    }

    /// Returns an expected denial if the cell leads from a pod outside the deployment to a store's port. A probe that
    /// gets through then causes a warning.
    fn store(&self, cell: &Planned, rulings: &[Ruling]) -> Option<(Concern, Expected)> {
        use ProbeIdentity::{Foreign, LookAlike, Pods, Stranger};
        let (Stranger(_) | Foreign | LookAlike(_), DestinationKind::Pods(Pods(to))) = self.parties(cell) else {
            return None;
        };
        let servers = self.stores.iter().find(|store| store.workload == *to && store.ports.contains(&cell.port))?;
        let why = match rulings.iter().find(|ruling| ruling.passes()) {
            Some(Ruling::Allowed(policy_names)) => format!("{policy_names} lets a stranger reach this store"),
            Some(_) => "the deployment has NetworkPolicies, but none restricts the ingress of this store".to_owned(),
            None => "a stranger should not reach a store".to_owned(),
        };
        Some((Concern::Store(servers.store.clone()), Expected::Denied(why)))
    }
}

/// The expected result of a cell. An expected denial applies only to the probes that the policies deny.
fn expect(rulings: &[Ruling], need: Option<&Need>) -> Expected {
    let Some(first) = rulings.first() else { return Expected::Open("there is nothing to probe".to_owned()) };
    let all_pass = rulings.iter().all(Ruling::passes);
    let all_denied = rulings.iter().all(|ruling| ruling.denial().is_some());
    if let Some(need) = need.filter(|need| all_pass || (all_denied && need.if_denied == IfDenied::Failure)) {
        return Expected::Allowed(need.why.clone());
    }
    match (rulings.iter().find_map(Ruling::denial), first) {
        (Some(rules), _) => Expected::Denied(rules.to_owned()),
        _ if !all_pass => Expected::Open("it depends on the network of the cluster".to_owned()),
        (None, Ruling::Allowed(policy_names)) => Expected::Allowed(policy_names.clone()),
        (None, _) => Expected::Open("no policy selects either end".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn policies_are_the_prediction_unless_they_certainly_deny_a_certain_need() {
        let allowed = || Ruling::Allowed(String::new());
        let denied = || Ruling::Denied(String::new());
        let need = |if_denied| Need { from: String::new(), to: Callee::Dns, port: None, why: String::new(), if_denied };
        for (rulings, if_denied, expected) in [
            (vec![allowed()], None, "allowed"),
            (vec![denied()], None, "denied"),
            (vec![Ruling::Unrestricted], None, "left open"),
            (vec![Ruling::Unrestricted], Some(IfDenied::Nothing), "allowed"),
            (vec![denied()], Some(IfDenied::Warning), "denied"),
            (vec![denied()], Some(IfDenied::Failure), "allowed"),
            (vec![allowed(), denied()], Some(IfDenied::Failure), "denied"),
            (vec![Ruling::Unclear], Some(IfDenied::Failure), "left open"),
            (vec![], Some(IfDenied::Failure), "left open"),
        ] {
            assert_eq!(expect(&rulings, if_denied.map(need).as_ref()).word(), expected, "{rulings:?} {if_denied:?}");
        }
    }
}
