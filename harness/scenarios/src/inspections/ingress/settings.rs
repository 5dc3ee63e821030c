//! Checks Ingress settings other than routing: certificates, CORS and rate limits. Other annotations are judged in
//! `promises`.

use super::certificates::{self, CertificateInSecret, Host};
use super::cors;
use super::kinds::{CERTIFICATE_FITS, CORS_AS_SET, RATE_LIMITED};
use super::promises::{NoSilence, Promises};
use super::proxy::{Burst, Proxy};
use super::rate::{self, Limit};
use super::results::{IngressMistake, as_set, check, entries, has, record};
use super::table::{ANNOTATIONS, Annotations, Owner, Route};
use gauntlet_cluster::access::error_message;
use gauntlet_engine::ResultContext;
use gauntlet_findings::finding::RequestFailed;
use gauntlet_findings::words::list;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::pattern;
use gauntlet_model::contract::policy::Ingress;
use gauntlet_recording::{Check, CheckResult};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use rustls::pki_types::UnixTime;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

findings! {
    RateLimitTooHigh { per_second: u32 } = "rate-limit-too-high"
        => format!("one client cannot exceed the limit of {per_second} requests per second");
    CertificatesNotRead { hosts: Vec<String> } = "certificates-not-read"
        => format!("the Secret with the certificate for {} is absent or cannot be read", list(hosts));
    pub CertificateUnreadable { secret: String, message: String } = "certificate-unreadable"
        => format!("skipped: the certificate in the Secret {secret}: {message}");
    #[derive(Deserialize)]
    CertificateMissing { secret: String } = "certificate-missing"
        => format!("skipped: the certificate in the Secret {secret}, which the manifests do not contain");
    RateLimitWithoutLoad { ingress: String } = "rate-limit-without-load" => format!(
            "skipped: whether the rate limit of the Ingress {ingress} allows its clients' load; that needs a \
             contract with `requestsPerSecond` on an endpoint for its host"
        );
    RateLimitNotTried { ingress: String, per_second: u32 } = "rate-limit-not-tried" => format!(
            "skipped: the rate limit of the Ingress {ingress}, since one client cannot reach {per_second} requests \
             per second"
        );
    NoCertificate = "no-certificate"
        => "it has no certificate: it names no Secret, or one that nothing in the manifests creates";
}

/// How long to retry a burst below the limit, since earlier requests count against the limit for a while.
const LIMIT_RESETS_WITHIN: Duration = Duration::from_secs(20);

/// Judges the annotations of an Ingress on routes where pods answer. `why_not_idle` is the reason, if any, not to leave
/// a connection idle for more than a minute.
pub async fn annotations(
    ctx: &ResultContext,
    proxy: &Proxy<'_>,
    ingress: Owner<'_>,
    routes: &[&Route],
    why_not_idle: Option<NoSilence>,
) {
    let Some(first) = routes.first() else { return };
    let (_, name) = ingress;
    let promised = entries(ctx, ingress).into_iter();
    let wanted = wanted(&first.annotations, promised.flat_map(|promised| &promised.annotations));
    Promises { ctx, proxy, ingress, routes, wanted: &wanted }.judge(why_not_idle).await;
    let preflights = cors::preflights(&wanted);
    let cors_check = || check(ctx, ingress, CORS_AS_SET, has("enable-cors"));
    if let Some(mistake) = cors::without_effect(&wanted) {
        ctx.record(cors_check().failed(IngressMistake { mistake }));
    } else if !preflights.is_empty() {
        let check = cors_check();
        record(ctx, ingress, answers_preflights(proxy, &check, &wanted, &preflights, routes).await);
    }
    let rate_check = || check(ctx, ingress, RATE_LIMITED, has("limit-rps"));
    let load = load(ctx, first);
    let too_strict = || rate::too_strict(&first.annotations, load?);
    if let Some(mistake) = rate::mistake(&first.annotations).or_else(too_strict) {
        return ctx.record(rate_check().failed(IngressMistake { mistake }));
    }
    if load.is_none() && rate::wanted(&wanted).is_some() {
        ctx.remark(RateLimitWithoutLoad { ingress: name.to_owned() });
    }
    match rate::wanted(&wanted) {
        Some(limit) if limit.can_be_exceeded() => {
            record(ctx, ingress, limits(ctx, proxy, &rate_check(), limit, &first.url()).await);
        }
        Some(Limit { rate: per_second, .. }) => {
            ctx.remark(RateLimitNotTried { ingress: name.to_owned(), per_second });
            ctx.record(rate_check().skipped(RateLimitTooHigh { per_second }));
        }
        None => {}
    }
}

/// The number of requests per second that clients send to the route's host, according to the contract.
fn load(ctx: &ResultContext, route: &Route) -> Option<u32> {
    let deployment = ctx.overlay_contract();
    let asked = deployment
        .endpoints()
        .filter_map(|endpoint| Some((endpoint.url.as_ref()?.value.as_str(), endpoint.requests_per_second?)));
    rate::load(asked, route.host.as_deref()?)
}

