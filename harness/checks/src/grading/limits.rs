//! Decides whether CPU overload explains why a check exceeded a limit, such as the allowed downtime. The limits assume
//! that there is enough CPU. For example, a store that stalls for seconds elects its leader late, and treats healthy
//! peers as failed.

use super::pressure::{Pressure, Readings};
use crate::findings::{Allowed, FailedRequests, Losses, Unavailable, WithoutPods};
use crate::kinds::SLOTS_SERVED;
use crate::slowness;
use crate::startup::{NotStarted, StartupCause};
use gauntlet_findings::finding::TimedOut;
use gauntlet_findings::findings;
use gauntlet_histories::checkers::jobs::JobsNotDone;
use gauntlet_recording::CheckResult;

findings! {
    pub Overloaded { runnable: u32, processors: u32 } = "overloaded"
        => format!("the machine was too busy for a reliable result, with {runnable} runnable tasks on {processors} \
                    processors");
}

/// If a limit is exceeded by more than this factor, the check stays failed, unless the CPU pressure was extreme and
/// sustained.
const EXCEEDED_AT_MOST: f64 = 4.0;

/// CPU pressure is blamed for a failed start only if the start took at least this long. Programs and probes wait about
/// this long for dependencies, so an earlier failure would happen on any machine. High pressure alone proves little,
/// because every machine is busy while all pods start.
const SLOW_START_US: u64 = 60_000_000;

/// CPU pressure up to this long after a request was sent can explain why the request timed out. In measurements, a
/// client that was starved of CPU took this long to give up.
const IN_FLIGHT_US: u64 = 5_000_000;

/// When extreme pressure lasts this long, liveness probes fail and stores are restarted, so their clients fail too.
const SUSTAINED_US: u64 = 60_000_000;

/// Changes the outcome to inconclusive if a limit was narrowly exceeded while the machine was overloaded. Extreme CPU
/// pressure also explains failed requests, a Service without a ready pod, and a wait that timed out. Sustained extreme
/// pressure explains an outage of any length.
pub fn unless_overloaded(result: CheckResult, readings: &Readings, now_us: u64) -> CheckResult {
    let pressure = explaining_pressure(&result, readings, now_us).or_else(|| starvation(&result, readings, now_us));
    inconclusive_under(result, pressure)
}

/// Changes the outcome to inconclusive if a workload stayed unready or kept restarting during a long start under
/// extreme CPU pressure. The workload's probes need not have timed out: the pressure may have kept a clustered store
/// that it depends on from forming.
pub fn unless_start_overloaded(result: CheckResult, readings: &Readings, from_us: u64, to_us: u64) -> CheckResult {
    let cause = result.finding.read::<NotStarted>().map(|not_started| not_started.cause);
    let may_be_late = matches!(
        cause,
        Some(StartupCause::NotReady { .. } | StartupCause::CrashLoop { .. } | StartupCause::KilledByProbe { .. })
    );
    let is_slow = result.is_failed() && may_be_late && to_us.saturating_sub(from_us) >= SLOW_START_US;
    inconclusive_under(
        result,
        readings.during(from_us, to_us).filter(|pressure| is_slow && pressure.explains_any_delay()),
    )
}

/// For a check of probes or restarts: changes a failure to inconclusive if it follows sustained extreme CPU pressure.
pub fn unless_pods_starved(result: CheckResult, readings: &Readings, now_us: u64) -> CheckResult {
    let at_us = moment_us(&result, now_us);
    inconclusive_under(result, sustained(readings, at_us, at_us))
}

/// When a result's failure happened. A result without a time was recorded as soon as it was seen, so `now_us` applies.
fn moment_us(result: &CheckResult, now_us: u64) -> u64 {
    result.moment.as_ref().map_or(now_us, |moment| moment.at_ms * 1000)
}

/// No pressure explains an error or an answer that has nothing to do with time.
fn inconclusive_under(result: CheckResult, pressure: Option<Pressure>) -> CheckResult {
    let Some(pressure) = pressure.filter(|_| slowness::may_explain(&result)) else { return result };
    result.inconclusive_because(Overloaded {
        // The cast is safe, because the value is small and not negative.
        runnable: pressure.runnable.round() as u32,
        processors: u32::try_from(pressure.processors).unwrap_or(u32::MAX),
    })
}

