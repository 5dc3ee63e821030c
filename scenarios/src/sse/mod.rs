//! `sse.streams`: a stream of server-sent events is opened on every pod of a pipeline, over forwarded ports.
//! The streams must stay open. Then each pod gets a job, whose event must reach the streams that the contract names.
//! Last, a note says whether a client that reconnects, as after a restart, gets the events that it has missed.

use crate::security::tokens::TokensNotChecked;
use futures::future::{join_all, try_join_all};
use gauntlet_cluster::forward::{self, Port, Streamed};
use gauntlet_cluster::ready;
use gauntlet_cluster::tokens::{self, Signer, TokenFlaw};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::{EventStream, Pipeline, Reach};
use gauntlet_core::contract::tokens::TokenCheck;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::finding::{NoReadyPod, OneReadyPod};
use gauntlet_core::property::{Compared, PropertyDifference};
use gauntlet_core::{
    Check, CheckKind, CheckResult, Error, Finding, Info, Outcome, Situation, Subject, check_kinds, findings,
};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use http::request::Builder;
use http::{HeaderMap, Request, Uri, header};
use kube::ResourceExt;
use serde_json::Value;
use std::time::Duration;
use tokio::time::timeout;

check_kinds! {
    EVENTS_DELIVERED = "events-delivered", "the event streams of {subject} announce its jobs",
        "it is not true that {title}: {finding}";
    EVENT_STREAM_STAYS = "event-stream-stays", "the event streams of {subject} stay open",
        "it is not true that {title}: {finding}";
}

findings! {
    NoEventStreamsPromised = "no-event-streams-promised" => "no pipeline of the contract has `events`";
}

/// How long streams must stay open. By default Envoy ends every response after 15 s.
const OPEN_FOR: Duration = Duration::from_secs(20);

/// Timeout of a request, and of an event after its job was accepted.
const ANSWERS_WITHIN: Duration = Duration::from_secs(15);

const CONTENT_TYPE: &str = "text/event-stream";

pub struct SseStreams;

impl Scenario for SseStreams {
    fn info(&self) -> Info {
        Info {
            name: "sse.streams",
            summary: "every pod streams server-sent events: streams stay open, \
                      and announce the jobs of that pod or of all",
            deadline: HumanDuration::from_secs(420),
            disturbs_nothing: true,
            expected: HumanDuration::from_secs(40),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let promises = || deployment.pipelines().flat_map(|pipeline| &pipeline.events).map(|events| &events.promise);
        promises().next().ok_or(NoEventStreamsPromised)?;
        Ok(vec![Plan::new(|ctx| self.run(ctx)).judges(promises())])
    }
}

impl SseStreams {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        if ctx.deployment().pipelines().any(|it| it.events.is_some() && is_behind_stand_in(ctx.deployment(), it)) {
            ctx.inapplicable(TokensNotChecked);
            return Ok(());
        }
        ctx.without_fault();
        ctx.phase(Phase::Observe);
        ctx.view().complete().await;
        for pipeline in ctx.deployment().pipelines() {
            if let Some(events) = &pipeline.events {
                Streams { ctx, pipeline, events }.judge().await?;
            }
        }
        Ok(())
    }
}

/// Whether a stand-in replaces the proxy that checks tokens in the pipeline's pods. It would answer in their place.
fn is_behind_stand_in(deployment: Deployment<'_>, pipeline: &Pipeline) -> bool {
    let is_its = |token: &&TokenCheck| pipeline.token.as_ref().is_some_and(|name| name.as_str() == token.name.as_str());
    let is_in_pods = deployment.tokens().filter(is_its).any(|token| token.gateway.is_none());
    is_in_pods && tokens::checked(deployment).find(is_its).is_none()
}

/// The streams of one pipeline.
struct Streams<'a> {
    ctx: &'a ScenarioContext,
    pipeline: &'a Pipeline,
    events: &'a EventStream,
}

