//! Starts, monitors and stops a *fleet*, which is a set of clients that generate load together. Each client runs in a
//! pod. A fleet only opens and closes a *session* in each client, so the pods remain for later fleets.

use super::client::{Client, Load, SERVICES, Session};
use super::period::{Period, StatedLimits};
use super::tool::ToolPod;
use super::{admission, environment, own, pods, record_hosts};
use futures::future::try_join_all;
use gauntlet_checks::{CheckInput, Checked};
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::exec::{self, ContainerRef, Output, Unanswered};
use gauntlet_cluster::forward::{self, Port};
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::{NotYet, TimedOut};
use gauntlet_cluster::tokens::Signer;
use gauntlet_engine::InspectionContext;
use gauntlet_engine::histories::{self, ClientHistories};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, Finding, built_in_check};
use gauntlet_histories::history::{History, OperationGroup};
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::Situation;
use gauntlet_model::contract::tokens::AUTHORIZATION;
use gauntlet_recording::status::Status;
use gauntlet_recording::{CheckResult, Subject, check_kinds};
use k8s_openapi::api::core::v1::Service;
use kube::api::Api;
use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;
use std::time::Duration;

check_kinds! {
    CLIENT_WORKS = "client-works", "the client {subject} responds to every request";
}

/// Timeout of a control command, such as `start`, which waits for the system.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(200);

/// Timeout of `verify`, which drains consumers and reads everything back. After a partition of NATS, that takes over
/// three minutes on a busy machine.
const VERIFY_TIMEOUT: Duration = Duration::from_secs(400);

/// How many responses a Service must send to count as available. Keep this low: waiting for more responses adds
/// successes to the history, which dilutes the share of failed requests.
pub const SERVED: u64 = 50;

/// How long to wait for those responses. This is enough for programs that start to listen 15 s after their pods are
/// ready, even at five requests a second.
pub const SERVED_WITHIN: Duration = Duration::from_secs(30);

const STATUS_TIMEOUT: Duration = Duration::from_secs(10);

/// A set of running clients.
pub struct Fleet<'a> {
    pub(super) ctx: &'a InspectionContext,
    started: Vec<Client<'a>>,
    /// The pod of each client, by client name.
    pods: BTreeMap<&'a str, ToolPod<'a>>,
    session: Session,
    /// The fleet's name within its scenario, such as `control`.
    pub(super) part: String,
    /// When the load began and ended, in microseconds since 1970.
    pub(super) started_us: u64,
    pub(super) stopped_us: OnceLock<u64>,
    /// The status that each replicated store reported before the first fault, by store name.
    pub(super) surveys: BTreeMap<&'a str, Survey>,
    /// The operation groups, each with its client's name, in which an operation failed even before the first fault.
    pub(super) unreliable: BTreeSet<(&'a str, OperationGroup)>,
    state: Mutex<State>,
}

/// The fleet's mutable state, shared by the steps and the checks of an experiment.
#[derive(Default)]
pub(super) struct State {
    pub periods: Vec<Period>,
    /// Set by `has_recovered`, and cleared when a new period begins. Holds the time at which the wait for recovery
    /// began, and the names of the clients that have recovered.
    pub recovered: Option<(tokio::time::Instant, Vec<String>)>,
    /// The names of the clients that [`Fleet::dismiss`] has removed.
    dismissed: BTreeSet<String>,
}

/// The status that a replicated store reports about itself.
pub(super) struct Survey {
    /// The number of the store's pods.
    pub members: usize,
    /// `None` if the store's members cannot be queried.
    pub status: Option<Status>,
}

/// The recorded histories of a fleet's clients.
pub struct Histories {
    /// The name of the NATS stream that the fleet publishes to.
    pub stream: String,
    /// Whether any of the judge's checks failed on these histories.
    pub is_failed: bool,
    pub by_client: ClientHistories,
}

