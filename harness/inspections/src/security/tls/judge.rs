//! Turns the replies of a store with mutual TLS into check results.

use super::{Exchange, Served};
use gauntlet_cluster::mutual_tls::{Credentials, Reply};
use gauntlet_core::certificate_names::{NameNotCovered, NamesNotCovered};
use gauntlet_core::finding::AsExpected;
use gauntlet_core::property::{Compared, PropertyDifference};
use gauntlet_core::{Check, CheckResult, findings};
use std::collections::{BTreeMap, BTreeSet};

findings! {
    NoEndpoint = "no-endpoint" => "the contract names no endpoint for it";
    NoTlsAnswer { properties: BTreeMap<String, Option<String>> } = "no-tls-answer" => {
        let answers = properties.iter().map(|(property, error)| {
            format!("{property}: {}", error.as_deref().unwrap_or("neither an answer nor a refusal"))
        });
        answers.collect::<Vec<String>>().join("; ")
    };
}

const SECONDS_PER_DAY: u64 = 86_400;

/// Any client served without a certificate of the right authority breaks the promise, regardless of other results.
pub(super) fn clients(check: &Check, exchanges: &[Exchange]) -> CheckResult {
    judge(check, exchanges, |credentials| credentials != Credentials::Expired)
}

/// Like `clients`, for clients with an expired certificate.
pub(super) fn expired(check: &Check, exchanges: &[Exchange]) -> CheckResult {
    judge(check, exchanges, |credentials| credentials == Credentials::Expired)
}

/// Certificates have to cover every name by which clients know their pods.
pub(super) fn names(check: &Check, exchanges: &[Exchange]) -> CheckResult {
    let mut certificates = Vec::new();
    let mut unseen = BTreeMap::new();
    let mut covered = 0;
    for one in exchanges {
        let Some(name) = &one.probe.name else { continue };
        let why = match &one.reply {
            Ok(Reply::Answered) => {
                covered += 1;
                continue;
            }
            Ok(Reply::NameNotCovered { presented }) => {
                certificates.push(NameNotCovered::new(&one.pod, name, presented));
                continue;
            }
            Ok(Reply::Refused(why) | Reply::ServerNotTrusted(why)) | Err(why) => Some(why.clone()),
            Ok(Reply::Silent) => None,
        };
        unseen.insert(format!("the certificate of {} for {name}", one.pod), why);
    }
    match (certificates.is_empty(), unseen.is_empty()) {
        (false, _) => check.broken(NamesNotCovered { certificates }),
        (true, false) => check.unknown(NoTlsAnswer { properties: unseen }),
        (true, true) if covered == 0 => check.unknown(NoEndpoint),
        (true, true) => check.held(AsExpected),
    }
}

/// Every certificate that is served has to be valid for at least `days` in all.
pub(super) fn lifetimes(check: &Check, days: u32, served: &[Served]) -> CheckResult {
    let mut properties = Vec::new();
    let mut differences = Vec::new();
    let mut unseen = BTreeMap::new();
    for one in served {
        let property = format!("validity in days of the certificate of {} on port {}", one.pod, one.port);
        match &one.lifetime {
            Ok(lifetime) => {
                let found = lifetime.as_secs() / SECONDS_PER_DAY;
                if found < u64::from(days) {
                    differences.push(PropertyDifference::new(property.clone(), days.to_string(), found.to_string()));
                }
                properties.push(property);
            }
            Err(why) => {
                unseen.insert(property, Some(why.clone()));
            }
        }
    }
    conclude(check, properties, differences, unseen)
}

/// A deviation from the promise.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Difference {
    /// A client was served that should have been refused.
    Served,
    /// The server's certificate is not trusted, with the reason.
    NotTrusted(String),
}

/// What a reply shows about a property.
#[derive(Debug, PartialEq, Eq)]
enum ReplyMeaning {
    AsPromised,
    Different(Difference),
    /// No conclusion, with the error if there was one.
    Nothing(Option<String>),
}

fn judge(check: &Check, exchanges: &[Exchange], concerns: impl Fn(Credentials) -> bool) -> CheckResult {
    let mut properties = BTreeSet::new();
    let mut unseen = BTreeMap::new();
    // Each difference, with the pods that show it.
    let mut found: BTreeMap<(String, Difference), Vec<String>> = BTreeMap::new();
    for one in exchanges.iter().filter(|one| one.probe.name.is_none() && concerns(one.probe.credentials)) {
        let property = property(one);
        match seen(one, serves_right_certificate(one, exchanges)) {
            ReplyMeaning::AsPromised => {}
            ReplyMeaning::Different(what) => found.entry((property.clone(), what)).or_default().push(one.pod.clone()),
            ReplyMeaning::Nothing(why) => {
                unseen.insert(format!("{property} of {}", one.pod), why);
                continue;
            }
        }
        properties.insert(property);
    }
    let properties: Vec<String> = properties.into_iter().collect();
    let differences: Vec<PropertyDifference> =
        found.into_iter().map(|((property, difference), pods)| describe(property, difference, pods)).collect();
    conclude(check, properties, differences, unseen)
}