fn explaining_pressure(result: &CheckResult, readings: &Readings, now_us: u64) -> Option<Pressure> {
    let at_us = moment_us(result, now_us);
    let finding = Some(&result.finding).filter(|_| result.is_failed())?;
    // `at_us` is when the timeout expired. How much longer the operation would have taken is unknown.
    if let Some(TimedOut { after_us, limit_us, .. }) = finding.read() {
        let from_us = at_us.saturating_sub(limit_us.unwrap_or(after_us));
        return readings.during(from_us, at_us).filter(Pressure::explains_any_delay);
    }
    // `at_us` is when one of the failed requests was sent, or when the last pod became unready.
    if finding.is::<FailedRequests>() || finding.is::<WithoutPods>() {
        let is_narrow = time_of_excess(result).is_some();
        let in_flight_us = if finding.is::<FailedRequests>() { IN_FLIGHT_US } else { 0 };
        let mut pressures = [at_us, at_us + in_flight_us].into_iter().filter_map(|to_us| readings.during(at_us, to_us));
        return pressures.find(|pressure| pressure.explains_any_delay() || is_narrow && pressure.is_overload());
    }
    let (from_us, to_us) = time_of_excess(result)?;
    readings.during(from_us, to_us).filter(Pressure::is_overload)
}

/// Returns the CPU pressure if a store or Service was unavailable during sustained extreme pressure. Pressure never
/// explains lost or wrong data.
fn starvation(result: &CheckResult, readings: &Readings, now_us: u64) -> Option<Pressure> {
    let at_us = moment_us(result, now_us);
    match result.finding.read() {
        _ if !result.is_failed() => None,
        Some(Unavailable { us, limit_us, .. }) => {
            let from_us = at_us.saturating_sub(limit_us);
            // Pressure that begins after the limit was exceeded explains nothing.
            readings.during(from_us, at_us).filter(Pressure::is_overload)?;
            sustained(readings, from_us, from_us + us)
        }
        _ if result.check.is(SLOTS_SERVED) => sustained(readings, at_us, at_us),
        _ => None,
    }
}

/// Returns the CPU pressure in this interval if it was extreme. An interval shorter than [`SUSTAINED_US`] is first
/// extended backwards to that length.
fn sustained(readings: &Readings, from_us: u64, to_us: u64) -> Option<Pressure> {
    let from_us = from_us.min(to_us.checked_sub(SUSTAINED_US)?);
    readings.during(from_us, to_us).filter(|pressure| readings.began_by(from_us) && pressure.explains_any_delay())
}

