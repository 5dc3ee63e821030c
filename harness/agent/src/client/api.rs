//! A session with an application's HTTP API. The session fills in the contract's request templates and sends the
//! requests. It adds its credentials, its cookies, and the values that it has saved from earlier responses.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use gauntlet_histories::history::{Outcome, is_wrong_status};
use gauntlet_model::contract::request::{Part, Request, Response, Values, fill, placeholders};
use parking_lot::Mutex;
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, COOKIE, HeaderMap, HeaderName};
use reqwest::redirect::Policy;
use reqwest::{Client, ClientBuilder, Method, RequestBuilder, Url};
use tokio_util::sync::CancellationToken;

use super::config::ApiConfig;
use super::connection::{HTTP1, Tls, innermost};
use super::excerpt::excerpt;
use super::recorder::Completion;
use crate::settings::env;
use crate::{http_client, lifecycle};

const SETUP_TIMEOUT: Duration = Duration::from_secs(50);

/// A secret with fewer bytes than this is not redacted, since it would also match ordinary words in messages.
const SHORTEST_SECRET: usize = 4;

/// Which connection a request uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnectionMode {
    /// A connection that is kept open between requests.
    Kept,
    /// A new connection, which may reach another pod.
    New,
    /// A new connection with a long timeout, for setup steps. Such a step may be slow, and a retry after a timeout
    /// could fail because the first attempt has already taken effect.
    Patient,
}

/// A request that did not succeed.
#[derive(Debug)]
pub struct Failure {
    /// The HTTP status, or `None` if no response arrived.
    pub status: Option<u16>,
    /// A description of the request and its result, without secrets.
    pub completion: Completion,
}

impl Failure {
    pub fn message(&self) -> String {
        self.completion.error.clone().unwrap_or_default()
    }

    /// Whether the failure may be temporary because the server is still starting. If not, a retry would get the same
    /// answer.
    fn may_be_temporary(&self) -> bool {
        self.status.is_none_or(|status| status >= 500 || status == 429)
    }
}

pub struct Api {
    kept: Client,
    fresh: Client,
    config: ApiConfig,
    /// A random name for this client, which fills the placeholder `{client}` in request templates.
    client: String,
    session: Mutex<Session>,
    /// Held while the client logs in again.
    login: tokio::sync::Mutex<()>,
}

struct Session {
    /// The values of placeholders: secrets, and the values that the setup steps have saved from their responses.
    values: Values,
    cookies: BTreeMap<String, String>,
}

impl Api {
    /// Creates a session. `connects_within` is the connect timeout, and `within` is the timeout of a whole request.
    ///
    /// # Errors
    /// An environment variable that should hold a secret is not set.
    pub fn new(config: &ApiConfig, connects_within: Duration, within: Duration) -> Result<Self> {
        let common = |builder: ClientBuilder| {
            let builder = builder.connect_timeout(connects_within).timeout(within).redirect(Policy::none());
            let builder = builder.tls_backend_preconfigured(Tls::new(&[]).with_alpn(&[HTTP1]));
            // With port 0, the URL's port is used.
            config.addresses.iter().fold(builder, |builder, (host, ip)| builder.resolve(host, SocketAddr::new(*ip, 0)))
        };
        let secret = |(name, variable): (&String, &String)| {
            Ok((name.clone(), env(variable).with_context(|| format!("the Secret has no value for {{{name}}}"))?))
        };
        let tokens = config.tokens.clone().into_iter().map(Ok);
        let values = config.secrets.iter().map(secret).chain(tokens).collect::<Result<_>>()?;
        Ok(Self {
            kept: http_client::plain(|builder| common(builder).pool_idle_timeout(Duration::from_secs(1)))?,
            fresh: http_client::plain(|builder| common(builder).pool_max_idle_per_host(0))?,
            config: config.clone(),
            client: format!("gauntlet{:08x}", uuid::Uuid::new_v4().as_fields().0),
            session: Mutex::new(Session { values, cookies: BTreeMap::new() }),
            login: tokio::sync::Mutex::new(()),
        })
    }

    /// Sends the setup requests, and retries each until it is answered.
    ///
    /// # Errors
    /// A setup request was refused, or was not answered `within` the time limit.
    pub async fn prepare(&self, within: Duration, running: &CancellationToken) -> Result<()> {
        for (step, number) in self.config.prepare.iter().zip(1..) {
            retry_during_startup(within, running, || self.take(step))
                .await
                .with_context(|| format!("step {number} of `prepare`"))?;
        }
        Ok(())
    }

    /// Repeats the login requests, unless a login is already in progress. If the login fails, later requests fail too,
    /// and the history records those failures.
    pub async fn log_in(&self) {
        let Ok(_guard) = self.login.try_lock() else { return };
        for step in self.config.prepare.iter().filter(|step| step.login) {
            if let Err(failure) = self.take(step).await {
                return tracing::warn!("cannot log in again: {}", failure.message());
            }
        }
    }

