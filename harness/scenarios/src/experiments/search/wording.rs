//! Describes a schedule and its consequence in one sentence. Does no I/O.

use crate::experiments::schedule::{Condition, Step, TimedFault};
use gauntlet_faults::Fault;
use gauntlet_faults::kinds::calls::{Calls, CallsAre};
use gauntlet_faults::target::Target;
use gauntlet_model::Situation;
use gauntlet_recording::{Check, CheckResult};

const THESE_FAULTS: Situation = Situation::unplanned("these-faults", "during these faults", "after these faults");

/// Describes a finding, for example:
/// `while db crashes and is kept down for 5 s, 3 s into that, web is killed: 13 acknowledged records are lost`
pub fn finding(steps: &[Step], failure: Option<&CheckResult>) -> String {
    let faults = steps.iter().map(step).collect::<Vec<String>>().join("; then ");
    let Some(failure) = failure else { return faults };
    let named =
        CheckResult { check: Check { situation: Some(THESE_FAULTS), ..failure.check.clone() }, ..failure.clone() };
    let seen = || format!("expected: {}; seen: {}", named.check.title(), named.finding);
    format!("{faults}: {}", named.failure().unwrap_or_else(seen))
}

/// Describes a step, for example: `while db crashes and is kept down for 5 s, 3 s into that, web is killed`
pub fn step(step: &Step) -> String {
    let Some((first, others)) = step.faults.split_first() else { return String::new() };
    let begins_within = |next: &TimedFault| {
        let delay = next.timing.plus.map(|time| time.0).unwrap_or_default();
        next.timing.after.is_none() && first.timing.length.is_some_and(|length| delay < length.0)
    };
    let is_enclosing = others.first().is_some_and(|next| begins_within(next));
    let mut text = format!("{}{}", if is_enclosing { "while " } else { "" }, clause(first));
    for (index, timed) in others.iter().enumerate() {
        let delay = timed.timing.plus.map(|time| time.in_words());
        text += &match (is_enclosing && index == 0, &timed.timing.after, delay) {
            (true, _, Some(delay)) => format!(", {delay} into that, {}", clause(timed)),
            (true, _, None) => format!(", {}", clause(timed)),
            (false, Some(_), _) => format!(", and when that has ended {}", clause(timed)),
            (false, None, Some(delay)) => format!(", and {delay} later {}", clause(timed)),
            (false, None, None) => format!(", and at once {}", clause(timed)),
        };
    }
    text
}

fn clause(timed: &TimedFault) -> String {
    let end = match (&timed.timing.until, timed.timing.length) {
        (Some(Condition::NewPrimary(_)), _) => " until there is a new primary".to_owned(),
        // Omit the length of a node fault. It lasts until its effect is proven or its drain is done, even if its `for`
        // is shorter.
        _ if timed.fault.nodes().is_some() => String::new(),
        (_, Some(length)) if length.0.is_zero() => " for an instant".to_owned(),
        (_, Some(length)) => format!(" for {}", length.in_words()),
        (_, None) => String::new(),
    };
    what(&timed.fault) + &end
}

fn what(fault: &Fault) -> String {
    let pods = fault.targets().map(pods).collect::<Vec<String>>().join(" and ");
    match fault {
        Fault::Kill(_) => format!("{pods} is killed"),
        Fault::Stop(_) => format!("{pods} is stopped"),
        Fault::Crash(_) => format!("{pods} crashes and is kept down"),
        Fault::Pause(_) => format!("{pods} is paused"),
        Fault::PartitionFromPeers(_) => format!("{pods} is partitioned from its peers"),
        Fault::StopNodeOf(_) => format!("the node of {pods} is without power"),
        Fault::DrainNodeOf(_) => format!("the node of {pods} is drained"),
        Fault::Restart(_) => format!("a rollout of {} begins", fault.workloads().join(" and ")),
        Fault::StartCronJob(cron_job) => format!("{} starts a Job", cron_job.0),
        Fault::DnsOutage => "DNS is down".to_owned(),
        Fault::Calls(Calls { are, .. }) => format!("calls from {} are {}", fault.workloads().join(" to "), calls(*are)),
        other => format!("{} hits {pods}", other.key()),
    }
}

fn calls(are: CallsAre) -> &'static str {
    match are {
        CallsAre::Refused => "refused",
        CallsAre::Unanswered => "unanswered",
        CallsAre::Reset => "reset",
        CallsAre::Delayed(_) => "slow",
        CallsAre::Lossy(_) => "lossy",
    }
}

fn pods(target: &Target) -> String {
    match target {
        Target::One(name) => format!("a pod of {name}"),
        Target::All(name) => format!("every pod of {name}"),
        Target::Majority(name) => format!("a majority of {name}"),
        Target::Primary(name) => format!("the primary of {name}"),
        Target::Replica(name) => format!("a replica of {name}"),
        Target::Each(name) => format!("each pod of {name}"),
        Target::MostSentinels(name) => format!("most Sentinels of {name}"),
        Target::SamePod(_) => "the same pod".to_owned(),
        Target::Pod(name) | Target::Node(name) => name.clone(),
    }
}

#[cfg(test)]
mod tests {
    use crate::experiments::schedule::testing;

    #[test]
    fn a_step_is_one_sentence_that_says_while_only_of_faults_that_overlap() {
        for (faults, expected) in [
            (
                "{crash: db, for: 5s}, {kill: web, plus: 3s}",
                "while a pod of db crashes and is kept down for 5 s, 3 s into that, a pod of web is killed",
            ),
            (
                "{dns-outage, for: 2s}, {kill: {all: web}, plus: 3s}",
                "DNS is down for 2 s, and 3 s later every pod of web is killed",
            ),
            (
                "{pause: {of: {primary: db}}, id: a, until: {new-primary: db}}, {restart: db, after: {ended: a}}",
                "the primary of db is paused until there is a new primary, and when that has ended a rollout of db \
                 begins",
            ),
        ] {
            assert_eq!(super::step(&testing::step(faults)), expected);
        }
    }
}