impl Streams<'_> {
    /// # Errors
    /// A stream could not be opened, or a job was not accepted.
    async fn judge(&self) -> Result<(), Error> {
        let ctx = self.ctx;
        let reach = self.events.reach;
        let pods = self.ready_pods();
        let ports: Vec<Port<'_>> =
            pods.iter().map(|(namespace, pod)| Port { namespace, pod, number: self.events.port }).collect();
        let delivered = self.check(EVENTS_DELIVERED);
        if let Some(reason) = too_few(ports.len(), reach) {
            ctx.record(delivered.unknown(reason));
            return Ok(());
        }
        let mut streams = try_join_all(ports.iter().map(|port| self.open(*port, None))).await?;
        if let Some((port, _)) = ports.iter().zip(&streams).find(|(_, stream)| !is_event_stream(&stream.headers)) {
            let property = format!("`Content-Type: {CONTENT_TYPE}` in the response of {}", port.pod);
            ctx.record(all_present(&delivered, [(property, false)].into_iter()));
            return Ok(());
        }
        let ends = join_all(streams.iter_mut().map(|stream| timeout(OPEN_FOR, read(stream, |_| false)))).await;
        let open = ports.iter().zip(&ends).map(|(port, end)| {
            (format!("an open stream of {} after {}", port.pod, HumanDuration(OPEN_FOR)), end.is_err())
        });
        ctx.record(all_present(&self.check(EVENT_STREAM_STAYS), open));
        if ends.iter().any(Result::is_ok) {
            return Ok(());
        }
        let jobs = try_join_all(ports.iter().map(|port| self.submit(*port))).await?;
        let jobs: Vec<(&str, String)> = ports.iter().map(|port| port.pod).zip(jobs).collect();
        let seen =
            join_all(ports.iter().zip(&mut streams).map(|(port, it)| arrivals(it, port.pod, &jobs, reach))).await;
        let result = all_present(&delivered, seen.into_iter().flatten());
        let is_delivered = result.outcome == Outcome::Held;
        ctx.record(result);
        drop(streams);
        match ports.first() {
            Some(port) if is_delivered => self.note_replay(*port).await,
            _ => Ok(()),
        }
    }

    /// Notes whether a job that is accepted while a client is disconnected is in its next stream. The event of a later
    /// job shows when a replay would have arrived.
    async fn note_replay(&self, port: Port<'_>) -> Result<(), Error> {
        let mut first = self.open(port, None).await?;
        let seen = self.submit(port).await?;
        let Ok(text) = timeout(ANSWERS_WITHIN, read(&mut first, |text| announces(text, &seen))).await else {
            return Ok(());
        };
        drop(first);
        let missed = self.submit(port).await?;
        let mut second = self.open(port, last_event_id(&text)).await?;
        let later = self.submit(port).await?;
        let text = timeout(ANSWERS_WITHIN, read(&mut second, |text| announces(text, &later))).await.unwrap_or_default();
        if announces(&text, &later) {
            let gets = if announces(&text, &missed) { "gets" } else { "does not get" };
            let pod = port.pod;
            self.ctx.note(format!(
                "a client that reconnects to {pod}, as after a restart, {gets} the event that it missed"
            ));
        }
        Ok(())
    }

    fn check(&self, name: CheckKind) -> Check {
        let check = self.ctx.check(name, self.events.promise.as_str());
        check.about(Subject::workload(self.pipeline.workload.as_str())).when(Situation::NoFault)
    }

    /// The namespace and name of each pod that accepts jobs.
    fn ready_pods(&self) -> Vec<(String, String)> {
        let workload = self.ctx.deployment().workload(self.pipeline.workload.as_str());
        let pods = workload.map(|workload| ready::pods_of(workload, &self.ctx.view().snapshot())).unwrap_or_default();
        let serving = pods.iter().filter(|pod| ready::is_ready(pod));
        serving.map(|pod| (pod.namespace().unwrap_or_default(), pod.name_any())).collect()
    }

    /// Opens a stream. A client that reconnects sends the id of its `last` event.
    async fn open(&self, port: Port<'_>, last: Option<&str>) -> Result<Streamed, Error> {
        let request = Request::get(&self.events.path).header(header::ACCEPT, CONTENT_TYPE);
        self.send(port, last.into_iter().fold(request, |request, id| request.header("last-event-id", id))).await
    }

    /// Submits a job to one pod, and returns its id.
    async fn submit(&self, port: Port<'_>) -> Result<String, Error> {
        let (_, url) = self.pipeline.submit.target();
        let uri: Uri = url.parse().map_err(|error| Error::harness(format!("cannot submit a job to {url}: {error}")))?;
        let mut answer = self.send(port, Request::post(uri.path_and_query().map_or("/", |path| path.as_str()))).await?;
        let body = timeout(ANSWERS_WITHIN, read(&mut answer, |_| false)).await.unwrap_or_default();
        let id = serde_json::from_str::<Value>(&body).ok().and_then(|body| Some(body["id"].as_str()?.to_owned()));
        id.filter(|id| !id.is_empty()).ok_or_else(|| Error::harness(format!("{port} accepted a job without an `id`")))
    }

    /// Sends a request with the pipeline's token, if it has one. Any status but success is an error.
    async fn send(&self, port: Port<'_>, mut request: Builder) -> Result<Streamed, Error> {
        let name = self.pipeline.token.as_ref().map(|token| token.as_str());
        if let Some(token) = self.ctx.deployment().tokens().find(|token| Some(token.name.as_str()) == name) {
            let signer = Signer::load(self.ctx.access(), self.ctx.deployment(), token).await?;
            request = request.header(header::AUTHORIZATION, signer.header_value(TokenFlaw::None)?);
        }
        let path = request.uri_ref().map(ToString::to_string).unwrap_or_default();
        let answer = forward::send(self.ctx.access(), port, request, ANSWERS_WITHIN).await?;
        match answer.status {
            200..300 => Ok(answer),
            status => Err(Error::harness(format!("{port} answered a request for {path} with status {status}"))),
        }
    }
}