    /// Sends one setup request, and adds the values that it saves to the session.
    async fn take(&self, step: &Request) -> Result<(), Failure> {
        let no_values = Values::new();
        let response = self.exchange(step, &no_values, ConnectionMode::Patient).await?;
        if !step.is_success(response.status) {
            return Err(self.failure(step, &no_values, &response, ""));
        }
        for (name, part) in &step.save {
            let value = self.part(step, &no_values, &response, part)?;
            self.session.lock().values.insert(name.clone(), value);
        }
        Ok(())
    }

    /// Sends a request. `extra_values` fills placeholders that the session has no value for, such as `{id}`. Returns
    /// the response if its status means success or "not found".
    ///
    /// # Errors
    /// The response has any other status, or no response arrived. After a redirect, a 401 or a 403, the client logs in
    /// again for the sake of later requests.
    pub async fn send(
        &self,
        request: &Request,
        extra_values: &Values,
        mode: ConnectionMode,
    ) -> Result<Response, Failure> {
        let response = self.exchange(request, extra_values, mode).await?;
        if request.is_success(response.status) || request.is_missing(response.status) {
            return Ok(response);
        }
        if matches!(response.status, 300..=399 | 401 | 403) {
            self.log_in().await;
        }
        Err(self.failure(request, extra_values, &response, ""))
    }

    /// Sends a request that writes, and returns the id of what was written. If the template's `id` names a part of the
    /// response, the id is taken from there. Otherwise it is the value of `{id}` in `extra_values`.
    ///
    /// # Errors
    /// The write is not acknowledged, or its id is not known.
    pub async fn write(&self, request: &Request, extra_values: &Values) -> Result<String, Failure> {
        let response = self.send(request, extra_values, ConnectionMode::Kept).await?;
        match &request.id {
            _ if !request.is_success(response.status) => Err(self.failure(request, extra_values, &response, "")),
            Some(part) => self.part(request, extra_values, &response, part),
            None => Ok(extra_values.get("id").cloned().unwrap_or_default()),
        }
    }

    /// Extracts `part` from the response to `request`.
    ///
    /// # Errors
    /// The response does not contain that part.
    pub fn part(
        &self,
        request: &Request,
        extra_values: &Values,
        response: &Response,
        part: &Part,
    ) -> Result<String, Failure> {
        let remark = || format!(", which has nothing at `{}`", String::from(part.clone()));
        part.extract(response).ok_or_else(|| self.failure(request, extra_values, response, &remark()))
    }

    /// Builds the failure for an unwanted response. The outcome is `Failed` for a 4xx status other than the timeouts
    /// 408 and 499. For any other status it is `Unknown`, since the request may have taken effect.
    pub fn failure(&self, request: &Request, extra_values: &Values, response: &Response, remark: &str) -> Failure {
        let location = Part::Header("location".to_owned()).extract(response).filter(|_| response.status / 100 == 3);
        let body = self.quoted(location.as_ref().unwrap_or(&response.body));
        let message =
            format!("{} was answered with {} `{body}`{remark}", self.described(request, extra_values), response.status);
        let is_refused = (400..500).contains(&response.status) && ![408, 499].contains(&response.status);
        let outcome = if is_refused { Outcome::Failed } else { Outcome::Unknown };
        let completion = Completion { outcome, reply: None, error: Some(message) };
        Failure { status: Some(response.status), completion: completion.wrong_if(is_wrong_status(response.status)) }
    }

    /// Returns the start of a text from the server, on one line. Each secret in it is replaced by its placeholder.
    pub fn quoted(&self, text: &str) -> String {
        let session = self.session.lock();
        let secrets = session.values.iter().chain(&session.cookies).filter(|(_, value)| value.len() >= SHORTEST_SECRET);
        let text = secrets.fold(text.to_owned(), |text, (name, secret)| text.replace(secret, &format!("{{{name}}}")));
        excerpt(&text)
    }

    /// Describes the request for messages. Placeholders are filled in, except those for secrets.
    fn described(&self, request: &Request, extra_values: &Values) -> String {
        let request = request.filled(&self.with_client(extra_values));
        let (method, url) = request.target();
        let body = body(&request);
        body.map_or(format!("{method} {url}"), |(_, body)| format!("{method} {url} with `{}`", excerpt(&body)))
    }

    fn with_client(&self, extra_values: &Values) -> Values {
        extra_values.clone().into_iter().chain([("client".to_owned(), self.client.clone())]).collect()
    }

    async fn exchange(
        &self,
        request: &Request,
        extra_values: &Values,
        mode: ConnectionMode,
    ) -> Result<Response, Failure> {
        let unanswered = |complete: fn(String) -> Completion, why: String| Failure {
            status: None,
            completion: complete(format!(
                "{} got no response: {}",
                self.described(request, extra_values),
                self.quoted(&why)
            )),
        };
        let built = self
            .build(request, extra_values, mode)
            .map_err(|error| unanswered(Completion::failed, error.to_string()))?;
        let response = receive(built).await.map_err(|error| match error {
            _ if error.is_connect() || error.is_builder() => unanswered(Completion::failed, innermost(&error)),
            _ if error.is_timeout() => unanswered(Completion::unknown, innermost(&error)),
            _ => unanswered(Completion::interrupted, innermost(&error)),
        })?;
        self.session.lock().cookies.extend(cookies(&response));
        Ok(response)
    }