impl Histories {
    /// The history of the client of that store or pipeline.
    pub fn get(&self, name: &str) -> Option<&History> {
        self.by_client.get(name).map(|(_, history)| history)
    }

    /// Runs a checker on the histories and records the results.
    pub fn check(&self, ctx: &InspectionContext, input: impl CheckInput) -> Checked {
        ctx.check_histories(&self.by_client, input)
    }

    /// Runs a checker on the histories, and leaves it to the caller to record the results.
    pub fn judge(&self, ctx: &InspectionContext, input: &impl CheckInput) -> Vec<CheckResult> {
        ctx.judge(&self.by_client, input).results
    }
}

impl<'a> Fleet<'a> {
    /// Creates a fleet with one client that sends requests to the `endpoints`. If there are no endpoints, the fleet is
    /// empty. `part` names the fleet. Fleets on the same cluster need different names, so that none reads another's
    /// data.
    ///
    /// # Errors
    /// The client did not start.
    pub async fn requesting(
        ctx: &'a InspectionContext,
        part: &str,
        load: Load,
        endpoints: Vec<Endpoint>,
    ) -> Result<Self, Error> {
        let clients = Vec::from_iter((!endpoints.is_empty()).then_some(Client::Services));
        let session = Session {
            settled_within: ctx.overlay_contract().contract.objectives.jobs.as_ref().map(|jobs| jobs.settled_within),
            addresses: addresses(ctx, &endpoints).await?,
            endpoints,
            tokens: valid_tokens(ctx).await?,
            ..Session::new(&format!("{}-{part}", ctx.slug), load, ctx.seed)
        };
        let mut fleet = Self {
            ctx,
            pods: BTreeMap::new(),
            started: vec![],
            session,
            part: part.to_owned(),
            started_us: now_us(),
            stopped_us: OnceLock::new(),
            surveys: BTreeMap::new(),
            unreliable: BTreeSet::new(),
            state: Mutex::default(),
        };
        fleet.add(clients).await.map(|()| fleet)
    }

    /// Starts the given writing clients, but no client for Services. Experiments use [`start_all`](super::start_all)
    /// instead.
    pub async fn writing(
        ctx: &'a InspectionContext,
        part: &str,
        load: Load,
        clients: Vec<Client<'a>>,
    ) -> Result<Self, Error> {
        let mut fleet = Self::requesting(ctx, part, load, vec![]).await?;
        fleet.add(clients).await.map(|()| fleet)
    }

    /// Starts each of these clients that is not running yet, and waits until it has reached its target.
    ///
    /// # Errors
    /// A client did not start or could not reach its target.
    pub(super) async fn add(&mut self, mut clients: Vec<Client<'a>>) -> Result<(), Error> {
        clients.retain(|client| !self.pods.contains_key(client.name()));
        if clients.is_empty() {
            return Ok(());
        }
        let ctx = self.ctx;
        let mut targets = Vec::new();
        for client in &clients {
            match client {
                Client::Services => targets.extend_from_slice(self.endpoints()),
                Client::Records(records) => {
                    let hosts = record_hosts::hosts(ctx, records).await?;
                    let addresses = hosts.iter().filter_map(|host| Some((host.name.clone(), host.address.clone()?)));
                    self.session.addresses.extend(addresses);
                    targets.extend(hosts);
                }
                Client::Own(client) => targets.extend(own::targets(ctx, client)),
                Client::Store(_) | Client::Pinned(..) | Client::Proxied(..) | Client::Jobs(_) => {}
            }
        }
        admission::admit(ctx, &clients, targets).await?;
        let starts: Vec<_> = clients.iter().map(|client| ToolPod::find_or_start(ctx, client)).collect();
        self.pods.extend(clients.iter().map(Client::name).zip(try_join_all(starts).await?));
        self.started_us = now_us();
        try_join_all(clients.iter().map(async |client| self.run_command(client, "start").await)).await?;
        self.started.extend(clients);
        Ok(())
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// The clients that were started and have not been dismissed.
    pub(super) fn clients(&self) -> Vec<Client<'a>> {
        let state = self.state();
        self.started.iter().filter(|client| !state.dismissed.contains(client.name())).copied().collect()
    }

