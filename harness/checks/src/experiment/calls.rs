//! The checks of workloads whose dependencies are down or slow.

use super::answer::{Answer, Excuse, Undecided};
use super::facts::SERVICES;
use super::reader::{EndedEarly, Reader};
use super::recording::{Caller, InjectedFault};
use crate::callers::{NOT_RESTARTED, Restarts, ended, has_error_status};
use crate::delays::{DelayedRequests, REQUESTS_END, RETURNS_WITHIN, SPEED_RETURNS, Speeds};
use crate::samples::{Sample, samples};
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::list;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::{History, OperationGroup};
use gauntlet_recording::Subject;
use std::collections::BTreeMap;
use std::time::Duration;

/// The length of a sample of requests.
pub const SAMPLE_LENGTH: Duration = Duration::from_secs(4);

/// How long stalled connections may take to resume, after an outage that dropped their packets.
const RESUME_WITHIN: Duration = Duration::from_secs(30);

type Judged = Result<(), Undecided>;

/// Without a fault on calls, every workload that the faults do not hit counts as a caller of those that they hit.
///
/// TCP doubles its retransmission interval, so after an outage of 10 s a stalled connection may need another 10 s to
/// resume. Nothing signals that the last response has arrived, so the check is undecided for that long. Restarts are
/// counted after the recovery, since a probe may restart a stuck caller even after the outage.
pub fn caller_not_restarted(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let stalled = reader.faults().filter(|fault| fault.calls.iter().any(|call| call.is_unanswered));
    let resumed_us = stalled.map(|fault| reader.healed_us() + micros(fault.length().min(RESUME_WITHIN))).max();
    if resumed_us.is_some_and(|at_us| reader.now_us < at_us) {
        return Err(Undecided::Lacks("the responses on stalled connections".to_owned()));
    }
    let callers = reader.sampled(&reader.interval.observed.callers, "the restarts of containers")?;
    for (fault, call) in reader.faults().flat_map(|fault| fault.calls.iter().map(move |call| (fault, call))) {
        for caller in callers.iter().filter(|caller| caller.name == call.caller) {
            let mut input = restarts(reader, caller, call.callee.clone(), fault);
            input.check.situation = Some(call.situation.clone());
            add_restarts(caller, input, answer);
        }
    }
    let longest = reader.faults().max_by_key(|fault| fault.length());
    let Some(longest) = longest.filter(|_| reader.faults().all(|fault| fault.calls.is_empty())) else { return Ok(()) };
    let is_hit = |caller: &&Caller| {
        let pods = reader.before().pods(&caller.namespace, &caller.name);
        reader
            .faults()
            .any(|fault| fault.workloads.contains(&caller.name) || pods.iter().any(|pod| pod.is_on(&fault.nodes)))
    };
    let (hit, others): (Vec<&Caller>, Vec<&Caller>) = callers.iter().partition(is_hit);
    let names: Vec<String> = hit.iter().map(|workload| workload.name.clone()).collect();
    let dependency = if names.is_empty() { "what the fault took".to_owned() } else { list(&names) };
    for caller in others {
        add_restarts(caller, restarts(reader, caller, dependency.clone(), longest), answer);
    }
    Ok(())
}

fn restarts(reader: &Reader<'_>, caller: &Caller, dependency: String, fault: &InjectedFault) -> Restarts {
    Restarts {
        check: reader.check(NOT_RESTARTED).about(Subject::workload(&caller.name)),
        dependency,
        before: caller.before.clone(),
        after: caller.after.clone(),
        length: fault.length(),
        tolerated: caller.tolerated,
    }
}

fn add_restarts(caller: &Caller, input: Restarts, answer: &mut Answer) {
    if has_error_status(&input.before, &input.after) {
        return answer.input(input);
    }
    let [killed, _] = ended(&input.before, &input.after);
    let pods = killed.iter().filter_map(|container| Some(container.split_once('/')?.0.to_owned())).collect();
    answer.excusable(input, Excuse::SlowProbes { namespace: caller.namespace.clone(), pods });
}

/// Samples the requests of the Services' client and of the contract's `records` that began in the window. The other
/// clients wait for each response, and have short timeouts.
fn sampled<'a>(
    reader: &Reader<'_>,
    histories: impl Fn(&str) -> Option<&'a History>,
    window: TimeWindow,
    read_us: u64,
) -> BTreeMap<OperationGroup, Sample> {
    let clients = reader.facts.deployment.records().map(|records| records.name.as_str()).chain([SERVICES]);
    samples(clients.filter_map(histories), window, read_us)
}

pub fn speed_returns(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let recovery = reader.recovery()?;
    if !recovery.has_recovered {
        return Ok(());
    }
    let (read_us, histories) = reader.sampled(&reader.interval.observed.histories, "the clients' histories")?;
    let sample_until = |to_us: u64| {
        let window = TimeWindow { from_us: to_us.saturating_sub(micros(SAMPLE_LENGTH)), to_us };
        Vec::from_iter(sampled(reader, |client| histories.get(client), window, *read_us))
    };
    let undisturbed_us = reader.recording.faults.first().map_or(reader.interval.began_us, |fault| fault.injected_us);
    let is_complete = *read_us >= reader.healed_us() + micros(SAMPLE_LENGTH);
    let speeds = Speeds {
        check: reader.check(SPEED_RETURNS),
        control: sample_until(undisturbed_us),
        last: is_complete.then(|| sample_until(*read_us)),
        after: Duration::from_micros(read_us.saturating_sub(recovery.at_us)),
    };
    match speeds.difference_from_control() {
        Some(difference) if speeds.after < RETURNS_WITHIN => return Err(Undecided::Lacks(difference)),
        difference => answer.require(difference.is_none()),
    }
    answer.input(speeds);
    Ok(())
}

/// A request that hangs shows only if the fault outlasts the clients' timeout.
pub fn requests_end(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let histories = reader.histories()?;
    let timeout = reader.facts.timeout.unwrap_or_default();
    let lasting = reader.faults().filter(|fault| fault.lasts).max_by_key(|fault| fault.length());
    let (during, in_effect) = match lasting {
        Some(fault) if fault.length() < timeout => {
            answer.result(reader.check(REQUESTS_END).inconclusive(EndedEarly { us: micros(fault.length()) }));
            return Ok(());
        }
        Some(fault) => (TimeWindow { from_us: reader.injected_us(), ..fault.in_place() }, fault.in_effect()),
        None => {
            let window = TimeWindow { from_us: reader.injected_us(), to_us: reader.recovery()?.at_us };
            (window, window)
        }
    };
    let delayed = sampled(reader, histories, in_effect, reader.now_us);
    for (group, sample) in sampled(reader, histories, during, reader.now_us) {
        let has_met_delay = delayed.get(&group).is_some_and(|sample| !sample.times.is_empty());
        let check = reader.check(REQUESTS_END).about(Subject::client(group.title()));
        answer.input(DelayedRequests { check, sample, has_met_delay, within_us: micros(timeout) });
    }
    Ok(())
}