/// Any difference breaks the promise. It holds only if every property was observed.
fn conclude(
    check: &Check,
    properties: Vec<String>,
    differences: Vec<PropertyDifference>,
    unseen: BTreeMap<String, Option<String>>,
) -> CheckResult {
    match (differences.is_empty(), unseen.is_empty() && !properties.is_empty()) {
        (false, _) => check.broken(Compared { properties, differences }),
        (true, true) => check.held(Compared { properties, differences }),
        (true, false) => check.unknown(NoTlsAnswer { properties: unseen }),
    }
}

/// Whether the same port of the same pod answers the right certificate.
fn serves_right_certificate(one: &Exchange, exchanges: &[Exchange]) -> bool {
    exchanges.iter().any(|other| {
        (&other.pod, other.probe.port) == (&one.pod, one.probe.port)
            && other.probe.credentials == Credentials::RightCertificate
            && other.probe.name.is_none()
            && other.reply == Ok(Reply::Answered)
    })
}

/// Refusals count only where the right certificate gets an answer.
fn seen(one: &Exchange, serves_right_certificate: bool) -> ReplyMeaning {
    let is_control = one.probe.credentials == Credentials::RightCertificate;
    match &one.reply {
        Ok(Reply::Answered) if is_control => ReplyMeaning::AsPromised,
        Ok(Reply::Answered) => ReplyMeaning::Different(Difference::Served),
        Ok(Reply::ServerNotTrusted(why)) if is_control => ReplyMeaning::Different(Difference::NotTrusted(why.clone())),
        Ok(Reply::Refused(_) | Reply::Silent) if !one.probe.is_promised => ReplyMeaning::AsPromised,
        Ok(Reply::Refused(_)) if !is_control && serves_right_certificate => ReplyMeaning::AsPromised,
        Ok(Reply::Refused(why) | Reply::ServerNotTrusted(why)) | Err(why) => ReplyMeaning::Nothing(Some(why.clone())),
        Ok(Reply::Silent | Reply::NameNotCovered { .. }) => ReplyMeaning::Nothing(None),
    }
}

/// The name of the property that a probe tests.
fn property(one: &Exchange) -> String {
    let who = match one.probe.credentials {
        // Such a port may well serve HTTP, for metrics.
        Credentials::PlainText if !one.probe.is_promised => "the store's own protocol without TLS",
        Credentials::PlainText => "clients without TLS",
        Credentials::NoCertificate => "clients without a certificate",
        Credentials::OtherAuthority => "clients with a certificate of another authority",
        Credentials::Expired => "clients with an expired certificate",
        Credentials::RightCertificate => "the server's certificate",
    };
    format!("{who} on port {}", one.probe.port)
}

fn describe(property: String, difference: Difference, pods: Vec<String>) -> PropertyDifference {
    let (expected, found) = match difference {
        Difference::Served => ("refused", format!("served by {}", pods.join(", "))),
        Difference::NotTrusted(message) => {
            ("valid and signed by the authority that clients know", format!("{message} ({})", pods.join(", ")))
        }
    };
    PropertyDifference::new(property, expected, found)
}

#[cfg(test)]
mod tests {
    use super::super::probes::Probe;
    use super::*;
    use crate::security::tls::MUTUAL_TLS;
    use Credentials::{Expired, NoCertificate, OtherAuthority, PlainText, RightCertificate};
    use gauntlet_core::{Finding, Outcome};
    use gauntlet_stores::stores::redis;
    use std::time::Duration;

    fn check() -> Check {
        Check::new("security.tls", MUTUAL_TLS, "p")
    }

    fn exchange(pod: &str, credentials: Credentials, reply: Result<Reply, String>) -> Exchange {
        let probe = Probe { port: 1, protocol: redis::tls::CLIENTS, credentials, is_promised: true, name: None };
        Exchange { pod: pod.to_owned(), probe, reply }
    }

    fn refused() -> Result<Reply, String> {
        Ok(Reply::Refused("closed".to_owned()))
    }

    fn served() -> Result<Reply, String> {
        Ok(Reply::Answered)
    }

    fn silent() -> Result<Reply, String> {
        Ok(Reply::Silent)
    }

    fn untrusted() -> Result<Reply, String> {
        Ok(Reply::ServerNotTrusted("it has expired".to_owned()))
    }

