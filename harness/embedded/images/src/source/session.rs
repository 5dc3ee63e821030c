//! Requests to one repository of a registry, with the password or the token that it asks for.
//!
//! Rule: distribution.github.io/distribution/spec/auth/token.

use embedded_transfer::{Client, Failure, body};
use oci_client::secrets::RegistryAuth;
use parking_lot::Mutex;
use reqwest::header::{HeaderMap, WWW_AUTHENTICATE};
use reqwest::{RequestBuilder, Response, StatusCode, Url};
use serde_json::Value;

/// How a registry wants a client to log in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Challenge {
    Password,
    /// With a token from the service at this URL.
    Token(Url),
}

impl Challenge {
    /// Reads the `WWW-Authenticate` challenge from the response to a request for `url`. Returns `None` if there is no
    /// challenge, or if the request was redirected to another server, which must not get the credentials.
    pub fn from_response(url: &str, response: &Response) -> Option<Self> {
        Url::parse(url).ok().filter(|url| url.origin() == response.url().origin())?;
        let headers =
            response.headers().get_all(WWW_AUTHENTICATE).into_iter().filter_map(|header| header.to_str().ok());
        let headers: Vec<&str> = headers.collect();
        // An HTTPS registry must name an HTTPS token service. Otherwise a malicious registry could name the cloud's
        // metadata service, which uses plain HTTP, and this client would fetch the machine's cloud token and send it to
        // the registry.
        let is_as_secure = |service: &Url| service.scheme() == "https" || response.url().scheme() == "http";
        let service = headers.iter().copied().find_map(token_service).filter(is_as_secure);
        (!headers.is_empty()).then(|| service.map_or(Self::Password, Self::Token))
    }
}

fn token_service(header: &str) -> Option<Url> {
    let mut challenges = http_auth::ChallengeParser::new(header).map_while(Result::ok);
    let bearer = challenges.find(|challenge| challenge.scheme.eq_ignore_ascii_case("bearer"))?;
    let value = |name| {
        bearer.params.iter().find(|param| param.0.eq_ignore_ascii_case(name)).map(|param| param.1.to_unescaped())
    };
    Url::parse_with_params(&value("realm")?, value("service").map(|service| ("service", service))).ok()
}

pub struct Session {
    pub client: Client,
    pub credentials: RegistryAuth,
    /// The URL that ends with `/v2/`.
    api: String,
    repository: String,
    /// The authentication that is sent with requests.
    granted: Mutex<RegistryAuth>,
}

impl Session {
    pub fn new(client: Client, api: &str, repository: &str, credentials: RegistryAuth) -> Self {
        let granted = Mutex::new(RegistryAuth::Anonymous);
        Self { client, credentials, api: api.to_owned(), repository: repository.to_owned(), granted }
    }

    /// Makes one attempt to log in as the challenge demands. Returns `false` if the token service refuses.
    pub async fn log_in(&self, challenge: &Challenge) -> Result<bool, Failure> {
        let granted = match challenge {
            Challenge::Password => Some(self.credentials.clone()),
            Challenge::Token(service) => self.token(service.clone()).await?.map(RegistryAuth::Bearer),
        };
        Ok(granted.map(|granted| *self.granted.lock() = granted).is_some())
    }

    async fn token(&self, mut service: Url) -> Result<Option<String>, Failure> {
        service.query_pairs_mut().append_pair("scope", &format!("repository:{}:pull", self.repository));
        let response = self.client.get(service.as_str(), |request| authorised(request, &self.credentials)).await?;
        if !response.status().is_success() {
            return Ok(None);
        }
        let Ok(answer) = serde_json::from_slice::<Value>(&body(response).await?) else { return Ok(None) };
        let mut tokens = ["token", "access_token"].into_iter().filter_map(|key| answer[key].as_str());
        Ok(tokens.find(|token| !token.is_empty()).map(str::to_owned))
    }

    /// Sends a GET request for a path of the repository. If the registry answers 401, for example because the token has
    /// expired, logs in again and repeats the request once. Other errors are not retried.
    pub async fn get(&self, path: &str, headers: HeaderMap) -> Result<Response, Failure> {
        let url = format!("{}{}/{path}", self.api, self.repository);
        let complete = |request: RequestBuilder| authorised(request.headers(headers.clone()), &self.granted.lock());
        let response = self.client.get(&url, complete).await?;
        // Do not repeat a request whose password was refused, since repeated failures may lock the account.
        let has_sent_password = matches!(*self.granted.lock(), RegistryAuth::Basic(..));
        if response.status() == StatusCode::UNAUTHORIZED
            && !has_sent_password
            && let Some(challenge) = Challenge::from_response(&url, &response)
            && self.log_in(&challenge).await?
        {
            return self.client.get(&url, complete).await;
        }
        Ok(response)
    }
}

fn authorised(request: RequestBuilder, credentials: &RegistryAuth) -> RequestBuilder {
    match credentials {
        RegistryAuth::Anonymous => request,
        RegistryAuth::Basic(user, password) => request.basic_auth(user, Some(password)),
        RegistryAuth::Bearer(token) => request.bearer_auth(token),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bearer_challenge_names_the_token_service() {
        for (header, expected) in [
            (r#"Bearer realm="https://a.example/t",service="b",scope="c:d,e""#, Some("https://a.example/t?service=b")),
            (r#"Basic realm="a", bearer Realm="https://a.example/t?x=1""#, Some("https://a.example/t?x=1")),
            (r#"Basic realm="https://a.example/""#, None),
        ] {
            assert_eq!(token_service(header).as_ref().map(Url::as_str), expected, "{header}");
        }
    }
}
