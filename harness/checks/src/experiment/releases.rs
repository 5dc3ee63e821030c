//! The checks of releases and of renewed certificates: what a change has brought about.

use super::answer::{Answer, Excuse, Undecided};
use super::facts::Facts;
use super::pods::new_pods;
use super::reader::Reader;
use super::recording::{Login, ReleaseChanges};
use super::terms::{SHORTEST_LIMIT, StatedLimits, Terms};
use crate::certificates::{NEW_CERTIFICATE_SERVED, Presented};
use crate::input::Dataset;
use crate::releases::{Answering, Changes, KeptPods, NOTHING_CHANGES, SERVED_BY_RELEASE};
use crate::step::StepResult;
use gauntlet_findings::built_in_check::{KEEPS_DATA, RESTARTS};
use gauntlet_findings::findings;
use gauntlet_findings::words::list;
use gauntlet_recording::{Subject, check_kinds};
use std::time::Duration;

check_kinds! {
    ACCESS_KEPT = "access-kept", "a new client can use {subject}{after}",
        "a new client cannot use {subject}{after}: {finding}";
    pub DATA_KEPT = "data-kept", "stored data is kept{after}", "{subject} has lost data{after}: {finding}";
    SETTINGS_IN_EFFECT = "settings-in-effect", "pods run with the ConfigMaps and Secrets of the new release";
    ROLLBACK_POSSIBLE = "rollback-possible", "a bad release of {subject} can be rolled back";
    pub NEEDS_NO_SPARE_NODE = "needs-no-spare-node", "pods of {subject} are replaced without a spare node",
        "{subject} needs a spare node: {finding}";
}

findings! {
    AccessLost { changed: Vec<String>, message: String } = "access-lost" => match changed.is_empty() {
        true => message.clone(),
        false => format!("{} changed, and {message}", list(changed)),
    };
    NoAccessBefore { message: String } = "no-access-before" => format!("no client could use it before: {message}");
    pub NoCertificateServed = "no-certificate-served"
        => "no port presents a certificate from a Secret that can be changed";
}

type Judged = Result<(), Undecided>;

fn changes<'a>(reader: &Reader<'a>) -> Result<&'a ReleaseChanges, Undecided> {
    reader.sampled(&reader.interval.observed.changes, "the Secrets and the templates of pods")
}

pub fn nothing_changes(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let ReleaseChanges { secrets, templates, .. } = changes(reader)?;
    answer.input(Changes {
        check: reader.check(NOTHING_CHANGES),
        secrets: secrets.clone(),
        templates: templates.clone(),
    });
    Ok(())
}

/// Running clients keep their old credentials, so a new client logs in to each store if a Secret has changed.
pub fn release_in_effect(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let changes = changes(reader)?;
    let logins = reader.sampled(&reader.interval.observed.logins, "a new client of each store")?;
    answer.input(Answering { check: reader.check(SERVED_BY_RELEASE), services: changes.answering.clone() });
    if reader.interval.observed.is_release_up {
        logins.iter().for_each(|login| judge_login(reader, login, answer));
        answer.input(KeptPods { check: reader.check(SETTINGS_IN_EFFECT), workloads: changes.kept.clone() });
    }
    Ok(())
}

/// Judges even if the system has not recovered, since a changed password may be the reason why pods do not start.
pub fn data_kept(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for login in reader.sampled(&reader.interval.observed.datasets, "a new client of each store")? {
        judge_login(reader, login, answer);
        let Some(read) = login.read.clone() else { continue };
        let store = reader.facts.deployment.stores().find(|store| store.name.value == login.store);
        let promise = store.and_then(|store| store.durability()).map_or(KEEPS_DATA.id, |promise| promise.as_str());
        answer.input(Dataset { check: reader.situated(DATA_KEPT, promise).about(Subject::store(&login.store)), read });
    }
    Ok(())
}

/// On an overloaded machine, probes may time out and take a pod out of its Service.
fn judge_login(reader: &Reader<'_>, login: &Login, answer: &mut Answer) {
    let check = reader.check(ACCESS_KEPT).about(Subject::store(&login.store));
    match login.refusal.clone() {
        Some(message) if login.was_refused_before => answer.result(check.inconclusive(NoAccessBefore { message })),
        refusal => {
            let failure = refusal.map(|message| AccessLost { changed: login.changed.clone(), message }.into());
            let excuse = Excuse::SlowProbes { namespace: login.namespace.clone(), pods: login.pods.clone() };
            answer.excusable(StepResult::new(check, failure), excuse);
        }
    }
}

pub fn rollback_possible(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for (name, obstacle) in &reader.interval.observed.rollbacks {
        let check = reader.check_for(ROLLBACK_POSSIBLE, &reader.interval.terms.promise).about(Subject::workload(name));
        answer.input(StepResult::new(check, obstacle.clone()));
    }
    Ok(())
}

pub fn needs_no_spare_node(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    for (workload, finding) in reader.sampled(&reader.interval.observed.on_spare_node, "the nodes of the new pods")? {
        let check = reader.check_for(NEEDS_NO_SPARE_NODE, RESTARTS.id).about(Subject::workload(workload));
        answer.result(check.warning(finding.clone()));
    }
    let end = reader.recording.state_at(reader.recovery()?.at_us);
    if reader.before().workloads.iter().any(|old| old.is_serving && new_pods(old, end).next().is_some()) {
        answer.nothing_found();
    }
    Ok(())
}

/// Requires even a Service with a single replica to keep serving.
pub fn serves_during_renewal(facts: &Facts<'_>, terms: &mut Terms) {
    for name in &facts.served_during_renewals {
        terms.limits.push(StatedLimits::unavailability(name, &terms.promise, SHORTEST_LIMIT));
    }
}

pub fn new_certificate_served(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let observed = &reader.interval.observed;
    let servers = observed.servers.as_ref().ok_or_else(|| Undecided::Lacks("the new certificates".to_owned()))?;
    let promise = observed.renewal.as_ref().map_or(&reader.interval.terms.promise, |renewal| &renewal.promise);
    let check = reader.situated(NEW_CERTIFICATE_SERVED, promise);
    if servers.is_empty() && !observed.renewal.as_ref().is_some_and(|renewal| renewal.has_failed) {
        answer.result(check.inconclusive(NoCertificateServed));
    }
    for server in servers {
        answer.input(Presented {
            check: check.clone().about(Subject::workload(&server.workload)),
            secret: server.secret.clone(),
            port: server.port,
            is_reissued: server.is_reissued,
            behind: server.behind.clone(),
            after: Duration::from_micros(server.at_us.saturating_sub(reader.injected_us())),
        });
    }
    Ok(())
}

/// Each renewal procedure of the contract must work without the others, so the step is repeated for each.
pub fn every_renewal_tried(reader: &Reader<'_>, _: &mut Answer) -> Judged {
    let has_more = reader.interval.observed.renewal.as_ref().is_some_and(|renewal| !renewal.is_last);
    if reader.recovery()?.has_recovered && has_more && !reader.interval.is_last_attempt {
        return Err(Undecided::Attempt);
    }
    Ok(())
}
