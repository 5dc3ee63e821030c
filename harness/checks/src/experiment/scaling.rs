//! The checks that autoscalers add and remove pods, and the conditions under which their loads have settled.

use super::answer::{Answer, Undecided};
use super::reader::Reader;
use super::recording::{ClusterState, Effect, LoadedAutoscaler, WorkloadState};
use crate::autoscalers::{
    MAXIMUM_STARTS, Maximum, Pace, READY_WITHIN, Removals, SCALE_UP_PACE, SCALES_IN, SCALES_OUT, STALLED_AFTER, ScaleUp,
};
use crate::scaling::down::{ScaleDown, ScaledDown};
use crate::startup::StartupCause;
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::seconds;
use gauntlet_findings::{Finding, findings};
use gauntlet_recording::Check;
use serde_json::Value;
use std::time::Duration;

findings! {
    SlowScaleUp { after_us: u64, pods: u32, most: u32 } = "slow-scale-up" => {
        let after = seconds(*after_us);
        format!("its autoscaler scales up too slowly for the test's timeout: {pods} of {most} pods after {after}")
    };
    PodsStillNeeded = "pods-still-needed" => "the autoscaler's metrics require these pods even without the load";
    NoPodAdded { after_us: u64 } = "no-pod-added"
        => format!("no pod was added within {} under load, so that none could be removed", seconds(*after_us));
}

/// The timeout for reaching the maximum. By default, an autoscaler can at least double the number of pods every 15 s.
const SCALED_WITHIN: Duration = Duration::from_secs(300);

/// The timeout for the first added pod. By default, an autoscaler adds pods as soon as it sees the load.
pub const ADDED_WITHIN: Duration = Duration::from_secs(90);

/// The autoscalers whose load has this effect, and has settled.
pub(super) fn loaded<'a>(reader: &Reader<'a>, effect: Effect) -> impl Iterator<Item = &'a LoadedAutoscaler> {
    let all = reader.interval.observed.autoscalers.iter();
    all.filter(move |(of, _)| *of == effect).map(|(_, autoscaler)| autoscaler)
}

impl LoadedAutoscaler {
    pub(super) fn state<'s>(&self, state: &'s ClusterState) -> Option<&'s WorkloadState> {
        state.workload(&self.namespace, &self.workload)
    }

    fn until_us(&self, reader: &Reader<'_>) -> u64 {
        self.course.settled_us.unwrap_or(reader.now_us)
    }

    /// Each desired number of pods between these times, with the time after which it was first seen.
    fn steps(&self, reader: &Reader<'_>, from_us: u64, to_us: u64) -> Vec<(Duration, u32)> {
        let states = reader.recording.states_since(from_us).iter().take_while(|state| state.at_us <= to_us);
        let wanted = states.filter_map(|state| {
            let wanted = u32::try_from(self.state(state)?.wanted?).ok()?;
            Some((Duration::from_micros(state.at_us.saturating_sub(from_us)), wanted))
        });
        let mut steps: Vec<(Duration, u32)> = wanted.collect();
        steps.dedup_by_key(|(_, wanted)| *wanted);
        steps
    }

    /// The most pods that the autoscaler has wanted, and when it had reached its maximum or stopped adding pods.
    fn growth(&self, reader: &Reader<'_>) -> Result<(u32, u64), Undecided> {
        let loaded_us = self.course.loaded_us;
        let mut most = self.before;
        let mut limit = STALLED_AFTER;
        for (after, wanted) in self.steps(reader, loaded_us, self.until_us(reader)) {
            if after <= limit && wanted >= self.maximum {
                return Ok((wanted, loaded_us + micros(after)));
            }
            if after <= limit && wanted > most {
                most = wanted;
                limit = SCALED_WITHIN.min(after + STALLED_AFTER);
            }
        }
        if reader.now_us < loaded_us + micros(limit) {
            return Err(Undecided::Lacks(format!("{most} of {}", self.maximum)));
        }
        Ok((most, loaded_us + micros(limit)))
    }

    /// What the workload lacks when the time for its maximum of ready pods has passed. `None` if all were ready.
    fn shortfall(&self, reader: &Reader<'_>, from_us: u64) -> Result<Option<String>, Undecided> {
        let limit_us = from_us + micros(READY_WITHIN);
        let mut lacking = String::new();
        for state in reader.recording.states_since(from_us).iter().take_while(|state| state.at_us <= limit_us) {
            let Some(WorkloadState { wanted: Some(wanted), pods, .. }) = self.state(state) else { continue };
            let ready = pods.iter().filter(|pod| pod.is_ready).count();
            if ready >= *wanted {
                return Ok(None);
            }
            let refusal = self.course.obstacles.iter().find_map(|cause| match cause {
                StartupCause::PodsRefused { message } => Some(message),
                _ => None,
            });
            lacking = match refusal.or(pods.iter().find_map(|pod| pod.problem.as_ref())) {
                Some(why) => format!("{ready} of {wanted} pods are ready: {why}"),
                None => format!("{ready} of {wanted} pods are ready"),
            };
        }
        if reader.now_us < limit_us { Err(Undecided::Lacks(lacking)) } else { Ok(Some(lacking)) }
    }

    /// Whether a pod was unready for the whole second half of the wait that began at `from_us`. A pod that a quota
    /// admitted later has not had the time to start.
    fn has_overdue_pod(&self, reader: &Reader<'_>, from_us: u64) -> bool {
        let states = reader.recording.states_since(from_us + micros(READY_WITHIN / 2)).iter();
        let states = states.take_while(|state| state.at_us <= from_us + micros(READY_WITHIN));
        let unready = |state: &ClusterState| -> Vec<String> {
            let pods = self.state(state).into_iter().flat_map(WorkloadState::staying);
            pods.filter(|pod| !pod.is_ready).map(|pod| pod.uid.clone()).collect()
        };
        let unready: Vec<Vec<String>> = states.map(unready).collect();
        unready.iter().flatten().any(|pod| unready.iter().all(|pods| pods.contains(pod)))
    }

    /// Holds once all pods of the maximum are ready, the autoscaler has stalled, or the time for either has passed.
    pub fn has_scaled_up(&self, reader: &Reader<'_>) -> Result<(), Undecided> {
        let (wanted, at_us) = self.growth(reader)?;
        if wanted >= self.maximum {
            self.shortfall(reader, at_us)?;
        }
        Ok(())
    }

    /// Holds if the autoscaler has added a pod under the load.
    pub fn has_added(&self, reader: &Reader<'_>) -> Result<(), Undecided> {
        let steps = self.steps(reader, self.course.loaded_us, self.course.unloaded_us.unwrap_or(reader.now_us));
        if steps.iter().all(|(_, wanted)| *wanted <= self.before) {
            return Err(Undecided::Lacks("no pod was added".to_owned()));
        }
        Ok(())
    }

    /// Holds once the scale-down has ended or has broken its rules, or if there is no pod to remove.
    pub fn has_scaled_down(&self, reader: &Reader<'_>) -> Result<(), Undecided> {
        let removals = self.removals(reader);
        if self.has_added(reader).is_err() || outcome(&removals).is_some() {
            return Ok(());
        }
        let wanted = removals.steps.last().map_or(0, |(_, wanted)| *wanted);
        Err(Undecided::Lacks(format!("{wanted} pods, and its minimum is {}", self.minimum)))
    }

    fn removals(&self, reader: &Reader<'_>) -> Removals {
        let to_us = self.until_us(reader);
        let from_us = self.course.unloaded_us.unwrap_or(to_us);
        let (promise, rules) = self.rules.clone().unwrap_or((self.check.promise.clone(), Value::Null));
        Removals {
            check: Check { promise, ..self.check.named(SCALES_IN) },
            rules,
            steps: self.steps(reader, from_us, to_us),
            minimum: self.minimum,
            now: Duration::from_micros(to_us.saturating_sub(from_us)),
        }
    }
}