    pub(super) fn client(&self, name: &str) -> Option<Client<'a>> {
        self.clients().into_iter().find(|client| client.name() == name)
    }

    /// The endpoints to which the fleet sends requests.
    pub fn endpoints(&self) -> &[Endpoint] {
        &self.session.endpoints
    }

    fn client_container(&self, name: &str) -> Result<ContainerRef<'_>, Unanswered> {
        self.pods.get(name).map(ToolPod::place).ok_or_else(|| Unanswered::NotRun(format!("{name} has no client")))
    }

    /// Sends a control command to a client. Read-only commands are retried if the exec stream breaks.
    async fn send_command(&self, client: &Client<'_>, subcommand: &str) -> Result<Output, Error> {
        let container = self.client_container(client.name()).map_err(|why| Error::harness(why.to_string()))?;
        let timeout = if subcommand == "verify" { VERIFY_TIMEOUT } else { COMMAND_TIMEOUT };
        let seconds = timeout.as_secs().to_string();
        let options = ["--session", &self.session.fleet, "--timeout", &seconds];
        let command = |subcommand| [pods::agent(client), &["control", subcommand], &options].concat();
        // Longer than the agent's own timeout, whose error is more specific.
        let within = timeout + Duration::from_secs(10);
        let access = self.ctx.access();
        match subcommand {
            "start" => {
                let settings = environment::settings(self.ctx.overlay_contract(), client, &self.session).to_string();
                exec::exec_with_line(access, container, &command("open"), &settings, within).await
            }
            "status" | "history" | "peers" => {
                exec::exec_read_only(access, container, &command(subcommand), within).await
            }
            _ => exec::exec(access, container, &command(subcommand), within).await,
        }
    }

    /// As [`Fleet::send_command`], for a command that has to succeed. Returns its output.
    async fn run_command(&self, client: &Client<'_>, subcommand: &str) -> Result<String, Error> {
        let result = command_result(self.send_command(client, subcommand).await?);
        let verb = if subcommand == "history" { "send its history" } else { subcommand };
        result.map_err(|message| Error::harness(format!("the client of {} could not {verb}: {message}", client.name())))
    }

    /// Begins a new period with this situation, such as a node drain. Results for the period are labelled with the
    /// situation, and `limits` replace the default limits.
    pub fn enter(&self, situation: Situation, limits: Vec<StatedLimits>) {
        let mut state = self.state();
        if state.periods.last().is_none_or(|last| last.situation != situation || last.limits != limits) {
            state.periods.push(Period { from_us: now_us(), situation, limits });
        }
        state.recovered = None;
    }

    /// The situation of the current period.
    pub(super) fn situation(&self) -> Option<Situation> {
        self.state().periods.last().map(|period| period.situation.clone())
    }

    /// Removes a client that can no longer do its work, so that its history is not checked. Records the result `why` in
    /// place of those checks.
    pub async fn dismiss(&self, name: &str, why: CheckResult) -> Result<(), Error> {
        if let Some(client) = self.client(name) {
            self.run_command(&client, "close").await?;
        }
        self.state().dismissed.insert(name.to_owned());
        self.ctx.record(why);
        Ok(())
    }

    /// Stops the load. The clients' sessions stay open until [`Fleet::finish`].
    pub async fn stop(&self) -> Result<(), Error> {
        self.stopped_us.get_or_init(now_us);
        self.send_to_all("stop").await
    }

    /// The histories so far, by client name. They are not saved.
    pub async fn peek(&self) -> Result<BTreeMap<&'a str, History>, Error> {
        let mut histories = BTreeMap::new();
        for client in &self.clients() {
            let history = History::parse(&self.run_command(client, "history").await?);
            histories.insert(
                client.name(),
                history.with_context(|| format!("the history of {} is damaged", client.name()))?,
            );
        }
        Ok(histories)
    }

    /// The name of the stream that the fleet publishes to.
    pub fn stream(&self) -> String {
        self.session.stream()
    }

    /// The name, pod and namespace of each client.
    pub fn pods(&self) -> Vec<(&'a str, String, String)> {
        let containers = self.pods.iter().map(|(name, pod)| (*name, pod.place()));
        containers.map(|(name, container)| (name, container.pod.to_owned(), container.namespace.to_owned())).collect()
    }

    /// Asks the client of that store or pipeline for its `status` or `peers`. These queries are polled, so they use a
    /// forwarded port, which needs far less CPU time than an exec. Exec is the fallback where ports cannot be
    /// forwarded.
    ///
    /// # Errors
    /// The client does not respond, or the command fails.
    pub async fn query_client(&self, name: &str, subcommand: &str) -> Result<String, Unanswered> {
        let client = &self.client(name).ok_or_else(|| Unanswered::NotRun(format!("{name} has no client")))?;
        let ContainerRef { namespace, pod, .. } = self.client_container(name)?;
        let port = Port { namespace, pod, number: pods::CONTROL_PORT };
        let path = format!("/{subcommand}?session={}", self.session.fleet);
        match forward::get(self.ctx.access(), port, &path, STATUS_TIMEOUT).await {
            Ok(response) if response.status == 200 => Ok(response.body),
            Ok(response) => Err(error_in_response(&response.body)),
            Err(_) => command_result(self.send_command(client, subcommand).await?),
        }
    }

    async fn send_to_all(&self, subcommand: &str) -> Result<(), Error> {
        try_join_all(self.clients().iter().map(async |client| self.run_command(client, subcommand).await))
            .await
            .map(drop)
    }

    /// Returns the number of successful operations of each client, in total and for each group of operations, such as
    /// those on one shard. The total alone would hide a group that is down.
    pub async fn successes(&self) -> Result<Successes, Error> {
        let counts = try_join_all(self.clients().iter().map(async |client| {
            let status = self.status(client.name()).await.map_err(|why| Error::harness(why.to_string()))?;
            Ok::<_, Error>(counts(client.name(), &status))
        }))
        .await?;
        Ok(counts.into_iter().flatten().collect())
    }

    /// Waits until every client has `more` further successes. Returns whether that happened before the deadline.
    pub async fn progress(&self, more: u64, deadline: Duration) -> Result<bool, Error> {
        self.progress_of(|_| true, more, deadline).await
    }

    /// Waits until every Service has answered `more` requests. A timeout is not an error: the histories show which
    /// Service did not respond.
    pub async fn await_services(&self, more: u64) -> Result<(), Error> {
        self.await_service_of(|name| name == SERVICES, more, SERVED_WITHIN).await
    }

    /// Waits until every client that writes is served again. A timeout is not an error: the histories show which client
    /// was not served.
    pub async fn await_writers(&self, more: u64, deadline: Duration) -> Result<(), Error> {
        self.await_service_of(|name| name != SERVICES, more, deadline).await
    }

    /// Waits until each client whose name matches `is_wanted` has `more` further successes, or the deadline passes. A
    /// timeout is not an error, but causes diagnostics to be collected before the fault is healed.
    pub async fn await_service_of(
        &self,
        is_wanted: impl Fn(&str) -> bool + Send + Sync,
        more: u64,
        deadline: Duration,
    ) -> Result<(), Error> {
        if !self.progress_of(is_wanted, more, deadline).await? {
            self.ctx.suspect(format!(
                "not every client has completed {} again within {}",
                plural(more as usize, "successful operation"),
                HumanDuration(deadline)
            ));
        }
        Ok(())
    }

    /// Like [`Fleet::progress`], for the clients whose names match `is_wanted`.
    pub async fn progress_of(
        &self,
        is_wanted: impl Fn(&str) -> bool + Send + Sync,
        more: u64,
        deadline: Duration,
    ) -> Result<bool, Error> {
        Ok(self.await_progress(is_wanted, more, deadline).await?.is_ok())
    }

    /// Like [`Fleet::progress_of`], but after a timeout the inner error names the clients that had too few successes.
    pub async fn await_progress(
        &self,
        is_wanted: impl Fn(&str) -> bool + Send + Sync,
        more: u64,
        deadline: Duration,
    ) -> Result<Result<(), TimedOut<NotYet>>, Error> {
        self.await_more_than(&self.successes().await?, is_wanted, more, deadline).await
    }

    /// Like [`Fleet::await_progress`], but counts successes from `before`. If `before` is empty, they count from the
    /// start of the clients.
    pub(super) async fn await_more_than(
        &self,
        before: &Successes,
        is_wanted: impl Fn(&str) -> bool + Send + Sync,
        more: u64,
        deadline: Duration,
    ) -> Result<Result<(), TimedOut<NotYet>>, Error> {
        let poll = async || {
            let now = self.successes().await?;
            let behind = now.iter().filter(|((client, _), _)| is_wanted(client)).filter(|(key, successes)| {
                successes.saturating_sub(before.get(*key).copied().unwrap_or(0)) < needed(key.1.as_ref(), more)
            });
            let behind: Vec<String> = behind.map(|((client, group), _)| display_name(client, group.as_ref())).collect();
            if behind.is_empty() { Ok(()) } else { Err(not_yet!("not yet: {}", behind.join(", "))) }
        };
        Ok(self
            .ctx
            .poll_until(&format!("{} of every client", plural(more as usize, "successful operation")), deadline, poll)
            .await)
    }

    /// Waits until the client `name` has completed `more` publishes that began after this call, whether they succeeded
    /// or failed. A timeout is not an error: the client's history shows how many publishes completed.
    pub async fn await_publishes(&self, name: &str, more: u64, deadline: Duration) {
        let Ok(before) = self.status(name).await else { return };
        let publishes = OperationGroup::Stream(self.stream());
        let poll = async || match still_to_complete(&before, &self.status(name).await?, &publishes, more) {
            0 => Ok(()),
            left => Err(not_yet!("{left} have not completed")),
        };
        let _ = self.ctx.poll_until(&format!("publishes of the client of {name} to complete"), deadline, poll).await;
    }

    /// Queries a client's status. A user's own client that turns out to be defective is dismissed, since its
    /// observations say nothing about the system.
    pub(super) async fn status(&self, name: &str) -> Result<Value, Unanswered> {
        let output = self.query_client(name, "status").await?;
        let status: Value = serde_json::from_str(&output)
            .map_err(|error| Unanswered::Unexpected(format!("the client of {name} gave no status: {error}")))?;
        if let Some(defect) = status["defect"].as_str() {
            let check = self.ctx.check(CLIENT_WORKS, built_in_check::KEEPS_DATA.id).about(Subject::client(name));
            let why = check.inconclusive(Finding::quote(defect.to_owned()));
            self.dismiss(name, why).await?;
        }
        Ok(status)
    }

    /// Stops the load, lets every client read its data back, and saves the histories in the scenario's directory.
    ///
    /// # Errors
    /// A history could not be fetched. Failed read-backs are recorded in the history instead.
    pub(super) async fn collect(&self) -> Result<Histories, Error> {
        self.stop().await?;
        try_join_all(self.clients().iter().map(async |client| self.send_command(client, "verify").await)).await?;
        for client in self.clients().iter().filter(|client| matches!(client, Client::Own(_))) {
            self.status(client.name()).await.map_err(|why| Error::harness(why.to_string()))?;
        }
        let mut by_client = BTreeMap::new();
        for client in &self.clients() {
            let (file, history) = self.history(client, &self.session.name(client)).await?;
            self.ctx.client_series(client.name(), &self.part, &history);
            by_client.insert(client.name().to_owned(), (file, history));
        }
        Ok(Histories { stream: self.session.stream(), is_failed: false, by_client })
    }

    /// Like [`Fleet::finish`], for clients that write nothing and whose last requests are meant to fail. The report's
    /// charts omit these clients.
    pub async fn finish_without_series(self) -> Result<Histories, Error> {
        self.send_to_all("stop").await?;
        let histories = self.so_far(|_| true, "all").await?;
        self.close().await.map(|()| histories)
    }

    /// Fetches the histories so far of the clients whose names match `is_wanted`, while the clients keep running. They
    /// are saved in the scenario's directory, in files whose names include `part`.
    pub(super) async fn so_far(&self, is_wanted: impl Fn(&str) -> bool + Send, part: &str) -> Result<Histories, Error> {
        let mut by_client = BTreeMap::new();
        let mut clients = self.clients();
        clients.retain(|client| is_wanted(client.name()));
        for client in &clients {
            let name = format!("{}-{part}", self.session.name(client));
            by_client.insert(client.name().to_owned(), self.history(client, &name).await?);
        }
        Ok(Histories { stream: self.session.stream(), is_failed: false, by_client })
    }

    /// Fetches a client's history, saves it, and returns it with the name of the saved file. A history that cannot be
    /// parsed is fetched once more, since it may have been corrupted in transit.
    async fn history(&self, client: &Client<'_>, name: &str) -> Result<(String, History), Error> {
        for is_last_try in [false, true] {
            let text = self.run_command(client, "history").await?;
            // Histories contain server responses, which may hold secrets.
            let redacted = self.ctx.redactor.lines(&text);
            let file = histories::write(&self.ctx.directory, name, &redacted)?;
            match History::parse(&text) {
                Ok(history) => return Ok((file, history)),
                Err(error) if is_last_try => {
                    let name = client.name();
                    return Err(Error::harness(format!("the history of the client of {name} is damaged: {error}")));
                }
                Err(error) => self.ctx.note(format!("a copy of a history was damaged, fetching it again: {error}")),
            }
        }
        Err(Error::harness("no history was fetched"))
    }

    /// Closes the sessions, with their connections.
    pub(super) async fn close(&self) -> Result<(), Error> {
        self.send_to_all("close").await
    }
}