/// Why this many pods cannot show the promised reach.
fn too_few(pods: usize, reach: Reach) -> Option<Finding> {
    match (pods, reach) {
        (0, _) => Some(Finding::from(NoReadyPod)),
        (1, Reach::AllPods) => Some(Finding::from(OneReadyPod)),
        _ => None,
    }
}

/// Whether browsers accept the response: an `EventSource` fails on any other media type.
fn is_event_stream(headers: &HeaderMap) -> bool {
    let value = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    value.split(';').next().is_some_and(|media_type| media_type.trim().eq_ignore_ascii_case(CONTENT_TYPE))
}

/// Reads a body until it ends or the text so far is enough.
async fn read(stream: &mut Streamed, mut is_enough: impl FnMut(&str) -> bool) -> String {
    let mut text = String::new();
    while let Some(part) = stream.next().await {
        text.push_str(&String::from_utf8_lossy(&part));
        if is_enough(&text) {
            break;
        }
    }
    text
}

/// Each event that the stream of `pod` must get, and whether it did. `jobs` has each pod with the id of its job.
async fn arrivals(stream: &mut Streamed, pod: &str, jobs: &[(&str, String)], reach: Reach) -> Vec<(String, bool)> {
    let mut seen = due("", pod, jobs, reach);
    let has_all = |text: &str| {
        seen = due(text, pod, jobs, reach);
        seen.iter().all(|(_, has_arrived)| *has_arrived)
    };
    let _ = timeout(ANSWERS_WITHIN, read(stream, has_all)).await;
    seen
}

/// Each event that the stream of `pod` must get, and whether its `text` has it.
fn due(text: &str, pod: &str, jobs: &[(&str, String)], reach: Reach) -> Vec<(String, bool)> {
    let jobs = jobs.iter().filter(|(of, _)| reach == Reach::AllPods || *of == pod);
    jobs.map(|(of, id)| (format!("the event for a job of {of} in the stream of {pod}"), announces(text, id))).collect()
}

/// Whether the data of an event has this id as a whole word.
fn announces(text: &str, id: &str) -> bool {
    let is_in_word = |c: char| c.is_alphanumeric() || c == '-' || c == '_';
    let has_id = |data: &str| {
        let mut places = data.match_indices(id).map(|(at, _)| (&data[..at], &data[at + id.len()..]));
        places.any(|(before, after)| !before.ends_with(is_in_word) && !after.starts_with(is_in_word))
    };
    text.lines().filter_map(|line| line.strip_prefix("data:")).any(has_id)
}

/// The last `id` field of a stream.
fn last_event_id(text: &str) -> Option<&str> {
    text.lines().rev().find_map(|line| line.strip_prefix("id:")).map(str::trim)
}

/// Holds if every property was seen.
fn all_present(check: &Check, seen: impl Iterator<Item = (String, bool)>) -> CheckResult {
    let mut properties = Vec::new();
    let mut differences = Vec::new();
    for (property, is_present) in seen {
        differences.extend((!is_present).then(|| PropertyDifference::missing(property.clone())));
        properties.push(property);
    }
    match differences.is_empty() {
        true => check.held(Compared { properties, differences }),
        false => check.broken(Compared { properties, differences }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_must_have_the_events_within_its_reach() {
        let jobs = [("a", "job-1".to_owned()), ("b", "job-2".to_owned())];
        let check = Check::new("sse.streams", EVENTS_DELIVERED, "events");
        for (text, reach, expected) in [
            ("data: job-1", Reach::OwnPod, Outcome::Held),
            (r#"data: {"id":"job-1"}"#, Reach::OwnPod, Outcome::Held),
            ("id: job-1\ndata: job-10", Reach::OwnPod, Outcome::Broken),
            ("data: job-2", Reach::OwnPod, Outcome::Broken),
            ("data: job-1", Reach::AllPods, Outcome::Broken),
            ("data: job-2\n\ndata: job-1", Reach::AllPods, Outcome::Held),
        ] {
            let seen = due(text, "a", &jobs, reach);
            assert_eq!(all_present(&check, seen.into_iter()).outcome, expected, "{text} {reach:?}");
        }
    }

    #[test]
    fn a_stream_must_have_the_media_type_of_events() {
        for (value, expected) in [("text/event-stream; charset=utf-8", true), ("text/plain", false)] {
            let headers = HeaderMap::from_iter([(header::CONTENT_TYPE, value.parse().unwrap())]);
            assert_eq!(is_event_stream(&headers), expected, "{value}");
        }
        assert!(!is_event_stream(&HeaderMap::new()));
    }

    #[test]
    fn one_pod_does_not_show_that_events_reach_all() {
        assert_eq!(
            [Reach::OwnPod, Reach::AllPods].map(|reach| too_few(1, reach)),
            [None, Some(Finding::from(OneReadyPod))]
        );
    }
}