    fn build(&self, request: &Request, extra_values: &Values, mode: ConnectionMode) -> Result<RequestBuilder> {
        let mut values = self.with_client(extra_values);
        let mut headers = HeaderMap::new();
        let cookies: Vec<String> = {
            let session = self.session.lock();
            values.extend(session.values.clone());
            session.cookies.iter().map(|(name, value)| format!("{name}={value}")).collect()
        };
        let request = request.filled(&values);
        let has_values = |text: &&String| placeholders(text).all(|placeholder| values.contains_key(&placeholder));
        let body = body(&request);
        let implied_headers = body.iter().map(|(kind, _)| (CONTENT_TYPE.to_string(), (*kind).to_owned()));
        let implied_headers =
            implied_headers.chain((!cookies.is_empty()).then(|| (COOKIE.to_string(), cookies.join("; "))));
        let common_headers = self.config.headers.iter().filter(|(_, text)| has_values(text));
        let common_headers = common_headers.map(|(name, text)| (name.clone(), fill(text, &values)));
        for (name, text) in implied_headers.chain(common_headers).chain(request.headers.clone()) {
            let invalid = || anyhow!("the header {name} is not valid");
            headers.insert(name.parse::<HeaderName>().map_err(|_| invalid())?, text.parse().map_err(|_| invalid())?);
        }
        let (method, url) = request.target();
        let client = if mode == ConnectionMode::Kept { &self.kept } else { &self.fresh };
        let mut built = client.request(Method::from_bytes(method.as_bytes())?, url);
        if mode == ConnectionMode::Patient {
            built = built.timeout(SETUP_TIMEOUT);
        }
        let basic = self.config.basic_auth.as_ref().filter(has_values).filter(|_| !headers.contains_key(AUTHORIZATION));
        if let Some(credentials) = basic.map(|credentials| fill(credentials, &values)) {
            let (user, password) = credentials.split_once(':').unwrap_or((&credentials, ""));
            built = built.basic_auth(user, Some(password));
        }
        Ok(body.into_iter().fold(built.headers(headers), |built, (_, body)| built.body(body)))
    }
}

/// Sends a request, and retries it while it gets no response, a 5xx status or 429, as it may from a server that is
/// still starting.
///
/// # Errors
/// The request was refused, or was not answered `within` the time limit.
pub async fn retry_during_startup<T, F: Future<Output = Result<T, Failure>>>(
    within: Duration,
    running: &CancellationToken,
    send: impl Fn() -> F,
) -> Result<T> {
    let attempt = || async {
        match send().await {
            Err(failure) if failure.may_be_temporary() => Err(failure.message()),
            ended => Ok(ended),
        }
    };
    match lifecycle::retry_until_reached("the API", within, running, attempt).await? {
        Ok(answer) => Ok(answer),
        Err(failure) => bail!(failure.message()),
    }
}

/// Returns values for the placeholders `{id}` and `{value}` of a request template.
pub fn values(id: &str, value: &str) -> Values {
    [("id".to_owned(), id.to_owned()), ("value".to_owned(), value.to_owned())].into()
}

async fn receive(request: RequestBuilder) -> reqwest::Result<Response> {
    let answer = request.send().await?;
    let text = |(name, value): (&HeaderName, &reqwest::header::HeaderValue)| {
        (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into_owned())
    };
    let status = answer.status().as_u16();
    let headers = answer.headers().iter().map(text).collect();
    Ok(Response { status, headers, body: String::from_utf8_lossy(&answer.bytes().await?).into_owned() })
}

/// Returns the content type and the text of the request's body, or `None` if it has no body.
fn body(request: &Request) -> Option<(&'static str, String)> {
    let form = request.form.as_ref().and_then(|form| {
        let url = Url::parse_with_params("http://form", form).ok()?;
        Some(("application/x-www-form-urlencoded", url.query().unwrap_or_default().to_owned()))
    });
    let json = request.json.as_ref().map(|json| ("application/json", json.to_string()));
    json.or(form).or_else(|| Some(("text/plain", request.body.clone()?)))
}

/// The names and values of the cookies that a response sets. Their paths and lifetimes are ignored.
fn cookies(response: &Response) -> impl Iterator<Item = (String, String)> {
    let set = response.headers.iter().filter(|(name, _)| name == "set-cookie");
    let pairs = set.filter_map(|(_, text)| text.split(';').next()?.split_once('='));
    pairs.map(|(name, value)| (name.trim().to_owned(), value.trim().to_owned()))
}