/// The output of a control command, or the client's error message if the command failed.
fn command_result(output: Output) -> Result<String, Unanswered> {
    if output.success() { Ok(output.stdout) } else { Err(error_in_response(&(output.stdout + &output.stderr))) }
}

/// The message in the response of a client that has refused a command.
fn error_in_response(response: &str) -> Unanswered {
    let parsed: Value = serde_json::from_str(response).unwrap_or_default();
    Unanswered::Failed(parsed["error"].as_str().unwrap_or(response).trim().to_owned())
}

/// The name and value of a header with a valid token, for each entry of the contract's `tokens`.
async fn valid_tokens(ctx: &InspectionContext) -> Result<BTreeMap<String, (String, String)>, Error> {
    let mut tokens = BTreeMap::new();
    for token in ctx.overlay_contract().tokens() {
        let value =
            Signer::load(ctx.access(), ctx.overlay_contract(), token).await?.header_value(BTreeMap::new(), false)?;
        tokens.insert(token.name.value.clone(), (AUTHORIZATION.to_owned(), value));
    }
    Ok(tokens)
}

/// The IP address of each endpoint, by name. Clients connect to these addresses, since the cluster's DNS is not under
/// test. Endpoints that can be found only through DNS are omitted.
async fn addresses(ctx: &InspectionContext, endpoints: &[Endpoint]) -> Result<BTreeMap<String, String>, Error> {
    let mut addresses = BTreeMap::new();
    for endpoint in endpoints {
        if endpoint.address.is_some() || endpoint.is_outside() || endpoint.is_headless {
            addresses.extend(endpoint.address.clone().map(|address| (endpoint.name.clone(), address)));
            continue;
        }
        let api: Api<Service> = Api::namespaced(ctx.access().client.clone(), &endpoint.namespace);
        let name = &endpoint.service;
        let found = api.get(name).await.with_context(|| format!("cannot get Service {}/{name}", endpoint.namespace))?;
        addresses.extend(found.spec.and_then(|spec| spec.cluster_ip).map(|address| (endpoint.name.clone(), address)));
    }
    Ok(addresses)
}