/// The interval, in microseconds since 1970, in which a limit that depends on the machine's speed was exceeded. `None`
/// for any other result, or if the limit was exceeded by more than [`EXCEEDED_AT_MOST`].
fn time_of_excess(result: &CheckResult) -> Option<(u64, u64)> {
    let at_us = result.moment.as_ref().filter(|_| result.is_failed())?.at_ms * 1000;
    let finding = &result.finding;
    let (factor, from_us, to_us) = if let Some(Unavailable { us, limit_us, .. }) = finding.read() {
        // `at_us` is when the limit was reached.
        let from_us = at_us.saturating_sub(limit_us);
        (us as f64 / limit_us as f64, from_us, from_us + us)
    } else if let Some(Losses { lost, acknowledged, allowed: Allowed::Percent(percent), .. }) = finding.read() {
        (lost as f64 * 100.0 / acknowledged as f64 / percent, at_us, at_us)
    } else if let Some(FailedRequests { failed, of, limit_percent, in_short_bursts: true }) = finding.read() {
        // Only short bursts of failures qualify, because a stall of the machine fails only the requests that are in
        // flight.
        (failed as f64 * 100.0 / of as f64 / limit_percent, at_us, at_us)
    } else {
        // `at_us` is the time of the check, soon after the last job finished. How late the jobs were is unknown.
        let late = finding.read::<JobsNotDone>().filter(|jobs| jobs.states.is_empty())?;
        (1.0, at_us.saturating_sub(late.limit_us), at_us)
    };
    // A limit of zero is exceeded by an infinite factor.
    (factor <= EXCEEDED_AT_MOST).then_some((from_us, to_us))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::findings::NoLongerReady;
    use crate::grading::pressure::Reading;
    use crate::startup::symptoms::{End, Symptoms};
    use gauntlet_findings::{Finding, Outcome};
    use gauntlet_recording::Check;

    fn lost(lost: u64, allowed: Allowed) -> Finding {
        Losses { lost, acknowledged: 1000, allowed, examples: Default::default(), by_replica: false }.into()
    }

    /// Readings for one minute on two processors.
    fn readings(runnable: u64) -> Readings {
        readings_from(0, runnable)
    }

    /// As `readings`, but with only one runnable task until second `busy_from`.
    fn readings_from(busy_from: u64, runnable: u64) -> Readings {
        let mut readings = Readings::default();
        for second in 0..=60 {
            let at_us = second * 1_000_000;
            let ticks = second * 200;
            let runnable = if second < busy_from { 1 } else { runnable };
            readings.add(Reading { at_us, waited_us: at_us, ticks, stolen: 0, runnable, processors: 2 });
        }
        readings
    }

    #[test]
    fn no_pressure_explains_an_error_or_an_answer_that_is_not_about_time() {
        let answered = |status| format!("Liveness probe failed: HTTP probe failed with statuscode: {status}");
        for (line, end, expected) in [
            ("error: timed out waiting for the leader", End::Exited(Some(1)), Outcome::Inconclusive),
            ("ERROR:  column \"total\" does not exist", End::Exited(Some(1)), Outcome::Failed),
            ("", End::Running(Some(&answered(503))), Outcome::Inconclusive),
            ("", End::Running(Some(&answered(404))), Outcome::Failed),
        ] {
            let failed = |finding: Finding| {
                let may_be_slowness = Symptoms::new(&[line.to_owned()], end).may_be_slowness();
                Check::new("a.b", "c", "p").failed(slowness::ruled_out_if(!may_be_slowness, finding))
            };
            let crash = StartupCause::CrashLoop { restarts: 3, exit_code: Some(1) };
            let timed_out = TimedOut { after_us: 15_000_000, limit_us: None, last_seen: None };
            let outcomes = [
                unless_start_overloaded(failed(crash.into()), &readings(100), 0, 60_000_000),
                unless_pods_starved(failed(NoLongerReady { pods: vec![] }.into()), &readings(100), 60_000_000),
                unless_overloaded(failed(timed_out.into()), &readings(100), 60_000_000),
            ];
            assert_eq!(outcomes.map(|result| result.outcome), [expected; 3], "{line} {end:?}");
        }
    }

    #[test]
    fn only_a_long_start_under_extreme_pressure_is_inconclusive() {
        let crashes = || StartupCause::CrashLoop { restarts: 3, exit_code: Some(1) };
        for (cause, seconds, runnable, expected) in [
            (crashes(), 60, 100, Outcome::Inconclusive),
            (StartupCause::NotReady { after_us: 0, message: String::new() }, 60, 100, Outcome::Inconclusive),
            (crashes(), 60, 20, Outcome::Failed),
            (crashes(), 30, 100, Outcome::Failed),
            (StartupCause::MissingObject { object: "Secret key".into() }, 60, 100, Outcome::Failed),
        ] {
            let result = Check::new("a.b", "workload-starts", "p").failed(cause);
            let result = unless_start_overloaded(result, &readings(runnable), 0, seconds * 1_000_000);
            assert_eq!(result.outcome, expected, "{seconds} {runnable} {:?}", result.finding);
        }
    }

    #[test]
    fn a_minute_of_extreme_pressure_explains_unavailability_but_no_loss() {
        let away =
            || Finding::from(Unavailable { client: "db".into(), group: None, us: 55_000_000, limit_us: 5_000_000 });
        for (finding, busy_from, runnable, expected) in [
            (away(), 0, 80, Outcome::Inconclusive),
            (away(), 0, 20, Outcome::Failed),
            (away(), 15, 80, Outcome::Failed),
            (lost(1, Allowed::Count(0)), 0, 80, Outcome::Failed),
        ] {
            let result = Check::new("a.b", "c", "p").failed(finding).at(10_000);
            let result = unless_overloaded(result, &readings_from(busy_from, runnable), 60_000_000);
            assert_eq!(result.outcome, expected, "{busy_from} {runnable}");
        }
    }

    #[test]
    fn unhealthy_pods_are_inconclusive_only_after_a_minute_of_extreme_pressure() {
        for (second, runnable, expected) in
            [(60, 80, Outcome::Inconclusive), (60, 20, Outcome::Failed), (30, 80, Outcome::Failed)]
        {
            let result = Check::new("a.b", "c", "p").failed(NoLongerReady { pods: vec!["db-0".into()] });
            let result = unless_pods_starved(result, &readings(runnable), second * 1_000_000);
            assert_eq!(result.outcome, expected, "{second} {runnable}");
        }
    }

    #[test]
    fn only_a_limit_that_was_exceeded_by_little_on_an_overloaded_machine_is_inconclusive() {
        let away = |seconds: u64| {
            Finding::from(Unavailable {
                client: "db".into(),
                group: None,
                us: seconds * 1_000_000,
                limit_us: 12_000_000,
            })
        };
        let jobs = |states: &[&str]| {
            let states = states.iter().map(|state| ((*state).to_owned(), 1)).collect();
            Finding::from(JobsNotDone { of: 50, states, late: 5, limit_us: 10_000_000 })
        };
        let failed =
            || Finding::from(FailedRequests { failed: 8, of: 31, limit_percent: 10.0, in_short_bursts: false });
        let burst = |failed, limit_percent| {
            Finding::from(FailedRequests { failed, of: 167, limit_percent, in_short_bursts: true })
        };
        let timed_out = || Finding::from(TimedOut { after_us: 15_000_000, limit_us: None, last_seen: None });
        for (finding, runnable, expected) in [
            (failed(), 20, Outcome::Failed),
            (failed(), 40, Outcome::Inconclusive),
            (burst(2, 1.0), 20, Outcome::Inconclusive),
            (burst(2, 1.0), 6, Outcome::Failed),
            (burst(8, 1.0), 20, Outcome::Failed),
            (burst(1, 0.0), 20, Outcome::Failed),
            (Finding::from(WithoutPods { us: 1 }), 20, Outcome::Failed),
            (Finding::from(WithoutPods { us: 1 }), 40, Outcome::Inconclusive),
            (timed_out(), 20, Outcome::Failed),
            (timed_out(), 40, Outcome::Inconclusive),
            (away(14), 20, Outcome::Inconclusive),
            (away(14), 6, Outcome::Failed),
            (away(49), 20, Outcome::Failed),
            (lost(30, Allowed::Percent(1.0)), 20, Outcome::Inconclusive),
            (lost(50, Allowed::Percent(1.0)), 20, Outcome::Failed),
            (lost(1, Allowed::Percent(0.0)), 20, Outcome::Failed),
            (lost(1, Allowed::Count(0)), 20, Outcome::Failed),
            (jobs(&[]), 20, Outcome::Inconclusive),
            (jobs(&[]), 6, Outcome::Failed),
            (jobs(&["DENIED"]), 20, Outcome::Failed),
            (Finding::quote("other"), 20, Outcome::Failed),
        ] {
            let result = Check::new("s", "c", "p").failed(finding.clone()).at(20_000);
            assert_eq!(
                unless_overloaded(result, &readings(runnable), 50_000_000).outcome,
                expected,
                "{finding:?} {runnable}"
            );
        }
        let held = Check::new("s", "c", "p").passed(away(3)).at(20_000);
        assert_eq!(unless_overloaded(held.clone(), &readings(20), 50_000_000), held);
    }

    #[test]
    fn pressure_while_requests_are_in_flight_explains_their_failure_and_later_pressure_does_not() {
        for (busy_from, expected) in [(16, Outcome::Inconclusive), (25, Outcome::Failed)] {
            let failed = FailedRequests { failed: 3, of: 68, limit_percent: 1.0, in_short_bursts: true };
            let result = Check::new("s", "c", "p").failed(failed).at(20_000);
            let outcome = unless_overloaded(result, &readings_from(busy_from, 40), 50_000_000).outcome;
            assert_eq!(outcome, expected, "{busy_from}");
        }
    }
}