/// The intended annotations of an Ingress: the `deployed` ones, except that a `promised` value from the contract
/// replaces a deployed value that is missing or does not match it.
fn wanted<'a>(deployed: &Annotations, promised: impl Iterator<Item = (&'a String, &'a String)>) -> Annotations {
    let mut wanted = deployed.clone();
    for (name, value) in promised {
        let Some(name) = name.strip_prefix(ANNOTATIONS) else { continue };
        // A limit of zero disables rate limiting, so it does not count as "any limit".
        let is_kept = |found: &String| pattern::matches(value, found) && !(name == "limit-rps" && found == "0");
        if !wanted.get(name).is_some_and(is_kept) {
            wanted.insert(name.to_owned(), value.clone());
        }
    }
    wanted
}

/// Sends one preflight per host and origin.
pub async fn answers_preflights(
    proxy: &Proxy<'_>,
    check: &Check,
    wanted: &Annotations,
    preflights: &[cors::Preflight],
    routes: &[&Route],
) -> CheckResult {
    let mut hosts = BTreeSet::new();
    let mut mistakes = BTreeMap::new();
    let urls: Vec<String> =
        routes.iter().filter(|route| hosts.insert(route.host.as_deref())).map(|route| route.url()).collect();
    for url in urls {
        for preflight in preflights {
            let answer = match proxy.preflight(&url, &preflight.origin).await {
                Ok(answer) => answer,
                Err(why) => return check.inconclusive(RequestFailed { url, message: why.to_string() }),
            };
            if let Some(mistake) = cors::mistake(wanted, preflight, &answer) {
                mistakes.entry(url.clone()).or_insert_with(|| vec![mistake]);
            }
        }
    }
    as_set(check, mistakes)
}

/// Sends a burst below the rate limit, then one above it.
pub async fn limits(ctx: &ResultContext, proxy: &Proxy<'_>, check: &Check, limit: Limit, url: &str) -> CheckResult {
    let count = limit.below();
    let poll = async || match proxy.burst(url, count).await {
        Ok(Burst { refused: 0, .. }) => Ok(Ok(())),
        Ok(sent) => Err(sent),
        Err(why) => Ok(Err(why)),
    };
    let what = format!("requests below the limit of {url} to be let in");
    let sent = match ctx.poll_until(&what, LIMIT_RESETS_WITHIN, poll).await {
        Ok(Ok(())) => proxy.burst(url, limit.above()).await,
        Ok(Err(why)) => Err(why),
        Err(late) => return check.failed(limit.seen(count, &late.last_seen)),
    };
    match sent {
        Ok(sent) => {
            let (outcome, finding) = limit.judge(&sent);
            check.with_outcome(outcome, finding)
        }
        Err(why) => check.inconclusive(RequestFailed { url: url.to_owned(), message: why.to_string() }),
    }
}

/// Judges the certificates that the cluster has for the hosts of all Ingresses.
pub async fn certificates(ctx: &ResultContext) {
    let mut judged = Vec::new();
    let mut hosts = certificates::hosts(ctx.deployed_objects());
    let all = certificates::all_hosts(ctx.deployed_objects());
    let mut plain: BTreeSet<Owner<'_>> = all.iter().map(Host::owner).collect();
    plain.retain(|ingress| hosts.iter().all(|host| host.owner() != *ingress));
    for ingress in plain {
        record_absent_certificate(ctx, ingress);
    }
    hosts.retain(|host| is_judged(ctx, host));
    for host in &hosts {
        let found = mistakes(ctx, host).await;
        if let Some(CertificateMissing { secret }) = &found.as_ref().err().and_then(Finding::read)
            && !certificates::is_requested(&[ctx.deployed_objects(), ctx.left_out()].concat(), host, secret)
            && record_absent_certificate(ctx, host.owner())
        {
            continue;
        }
        judged.push((host, found.map_err(|remark| ctx.remark(remark)).ok()));
    }
    for (ingress, hosts) in by_ingress(judged) {
        let check = check(ctx, ingress, CERTIFICATE_FITS, |promised| promised.tls.is_some());
        ctx.record(hosts.judge(&check));
    }
}

/// Records a failure if the contract promises a certificate for this Ingress. Returns whether it does.
fn record_absent_certificate(ctx: &ResultContext, ingress: Owner<'_>) -> bool {
    let is_promised = |entry: &Ingress| entry.tls.is_some() && entry.promise.is_some();
    let has_promise = entries(ctx, ingress).into_iter().any(is_promised);
    if has_promise {
        ctx.record_absent(check(ctx, ingress, CERTIFICATE_FITS, is_promised), NoCertificate);
    }
    has_promise
}

/// The hosts of one Ingress that have no good certificate.
#[derive(Default)]
struct HostsWithoutCertificate {
    mistakes: BTreeMap<String, Vec<Finding>>,
    /// Hosts whose Secret is absent or unreadable.
    unreadable: Vec<String>,
}

impl HostsWithoutCertificate {
    /// The check passes only if the certificate of every host was read.
    fn judge(self, check: &Check) -> CheckResult {
        match self.mistakes.is_empty() && !self.unreadable.is_empty() {
            true => check.skipped(CertificatesNotRead { hosts: self.unreadable }),
            false => as_set(check, self.mistakes),
        }
    }
}

