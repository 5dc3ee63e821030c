//! Checks what the annotations of an Ingress promise to clients: the HTTPS redirect, timeouts of idle connections,
//! session affinity and TLS versions.

use super::affinity::{self, Visits};
use super::answers::OtherStatus;
use super::kinds::{HTTPS_REDIRECT, SESSION_AFFINITY, TIMEOUTS_AS_SET, TLS_VERSIONS};
use super::proxy::Proxy;
use super::results::{IngressMistake, IngressMistakes, as_set, check, has, record};
use super::table::{Annotations, Owner, Route};
use super::timeouts::{self, IDLE};
use super::{nginx, redirect, tls_versions};
use gauntlet_cluster::exec::Unanswered;
use gauntlet_engine::ResultContext;
use gauntlet_findings::finding::{NoReadyPod, OneReadyPod, RequestFailed};
use gauntlet_findings::{Finding, findings};
use gauntlet_model::contract::policy::Ingress;
use gauntlet_recording::{Check, CheckKind, CheckResult};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

findings! {
    TimeoutsConfigured { reason: NoSilence } = "timeouts-configured"
        => format!("checked only in the nginx configuration; no idle connection was tested, since {reason}");
    ConnectionEnded { url: String, message: String } = "connection-ended"
        => format!("{url}: {message}, before any timeout of nginx had expired");
}

/// The maximum number of new clients to try until two different pods have answered. A few are nearly always enough.
const NEW_CLIENTS: usize = 20;

/// How many requests the returning client sends. With two pods and no affinity, the chance that all of them reach the
/// client's first pod is about 1 in 1,000.
const RETURN_VISITS: usize = 10;

/// An Ingress, and its routes on which pods answer.
pub struct Promises<'a> {
    pub ctx: &'a ResultContext,
    pub proxy: &'a Proxy<'a>,
    pub ingress: Owner<'a>,
    pub routes: &'a [&'a Route],
    /// The intended annotations: those of the Ingress, overridden by the contract's.
    pub wanted: &'a Annotations,
}

