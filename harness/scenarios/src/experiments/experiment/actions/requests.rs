//! The `http` action. The request is sent from the pod of Gauntlet's clients, so it goes through the Service.

use super::attempts::{ActionResult, Unmet, compare, repeat};
use super::objects::default_namespace;
use crate::clients::Client;
use crate::clients::tool::ToolPod;
use crate::experiments::schedule::{Http, HttpToken, RetryLimits};
use futures::FutureExt;
use gauntlet_cluster::tokens::Signer;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_recording::Redactor;
use gauntlet_recording::exchange::{Outcome, Request};
use gauntlet_stores::clients::admission;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

/// Extra time for starting Gauntlet's agent in the client pod, in addition to the timeout for the response.
const OVERHEAD: Duration = Duration::from_secs(20);

/// With `retry`, each attempt waits at most this long, so that one lost packet does not use up the whole `timeout`.
const ONE_OF_SEVERAL_WITHIN: Duration = Duration::from_secs(10);

pub(super) async fn send(ctx: &ScenarioContext, http: &Http, retry_limits: RetryLimits) -> Result<ActionResult, Error> {
    let within =
        if retry_limits.retries { retry_limits.timeout.min(ONE_OF_SEVERAL_WITHIN) } else { retry_limits.timeout };
    let namespace_of = |name: &str| {
        let is_named_service = |object: &&Value| object["kind"] == "Service" && object["metadata"]["name"] == name;
        let service = ctx.deployed_objects().iter().find(is_named_service);
        service.and_then(|service| service["metadata"]["namespace"].as_str()).unwrap_or(default_namespace(ctx))
    };
    let mut request = request(http, namespace_of, within);
    if let Some(token) = &http.token {
        request.headers.insert("authorization".to_owned(), authorization(ctx, token).await?);
    }
    let line = json!(request).to_string();
    // In a test without clients, the client pod has not yet been admitted through the NetworkPolicies.
    admission::admit(ctx, &[], ctx.endpoints.to_vec()).await?;
    let attempt = async || {
        let pod = ToolPod::find_or_start(ctx, &Client::Services).await?;
        let printed = pod.exec_with_line(&["exchange"], &line, within + OVERHEAD).await;
        let printed = printed.with_context(|| "cannot send the request")?;
        let outcome = serde_json::from_str(&printed).with_context(|| "cannot read the response")?;
        Ok(judge(http, &outcome, &ctx.redactor))
    };
    repeat(retry_limits, || attempt().boxed()).await
}

/// The value of the header that carries the token.
async fn authorization(ctx: &ScenarioContext, token: &HttpToken) -> Result<String, Error> {
    let entry = ctx.overlay_contract().tokens().find(|entry| entry.name.value == token.name);
    let entry = entry.ok_or_else(|| Error::input(format!("the contract's `tokens` have no `{}`", token.name)))?;
    let signer = Signer::load(ctx.access(), ctx.overlay_contract(), entry).await?;
    signer.header_value(token.claims.clone().unwrap_or_default(), token.forged.unwrap_or_default())
}

/// Builds the request. The sending pod is in another namespace, so a short host name is qualified with its Service's
/// namespace.
fn request<'a>(http: &Http, namespace_of: impl Fn(&str) -> &'a str, within: Duration) -> Request {
    let written = http.headers.iter().flatten();
    let mut headers: BTreeMap<_, _> = written.map(|(name, value)| (name.to_lowercase(), value.clone())).collect();
    let mut url = http.url.clone();
    if let Ok(parsed) = http.url.parse::<http::Uri>()
        && let Some(authority) = parsed.authority().filter(|authority| !authority.as_str().contains(['.', '[', '@']))
    {
        let host = authority.host();
        url = url.replacen(&format!("//{host}"), &format!("//{host}.{}.svc", namespace_of(host)), 1);
        headers.entry("host".to_owned()).or_insert_with(|| authority.to_string());
    }
    let body = http.body.as_ref().map(|body| match body {
        Value::String(text) => text.clone(),
        value => {
            headers.entry("content-type".to_owned()).or_insert_with(|| "application/json".to_owned());
            value.to_string()
        }
    });
    Request { method: http.method(), url, headers, body, timeout_ms: within.as_millis() as u64 }
}

fn judge(http: &Http, outcome: &Outcome, redactor: &Redactor) -> ActionResult {
    let mut expected = http.expect.clone().unwrap_or_default();
    let mut actual = json!(outcome);
    match outcome {
        Outcome::Failure { error } if expected.error.is_none() => {
            return Err(Unmet(format!("no response arrived: {error}")));
        }
        Outcome::Response { status, .. } if expected.error.is_some() => {
            return Err(Unmet(format!("a response with status {status} arrived, and none was expected")));
        }
        Outcome::Response { body, .. } => {
            actual["body"] = body.trim_end().into();
            expected.status.get_or_insert(json!({"$atLeast": 200, "$atMost": 299}));
        }
        Outcome::Failure { .. } => {}
    }
    expected.body = expected.body.map(|body| body.as_str().map_or(body.clone(), |text| text.trim_end().into()));
    let lower_case = |(name, value): (String, Value)| (name.to_lowercase(), value);
    expected.headers = expected.headers.map(|headers| headers.into_iter().map(lower_case).collect());
    compare(json!(expected), &actual, redactor)
        .map_err(|diff| Unmet(format!("the response is not as expected\n{diff}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn http(keys: &str) -> Http {
        gauntlet_manifests::yaml::parse("http", &format!("{{{keys}}}")).unwrap()
    }

    #[test]
    fn only_a_short_name_gets_the_namespace_of_its_service() {
        for (url, sent, host) in [
            ("http://web:8080/web", "http://web.shop.svc:8080/web", Some("web:8080")),
            ("https://web.bank/", "https://web.bank/", None),
        ] {
            let request = request(&http(&format!("url: '{url}'")), |_| "shop", Duration::ZERO);
            assert_eq!((request.url.as_str(), request.headers.get("host").map(String::as_str)), (sent, host));
        }
    }

    #[test]
    fn a_request_needs_a_successful_response_unless_something_else_is_expected() {
        let response = |status| json!({"status": status, "headers": {"etag": "a"}, "body": "{\"ok\": true}\n"});
        let refused = json!({"error": "connection refused"});
        for (expect, outcome, passes) in [
            ("{}", response(204), true),
            ("{}", response(302), false),
            ("{}", refused.clone(), false),
            ("{body: {ok: true}, headers: {ETag: a}}", response(200), true),
            ("{body: {ok: true}}", response(500), false),
            ("{status: {$not: 500}}", refused.clone(), false),
            ("{error: {$contains: refused}}", refused, true),
            ("{error: {$not: a}}", response(200), false),
        ] {
            let step = http(&format!("url: 'http://web', expect: {expect}"));
            let ending = judge(&step, &serde_json::from_value(outcome).unwrap(), &Redactor::default());
            assert_eq!(ending.is_ok(), passes, "{expect}: {ending:?}");
        }
    }
}
