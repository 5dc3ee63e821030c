//! Builds the *demands*: the limits on outages, failures and latency that each client's requests must meet. They come
//! from the contract, or else from the defaults for the kind of fault.

use super::data::promise_to_recover;
use super::servers;
use crate::clients::checks::SHORTEST_LIMIT;
use crate::clients::client::SERVICES;
use crate::clients::period::{BETWEEN_FAULTS, Period, StatedLimits};
use crate::clients::{Client, Fleet, allowance};
use gauntlet_checks::answers::REQUESTS_PER_SECOND;
use gauntlet_checks::judge::{Demand, Limit, Tolerable, UNAVAILABILITY};
use gauntlet_checks::kinds::ALWAYS_A_POD;
use gauntlet_checks::serving::AlwaysAPod;
use gauntlet_engine::InspectionContext;
use gauntlet_findings::built_in_check;
use gauntlet_findings::duration::micros;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::OperationGroup;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::Situation;
use gauntlet_recording::Subject;
use gauntlet_recording::interval::{FaultInterval, Impact};
use gauntlet_stores::driver::has_data;
use std::collections::BTreeSet;
use std::time::Duration;

/// The unavailability limit while some pods do not respond at all. Until a lost node or a paused pod is detected,
/// connections still go to it, and some clients need several attempts.
const LIMIT_WITH_SILENT_PODS: Duration = Duration::from_secs(10);

/// How long DNS keeps returning a deleted pod of a headless Service. This is the TTL of CoreDNS in most clusters.
const DNS_TTL: Duration = Duration::from_secs(30);

/// How long a program may take to move a role, such as the leader's, to another pod. This applies to programs for which
/// Gauntlet has no store driver.
const ROLE_MOVES_WITHIN: Duration = Duration::from_secs(30);

/// The situation that results get if the scenario injected a fault without first calling `Fleet::enter` to name one.
const UNNAMED_FAULT: Situation = Situation::unplanned("fault", "during the fault", "after the fault");

/// A period in which faults were active while the clients ran.
pub(super) struct Part<'a> {
    /// `None` if the scenario has not named this period.
    pub period: Option<&'a Period>,
    pub window: TimeWindow,
    pub faults: Vec<&'a FaultInterval>,
}