impl Promises<'_> {
    /// Checks everything that the Ingress's annotations promise. `why_not_idle` is the reason, if any, not to leave a
    /// connection idle for more than a minute.
    pub async fn judge(&self, why_not_idle: Option<NoSilence>) {
        let results = [
            self.redirect().await,
            self.affinity().await,
            self.timeouts(why_not_idle).await,
            self.tls_versions().await,
        ];
        results.into_iter().flatten().for_each(|result| record(self.ctx, self.ingress, result));
    }

    /// Creates a check for this Ingress. If the contract's entry for the Ingress has one of these annotations, the
    /// check belongs to that entry's promise.
    fn check(&self, name: CheckKind, annotations: &[&str]) -> Check {
        let is_promised = |ingress: &Ingress| annotations.iter().any(|annotation| has(annotation)(ingress));
        check(self.ctx, self.ingress, name, is_promised)
    }

    async fn redirect(&self) -> Option<CheckResult> {
        if !redirect::is_wanted(self.wanted) {
            return None;
        }
        let check = self.check(HTTPS_REDIRECT, &redirect::ANNOTATIONS);
        let mut mistakes = BTreeMap::new();
        for url in self.routes.iter().map(|route| route.url()).collect::<BTreeSet<String>>() {
            match self.proxy.request_plain_http(&url).await {
                Ok(answer) => mistakes.extend(redirect::mistake(&answer).map(|mistake| (url, vec![mistake]))),
                Err(why) => return Some(check.inconclusive(RequestFailed { url, message: why.to_string() })),
            }
        }
        Some(as_set(&check, mistakes))
    }

    /// Sends requests as new clients until two pods have answered, then repeatedly as one returning client.
    async fn affinity(&self) -> Option<CheckResult> {
        let route = self.routes.first().filter(|_| affinity::is_wanted(self.wanted))?;
        let check = self.check(SESSION_AFFINITY, &["affinity"]);
        let url = route.url();
        if let Some(mistake) = self.routes.iter().find_map(|route| affinity::without_effect(route)) {
            return Some(check.failed(IngressMistake { mistake }));
        }
        match route.pods.len() {
            0 => return Some(check.skipped(NoReadyPod)),
            1 => return Some(check.skipped(OneReadyPod)),
            _ => {}
        }
        Some(match self.visit(&url).await {
            Ok(visits) => {
                let (outcome, finding) = visits.judge();
                check.with_outcome(outcome, finding)
            }
            Err(why) => check.inconclusive(RequestFailed { url, message: why.to_string() }),
        })
    }

    async fn visit(&self, url: &str) -> Result<Visits, Unanswered> {
        let mut visits = Visits::default();
        let mut cookie = String::new();
        for _ in 0..NEW_CLIENTS {
            let answer = self.proxy.request(url, None).await?;
            visits.same = answer.address.iter().cloned().collect();
            visits.new.extend(answer.address);
            cookie = answer.cookie.unwrap_or_default();
            if visits.new.len() > 1 {
                break;
            }
        }
        for _ in 0..RETURN_VISITS {
            visits.same.extend(self.proxy.request_with_cookie(url, &cookie).await?.address);
        }
        Ok(visits)
    }

    /// Checks the timeouts by reading nginx's configuration, since waiting for long timeouts would take too long. Where
    /// possible, it also leaves a connection idle for longer than the default timeout of one minute.
    async fn timeouts(&self, why_not_idle: Option<NoSilence>) -> Option<CheckResult> {
        let annotations = timeouts::annotations(self.wanted);
        if annotations.is_empty() {
            return None;
        }
        let check = self.check(TIMEOUTS_AS_SET, &annotations);
        let mistakes = self.timeout_mistakes();
        if !mistakes.is_empty() {
            return Some(check.failed(IngressMistakes { mistakes }));
        }
        Some(match self.test_idle_connection(why_not_idle).await {
            Ok(Ok(())) => check.passed(Finding::took(Duration::from_secs(IDLE), None)),
            // The program itself may have closed the connection, which it is allowed to do.
            Ok(Err(finding)) => check.skipped(finding),
            Err(reason) => check.passed(TimeoutsConfigured { reason }),
        })
    }

    /// The value of an nginx directive on a route.
    fn setting(&self, route: &Route, directive: &str) -> Option<&str> {
        nginx::setting(&self.proxy.configuration, route, directive)
    }

    /// Routes on which nginx's timeouts differ from the wanted ones.
    fn timeout_mistakes(&self) -> BTreeMap<String, Vec<Finding>> {
        let mistakes = |route: &&Route| timeouts::mistakes(self.wanted, |directive| self.setting(route, directive));
        let by_route = self.routes.iter().map(|route| (route.url(), mistakes(route)));
        by_route.filter(|(_, mistakes)| !mistakes.is_empty()).collect()
    }

    /// The URL of a route whose connections may be idle for longer than a minute.
    fn long_idle_url(&self) -> Option<String> {
        let lasts = |route: &&&Route| timeouts::outlasts(IDLE, |directive| self.setting(route, directive));
        self.routes.iter().find(lasts).map(|route| route.url())
    }

    /// Leaves a WebSocket idle, and returns whether it stays open.
    ///
    /// # Errors
    /// Why this was not tried.
    async fn test_idle_connection(&self, why_not_idle: Option<NoSilence>) -> Result<Result<(), Finding>, NoSilence> {
        if let Some(reason) = why_not_idle {
            return Err(reason);
        }
        let url = self.long_idle_url().ok_or(NoSilence::AtMostMinute)?;
        if !self.proxy.request(&url, Some(0)).await.is_ok_and(|answer| answer.status == 101) {
            return Err(NoSilence::NoWebsocket);
        }
        Ok(match self.proxy.request(&url, Some(IDLE)).await {
            Ok(answer) if answer.status == 101 => Ok(()),
            Ok(answer) => Err(OtherStatus { url, status: answer.status }.into()),
            Err(why) => Err(ConnectionEnded { url, message: why.to_string() }.into()),
        })
    }

    /// Tries each TLS version against nginx's default server, since the controller offers the same versions for all
    /// hosts. The default certificate works with every version, whereas a host's own certificate may not.
    async fn tls_versions(&self) -> Option<CheckResult> {
        let wanted = self.wanted.get("ssl-protocols").filter(|_| !self.routes.is_empty())?;
        let check = self.check(TLS_VERSIONS, &["ssl-protocols"]);
        let host = "default.invalid";
        let configured = tls_versions::configured(self.ctx.deployed_objects());
        let untested = |message| check.inconclusive(RequestFailed { url: format!("https://{host}"), message });
        let found = match self.proxy.handshakes(host).await {
            Ok(found) => found,
            Err(why) => return Some(untested(why.to_string())),
        };
        Some(match tls_versions::judge(wanted, configured.as_deref(), &found.versions) {
            Ok((outcome, finding)) => check.with_outcome(outcome, finding),
            Err(why) => untested(why.to_string()),
        })
    }
}

/// Why nginx's timeout was not tested with an idle connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, thiserror::Error)]
#[serde(rename_all = "kebab-case")]
pub enum NoSilence {
    /// Another check tests the timeout with a WebSocket that the contract promises.
    #[error("a promised WebSocket is tested separately")]
    WebsocketPromised,
    /// Other connections used up the available time.
    #[error("there was no time left for it")]
    NoTimeLeft,
    #[error("no read timeout is longer than about a minute")]
    AtMostMinute,
    #[error("no pod accepts a WebSocket there")]
    NoWebsocket,
}