fn outcome(removals: &Removals) -> Option<ScaledDown> {
    ScaleDown::from_rules(&removals.rules).judge(&removals.steps, removals.minimum, removals.now)
}

/// The pods at the maximum show that quotas, nodes and placement rules leave room for that many. The rate is judged
/// only if the contract promises one, because the check would otherwise only test Kubernetes' own controller.
pub fn scales_out(reader: &Reader<'_>, answer: &mut Answer) -> Result<(), Undecided> {
    let began_us = reader.interval.began_us;
    for autoscaler in loaded(reader, Effect::HighLoad) {
        let LoadedAutoscaler { check, before, maximum, course, .. } = autoscaler;
        let (wanted, at_us) = autoscaler.growth(reader)?;
        answer.input(ScaleUp {
            check: check.named(SCALES_OUT),
            before: before.cast_signed(),
            wanted: wanted.cast_signed(),
        });
        if wanted <= *before {
            continue;
        }
        if let Some((promise, rules)) = autoscaler.rules.clone() {
            answer.input(Pace {
                check: Check { promise, ..check.named(SCALE_UP_PACE) },
                rules,
                steps: autoscaler.steps(reader, began_us, at_us),
                maximum: *maximum,
                loaded: Duration::from_micros(course.loaded_us.saturating_sub(began_us)),
                now: Duration::from_micros(at_us.saturating_sub(began_us)),
                now_us: at_us,
            });
        }
        let check = check.named(MAXIMUM_STARTS);
        if wanted < *maximum {
            let after_us = at_us - course.loaded_us;
            answer.result(check.inconclusive(SlowScaleUp { after_us, pods: wanted, most: *maximum }));
            continue;
        }
        let quota = match &course.obstacles[..] {
            [only] if only.is_quota() && !autoscaler.has_overdue_pod(reader, at_us) => {
                Some(Finding::from(only.clone()))
            }
            _ => None,
        };
        answer.input(Maximum {
            check,
            shortfall: autoscaler.shortfall(reader, at_us)?,
            lacks_only_room: !course.obstacles.is_empty() && course.obstacles.iter().all(lacks_room),
            quota,
            is_simulated: autoscaler.has_simulated_nodes,
        });
    }
    Ok(())
}

/// Only the scheduler's message distinguishes insufficient resources from an unsatisfiable placement rule.
fn lacks_room(cause: &StartupCause) -> bool {
    matches!(cause, StartupCause::NotScheduled { message } if message.contains("Insufficient "))
}

pub fn scales_in(reader: &Reader<'_>, answer: &mut Answer) -> Result<(), Undecided> {
    for autoscaler in loaded(reader, Effect::ModerateLoad) {
        let removals = autoscaler.removals(reader);
        if autoscaler.has_added(reader).is_err() {
            answer.result(removals.check.inconclusive(NoPodAdded { after_us: micros(ADDED_WITHIN) }));
        } else if autoscaler.course.wants_no_fewer && matches!(outcome(&removals), Some(ScaledDown::TooLate(..))) {
            answer.result(removals.check.inconclusive(PodsStillNeeded));
        } else {
            answer.input(removals);
        }
    }
    Ok(())
}