/// Groups hosts by their Ingress. Each host comes with its findings, or `None` if its certificate was not read.
fn by_ingress(judged: Vec<(&Host, Option<Vec<Finding>>)>) -> BTreeMap<Owner<'_>, HostsWithoutCertificate> {
    let mut found: BTreeMap<_, HostsWithoutCertificate> = BTreeMap::new();
    for (host, mistakes) in judged {
        let ingress_hosts = found.entry(host.owner()).or_default();
        match mistakes {
            None => ingress_hosts.unreadable.push(host.name.clone()),
            Some(mistakes) if mistakes.is_empty() => {}
            Some(mistakes) => drop(ingress_hosts.mistakes.insert(host.name.clone(), mistakes)),
        }
    }
    found
}

/// Whether to judge the certificate of a host. A host that no `tls` entry names is judged only if the contract promises
/// TLS for that host. A certificate that the run generated is judged only if the contract promises TLS for the Ingress.
pub fn is_judged(ctx: &ResultContext, host: &Host) -> bool {
    let deployment = ctx.overlay_contract();
    let mut promised = entries(ctx, host.owner()).into_iter().filter(|entry| entry.tls.is_some());
    if !host.is_named {
        return promised.any(|entry| entry.host.as_deref() == Some(host.name.as_str()));
    }
    let is_generated = deployment.certificates().any(|made| host.secrets.contains(&made.secret.value));
    // A generated certificate covers only the contract's hosts. So a wildcard host is judged only if the contract names
    // that very wildcard.
    !is_generated || promised.any(|entry| !host.name.starts_with('*') || entry.host.as_ref() == Some(&host.name))
}

/// Why none of a host's Secrets has a certificate that clients accept. Empty if any Secret has such a certificate.
///
/// # Errors
/// The name of a Secret, and why its certificate could not be read.
async fn mistakes(ctx: &ResultContext, host: &Host) -> Result<Vec<Finding>, Finding> {
    let api: Api<Secret> = Api::namespaced(ctx.access().client.clone(), &host.namespace);
    let mut mistakes = Vec::new();
    for name in &host.secrets {
        let secret = api.get_opt(name).await.map_err(|error| {
            Finding::from(CertificateUnreadable { secret: name.clone(), message: error_message(&error) })
        })?;
        let secret = secret.ok_or_else(|| Finding::from(CertificateMissing { secret: name.clone() }))?;
        let data = secret.data.unwrap_or_default();
        let value = |key: &str| data.get(key).map(|value| value.0.as_slice());
        match certificates::problem(value("tls.crt"), value("tls.key"), &host.name, UnixTime::now()) {
            None => return Ok(vec![]),
            Some(problem) => mistakes.push(Finding::from(CertificateInSecret { secret: name.clone(), problem })),
        }
    }
    Ok(mistakes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inspections::ingress::certificates::CertificateProblem;
    use crate::inspections::ingress::table::tests::annotations;
    use gauntlet_findings::Outcome;

    #[test]
    fn promised_annotations_override_differing_ones() {
        let promised = annotations(&[
            ("nginx.ingress.kubernetes.io/enable-cors", "true"),
            ("nginx.ingress.kubernetes.io/limit-rps", "*"),
            ("other.example/x", "y"),
        ]);
        for (deployed, expected) in [
            (annotations(&[("limit-rps", "10")]), annotations(&[("enable-cors", "true"), ("limit-rps", "10")])),
            (annotations(&[("limit-rps", "0")]), annotations(&[("enable-cors", "true"), ("limit-rps", "*")])),
            (annotations(&[("enable-cors", "yes")]), annotations(&[("enable-cors", "true"), ("limit-rps", "*")])),
        ] {
            assert_eq!(wanted(&deployed, promised.iter()), expected);
        }
    }

    #[test]
    fn certificates_of_an_ingress_hold_only_if_all_were_read() {
        let host = |namespace: &str| Host {
            ingress: "shop".to_owned(),
            namespace: namespace.to_owned(),
            name: "shop.example".to_owned(),
            is_named: true,
            secrets: vec!["tls".to_owned()],
        };
        // Two Ingresses with the same name.
        let a = host("a");
        let b = host("b");
        let problem = CertificateProblem::NoCertificate;
        let wrong = Some(vec![Finding::from(CertificateInSecret { secret: "tls".to_owned(), problem })]);
        let check = Check::new("ingress.routes", CERTIFICATE_FITS, "tls");
        for (judged, expected) in [
            (vec![(&a, Some(vec![])), (&b, wrong.clone())], &[Outcome::Passed, Outcome::Failed][..]),
            (vec![(&a, None)], &[Outcome::Skipped]),
            (vec![(&a, Some(vec![])), (&a, None)], &[Outcome::Skipped]),
            (vec![(&a, wrong.clone()), (&a, None)], &[Outcome::Failed]),
        ] {
            let found: Vec<Outcome> =
                by_ingress(judged).into_values().map(|judged| judged.judge(&check).outcome).collect();
            assert_eq!(found, expected);
        }
    }
}