/// The number of successful operations by client and group. The entry without a group is the client's total.
pub type Successes = BTreeMap<(String, Option<OperationGroup>), u64>;

/// Returns how many successes to wait for in a group, if the caller wants `more`. Only a quarter is needed for the
/// queries of a NATS consumer's state, because they run much less often than other operations and would prolong every
/// wait.
fn needed(group: Option<&OperationGroup>, more: u64) -> u64 {
    if matches!(group, Some(OperationGroup::ConsumerFloor(_))) { more.div_ceil(4) } else { more }
}

fn display_name(client: &str, group: Option<&OperationGroup>) -> String {
    group.map_or(client.to_owned(), |group| format!("{client} ({group})"))
}

/// How many operations of a group have completed, according to a client's status.
fn completed_operations(status: &Value, group: &OperationGroup) -> u64 {
    let tally = &status["groups"][group.to_string()];
    ["ok", "refused", "failed", "unknown"].into_iter().filter_map(|outcome| tally[outcome].as_u64()).sum()
}

/// The number of operations that still have to complete, if the caller wants `more` operations that began after the
/// status `before` was read. Operations that were in flight at that time do not count towards `more`.
fn still_to_complete(before: &Value, now: &Value, group: &OperationGroup, more: u64) -> u64 {
    let enough = completed_operations(before, group) + before["under_way"].as_u64().unwrap_or(0) + more;
    enough.saturating_sub(completed_operations(now, group))
}