impl Part<'_> {
    /// The limits to check: one demand for each client that writes data, and one for each endpoint.
    pub fn demands(&self, fleet: &Fleet<'_>) -> Vec<Demand> {
        let ctx = fleet.ctx;
        let stores = fleet.clients().into_iter().filter(|client| client.store().is_some_and(has_data));
        let stores: Vec<String> = stores.map(|client| client.name().to_owned()).collect();
        let mut demands = Vec::new();
        for &client in &fleet.clients() {
            match client {
                Client::Services => {
                    demands.extend(fleet.endpoints().iter().map(|endpoint| self.for_endpoint(ctx, endpoint)))
                }
                // This store keeps no data (for example, NATS without JetStream). It may drop messages during a fault,
                // so it gets no demand.
                Client::Store(store) if !has_data(store) => {}
                Client::Store(_) | Client::Pinned(..) | Client::Proxied(..) => {
                    demands.push(Demand { pods: ctx.pod_addresses(), ..self.for_store(ctx, client) })
                }
                Client::Jobs(_) | Client::Records(_) | Client::Own(_) => {
                    let demand = self.for_application(ctx, client);
                    demands.push(Demand { pods: ctx.pod_addresses(), depends_on: stores.clone(), ..demand });
                }
            }
        }
        if self.situation() == BETWEEN_FAULTS {
            demands.retain(|demand| self.stated(demand.check.subject_name()).is_some());
        }
        let store_workloads = servers::of_stores(ctx.overlay_contract());
        let hits_only_stores =
            self.faults.iter().flat_map(|fault| &fault.targets).all(|target| store_workloads.contains(&target.key()));
        for demand in &mut demands {
            self.apply_stated_limits(ctx, demand);
            demand.follows_stores = hits_only_stores && demand.servers.is_disjoint(&store_workloads);
        }
        demands
    }

    fn situation(&self) -> Situation {
        self.period.map_or(UNNAMED_FAULT, |period| period.situation.clone())
    }

    fn impacts(&self) -> BTreeSet<Impact> {
        self.faults.iter().flat_map(|fault| &fault.targets).map(|target| target.impact).collect()
    }

    /// Whether pods are only shut down gracefully in this period, so that no request needs to fail.
    fn is_planned(&self) -> bool {
        self.situation().is_planned() || self.impacts() == [Impact::Stopped].into()
    }

    /// A demand for the named client that has only the default unavailability limit.
    fn default_demand(&self, ctx: &InspectionContext, name: &str, promise: &str, tolerable: Tolerable) -> Demand {
        let has_silent_pods = self.impacts().into_iter().any(|impact| impact.is_of_node() || impact == Impact::Paused);
        let limit = if has_silent_pods { LIMIT_WITH_SILENT_PODS } else { SHORTEST_LIMIT };
        Demand {
            check: ctx.check(UNAVAILABILITY, promise).when(self.situation()).about(Subject::client(name)),
            client: name.to_owned(),
            proxy: None,
            group: None,
            window: self.window,
            servers: BTreeSet::new(),
            needs_spread: false,
            unavailable_us: Limit { at_most: micros(limit), tolerable },
            failed_percent: None,
            follows_stores: false,
            p99_us: None,
            pods: vec![],
            depends_on: vec![],
            requests_per_second: None,
        }
    }

    fn for_store(&self, ctx: &InspectionContext, client: Client<'_>) -> Demand {
        let (tolerable, proxy) = match client {
            Client::Pinned(..) => (Tolerable::LossOfMember, None),
            // A proxy has to follow a failover like any application that calls the store.
            Client::Proxied(_, proxy) => (Tolerable::Downtime, Some(proxy.service.clone())),
            _ => (Tolerable::Failover, None),
        };
        let default_demand =
            self.default_demand(ctx, client.name(), &promise_to_recover(ctx.overlay_contract(), client), tolerable);
        Demand { servers: servers::behind_client(ctx, client), proxy, ..default_demand }
    }

    /// Builds the demand for a client that uses the application's API. The client gets the limits of the Service that
    /// it calls, even if that Service has only one replica.
    fn for_application(&self, ctx: &InspectionContext, client: Client<'_>) -> Demand {
        // A user's own client may connect directly to a store, so an outage during a failover is tolerated for it.
        let tolerable = if matches!(client, Client::Own(_)) { Tolerable::Failover } else { Tolerable::Downtime };
        let situation = self.situation();
        let endpoint = servers::hosts(client).first().and_then(|host| servers::endpoint_of(ctx, host));
        let promise =
            endpoint.map_or(built_in_check::SERVES.id, |endpoint| allowance::promise(ctx, endpoint, &situation));
        let mut demand = self.default_demand(ctx, client.name(), promise, tolerable);
        demand.servers = servers::behind_client(ctx, client);
        let stated = endpoint.and_then(|endpoint| self.stated(&endpoint.name));
        let promised =
            endpoint.and_then(|endpoint| allowance::promised_errors(ctx, endpoint, &situation, self.is_planned()));
        let has_default = self.has_default_error_limit(client.name()) && stated.is_none();
        let share = stated.and_then(|objective| objective.errors_at_most).or(promised);
        let share = share.or_else(|| has_default.then(|| allowance::default_errors(ctx, endpoint)));
        demand.failed_percent = share.map(|share| Limit { at_most: share.0, tolerable });
        let promised =
            endpoint.and_then(|endpoint| Some(ctx.overlay_contract().serving(endpoint)?.unavailable_at_most?.0));
        if let Some(limit) = stated.and_then(|objective| objective.unavailable_at_most).or(promised) {
            demand.unavailable_us.at_most = micros(limit);
        }
        demand
    }

    fn for_endpoint(&self, ctx: &InspectionContext, endpoint: &Endpoint) -> Demand {
        let is_replicated = endpoint.replicas > 1;
        let tolerable = match is_replicated {
            false => Tolerable::LossOfMember,
            // A store's Service may have no ready pod during a failover, because members are not ready while the store
            // has no primary or no quorum.
            true if self.impacts().into_iter().any(Impact::is_absence) && servers::is_of_store(ctx, endpoint) => {
                Tolerable::Failover
            }
            true => Tolerable::Downtime,
        };
        let mut demand = Demand {
            client: SERVICES.to_owned(),
            group: Some(OperationGroup::Service(endpoint.name.clone())),
            servers: servers::behind_endpoint(ctx, endpoint),
            needs_spread: true,
            ..self.default_demand(ctx, &endpoint.name, allowance::promise(ctx, endpoint, &self.situation()), tolerable)
        };
        if endpoint.is_headless {
            demand.unavailable_us.at_most += micros(DNS_TTL);
        }
        if !endpoint.role.is_empty() {
            demand.unavailable_us.at_most += micros(ROLE_MOVES_WITHIN);
        }
        // Late requests usually mean that the machine is too busy to measure. But a fault that impairs the server, for
        // example by delaying its traffic, makes requests late too, so that conclusion is not drawn during such a
        // fault.
        if !self.impacts().contains(&Impact::Impaired) {
            demand.requests_per_second = Some(endpoint.requests_per_second.unwrap_or(REQUESTS_PER_SECOND));
        }
        let objective = ctx.overlay_contract().serving(endpoint);
        let stated = |time: Duration| Limit { at_most: micros(time), tolerable: Tolerable::Impairment };
        match objective.and_then(|objective| objective.unavailable_at_most) {
            Some(limit) => demand.unavailable_us = stated(limit.0),
            None if is_replicated && self.situation().is_planned() => {
                let gap = ctx.longest_without_pods(endpoint, self.window);
                ctx.check_input(AlwaysAPod { check: demand.check.named(ALWAYS_A_POD), gap });
            }
            None => {}
        }
        let p99 = objective.and_then(|serving| serving.planned.p99).filter(|_| self.is_planned());
        demand.p99_us = p99.map(|limit| stated(limit.0));
        demand.failed_percent = self.failed_requests_limit(ctx, endpoint);
        demand
    }

    fn failed_requests_limit(&self, ctx: &InspectionContext, endpoint: &Endpoint) -> Option<Limit<f64>> {
        if let Some(share) = allowance::promised_errors(ctx, endpoint, &self.situation(), self.is_planned()) {
            return Some(Limit { at_most: share.0, tolerable: Tolerable::Impairment });
        }
        // If the contract gives a URL, requests may fail because a dependency of the server is down, and that is
        // tolerated (`Downtime`). Otherwise requests go to the probe's path, and any response counts as a success, even
        // an error. A failed request then means that the server itself did not respond, which a dependency's outage
        // does not explain.
        let has_contract_url =
            ctx.overlay_contract().serving(endpoint).is_some_and(|objective| objective.url.is_some());
        let tolerable = if has_contract_url { Tolerable::Downtime } else { Tolerable::Impairment };
        let is_limited = self.has_default_error_limit(&endpoint.name) && endpoint.replicas > 1 && !endpoint.is_headless;
        is_limited.then(|| Limit { at_most: allowance::default_errors(ctx, Some(endpoint)).0, tolerable })
    }

    /// The limits that this period states for `subject`, if any.
    fn stated(&self, subject: &str) -> Option<&StatedLimits> {
        self.period?.limits.iter().find(|limits| limits.subject == subject)
    }

    /// Whether the default limit on the share of failed requests applies. It applies to planned disruptions, unless the
    /// period states limits for the subject.
    fn has_default_error_limit(&self, subject: &str) -> bool {
        self.is_planned() && self.stated(subject).is_none()
    }

    fn apply_stated_limits(&self, ctx: &InspectionContext, demand: &mut Demand) {
        let Some(stated) = self.stated(demand.check.subject_name()) else { return };
        let tolerable = Tolerable::Nothing;
        demand.check.promise = ctx.overlay_contract().contract.promise_of(&stated.promise).to_owned();
        if let Some(share) = stated.errors_at_most {
            demand.failed_percent = Some(Limit { at_most: share.0, tolerable });
        }
        if let Some(limit) = stated.unavailable_at_most {
            demand.unavailable_us = Limit { at_most: micros(limit), tolerable };
        }
    }
}