    #[test]
    fn refusals_count_where_the_right_certificate_is_served() {
        // Replies to clients without TLS, without a certificate, with one of another authority and with the right one,
        // and to one without TLS on another port.
        for (replies, outcome) in [
            ([refused(), refused(), refused(), served(), refused()], Outcome::Held),
            ([refused(), refused(), refused(), served(), silent()], Outcome::Held),
            ([served(), refused(), refused(), served(), refused()], Outcome::Broken),
            ([refused(), served(), refused(), served(), refused()], Outcome::Broken),
            ([refused(), refused(), served(), served(), refused()], Outcome::Broken),
            ([refused(), refused(), refused(), served(), served()], Outcome::Broken),
            ([refused(), untrusted(), untrusted(), untrusted(), refused()], Outcome::Broken),
            ([served(), refused(), refused(), refused(), refused()], Outcome::Broken),
            ([refused(), refused(), refused(), refused(), refused()], Outcome::Unknown),
            ([refused(), refused(), refused(), silent(), refused()], Outcome::Unknown),
            ([refused(), silent(), refused(), served(), refused()], Outcome::Unknown),
            ([refused(), refused(), Err("forbidden".to_owned()), served(), refused()], Outcome::Unknown),
        ] {
            let credentials = [PlainText, NoCertificate, OtherAuthority, RightCertificate, PlainText];
            let mut all: Vec<Exchange> = credentials
                .into_iter()
                .zip(replies)
                .map(|(credentials, reply)| exchange("a", credentials, reply))
                .collect();
            (all[4].probe.port, all[4].probe.is_promised) = (2, false);
            assert_eq!(clients(&check(), &all).outcome, outcome, "{all:?}");
        }
        assert_eq!(clients(&check(), &[]).outcome, Outcome::Unknown);
    }

    #[test]
    fn an_expired_certificate_has_to_be_refused_by_every_pod() {
        for (first, second, control, outcome) in [
            (refused(), refused(), served(), Outcome::Held),
            (refused(), served(), served(), Outcome::Broken),
            (refused(), refused(), refused(), Outcome::Unknown),
            (refused(), Err("the pod is not ready".to_owned()), served(), Outcome::Unknown),
        ] {
            let all = [
                exchange("a", Expired, first),
                exchange("a", RightCertificate, served()),
                exchange("b", Expired, second),
                exchange("b", RightCertificate, control),
                // A different check covers this one.
                exchange("b", PlainText, served()),
            ];
            assert_eq!(expired(&check(), &all).outcome, outcome, "{all:?}");
        }
    }

    #[test]
    fn every_certificate_has_to_last_the_promised_days() {
        let year = 365 * SECONDS_PER_DAY;
        for (seconds, outcome) in [
            (vec![Some(year), Some(2 * year)], Outcome::Held),
            (vec![Some(year), Some(year - 1)], Outcome::Broken),
            (vec![None, Some(1)], Outcome::Broken),
            (vec![Some(year), None], Outcome::Unknown),
            (vec![], Outcome::Unknown),
        ] {
            let result_with = |seconds: Option<u64>| {
                let lifetime = seconds.map(Duration::from_secs).ok_or_else(|| "closed".to_owned());
                Served { pod: "a".to_owned(), port: 1, lifetime }
            };
            let all: Vec<Served> = seconds.into_iter().map(result_with).collect();
            assert_eq!(lifetimes(&check(), 365, &all).outcome, outcome, "{all:?}");
        }
    }

    #[test]
    fn pods_that_serve_the_wrong_clients_are_named() {
        let all = ["a", "b", "c"].map(|pod| exchange(pod, PlainText, if pod == "a" { refused() } else { served() }));
        let Some(Compared { differences, .. }) = clients(&check(), &all).finding.read() else {
            panic!("no differences")
        };
        assert_eq!(differences.len(), 1);
        assert_eq!(differences[0].property, "clients without TLS on port 1");
        assert_eq!(differences[0].found, "served by b, c");
    }

    #[test]
    fn certificates_that_lack_a_name_are_reported_with_their_names() {
        let named = |reply| {
            let mut named = exchange("nats-1", RightCertificate, reply);
            named.probe.name = Some("nats-1.shop.svc".to_owned());
            named
        };
        let lacking = || Ok(Reply::NameNotCovered { presented: vec!["DnsName(\"redis\")".to_owned()] });
        for (replies, outcome) in [
            (vec![served(), served()], Outcome::Held),
            (vec![served(), lacking()], Outcome::Broken),
            (vec![refused(), lacking()], Outcome::Broken),
            (vec![served(), refused()], Outcome::Unknown),
            (vec![served(), untrusted()], Outcome::Unknown),
            (vec![served(), silent()], Outcome::Unknown),
            (vec![], Outcome::Unknown),
        ] {
            let all: Vec<Exchange> = replies.into_iter().map(named).collect();
            assert_eq!(super::names(&check(), &all).outcome, outcome, "{all:?}");
        }
        let result = super::names(&check(), &[named(lacking())]);
        let certificates = vec![NameNotCovered {
            server: "nats-1".to_owned(),
            name: "nats-1.shop.svc".to_owned(),
            covers: vec!["redis".to_owned()],
        }];
        assert_eq!(result.finding, Finding::from(NamesNotCovered { certificates }));
    }
}