/// The entries of [`Successes`] for one client, from its status.
fn counts(client: &str, status: &Value) -> Vec<((String, Option<OperationGroup>), u64)> {
    let ok = |tally: &Value| tally["ok"].as_u64().unwrap_or(0);
    let groups = status["groups"].as_object().into_iter().flatten();
    let of_groups = groups.filter_map(|(name, group)| Some((Some(name.clone().try_into().ok()?), ok(group))));
    let all = std::iter::once((None, ok(status))).chain(of_groups);
    all.map(|(group, successes)| ((client.to_owned(), group), successes)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn operations_of_every_outcome_count_as_completed() {
        let publishes = json!({"ok": 7, "refused": 1, "failed": 2, "unknown": 3, "last_ok_ms_ago": 900});
        let status = json!({"ok": 9, "under_way": 4, "groups": {"stream:a": publishes, "consumer:a": {"ok": 2}}});
        let stream = |name: &str| OperationGroup::Stream(name.to_owned());
        assert_eq!(["a", "b"].map(|name| completed_operations(&status, &stream(name))), [13, 0]);
    }

    #[test]
    fn each_group_is_counted_for_itself() {
        let status = json!({"ok": 7, "groups": {"shard:a": {"ok": 7}, "shard:b": {"ok": 0}}});
        let shard = |name: &str| Some(OperationGroup::Shard(name.to_owned()));
        let expected = [(None, 7), (shard("a"), 7), (shard("b"), 0)];
        assert_eq!(counts("redis", &status), expected.map(|(group, n)| (("redis".to_owned(), group), n)));
    }

    #[test]
    fn only_operations_begun_during_the_partition_count() {
        let status = |failed: u64| json!({"under_way": 1, "groups": {"stream:a": {"ok": 7, "failed": failed}}});
        let stream = OperationGroup::Stream("a".to_owned());
        assert_eq!([0, 5, 6, 9].map(|failed| still_to_complete(&status(0), &status(failed), &stream, 5)), [6, 1, 0, 0]);
    }
}
