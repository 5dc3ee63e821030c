//! The service account tokens of a pod's projected volumes. As in a kubelet, each token is renewed after 80 % of its
//! lifetime.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use embedded_apimachinery::Api;
use embedded_apimachinery::object::{self, int_at, list_at, str_at};
use serde_json::{Value, json};

/// The pause after a failed renewal.
const RETRY: Duration = Duration::from_secs(10);

/// The longest time between two renewals.
const LONGEST: Duration = Duration::from_secs(24 * 3600);

/// The audience (empty for the API server) and the lifetime in seconds.
type TokenSpec = (String, i64);

/// The tokens of one pod. Each entry holds the token or the error from requesting it, and the time of the next request.
#[derive(Default)]
pub(super) struct Tokens(HashMap<TokenSpec, (Result<String, String>, Instant)>);

impl Tokens {
    /// Requests the tokens that are missing or due for renewal. Returns whether it requested any.
    pub async fn renew(&mut self, api: &dyn Api, pod: &Value) -> bool {
        let mut due = kinds(pod);
        due.retain(|kind| !matches!(self.0.get(kind), Some((Ok(_), at)) if *at > Instant::now()));
        for kind in &due {
            let namespace = object::namespace(pod);
            let account = str_at(pod, "/spec/serviceAccountName");
            let next = match (api.token(namespace, account, request(pod, kind)).await, self.0.remove(kind)) {
                (Ok(token), _) => (Ok(token), Duration::from_secs(kind.1.unsigned_abs() / 5 * 4).min(LONGEST)),
                (Err(_), Some((Ok(old), _))) => (Ok(old), RETRY),
                (Err(status), _) => (Err(format!("failed to fetch token: {status}")), RETRY),
            };
            self.0.insert(kind.clone(), (next.0, Instant::now() + next.1));
        }
        !due.is_empty()
    }

    /// When the next token is due for renewal.
    pub fn due_at(&self) -> Option<Instant> {
        self.0.values().map(|(_, at)| *at).min()
    }

    pub fn get(&self, audience: &str, seconds: i64) -> Result<String, String> {
        let known = self.0.get(&(audience.to_owned(), seconds));
        known.map_or_else(|| Err("no token was requested".to_owned()), |(token, _)| token.clone())
    }
}

fn kinds(pod: &Value) -> Vec<TokenSpec> {
    let sources = list_at(pod, "/spec/volumes").iter().flat_map(|volume| list_at(volume, "/projected/sources"));
    let kind = |token| (str_at(token, "/audience").to_owned(), int_at(token, "/expirationSeconds").unwrap_or(3600));
    sources.filter_map(|source| source.get("serviceAccountToken")).map(kind).collect()
}

fn request(pod: &Value, (audience, seconds): &TokenSpec) -> Value {
    let audiences = if audience.is_empty() { vec![] } else { vec![audience] };
    json!({
        "audiences": audiences, "expirationSeconds": seconds,
        "boundObjectRef": {"kind": "Pod", "apiVersion": "v1", "name": object::name(pod), "uid": object::uid(pod)},
    })
}

#[cfg(test)]
mod tests {
    use embedded_apimachinery::Store;

    use super::*;

    #[tokio::test]
    async fn a_token_is_requested_again_only_when_it_is_due() {
        for (seconds, is_due) in [(600, false), (0, true)] {
            let source = json!({"serviceAccountToken": {"audience": "vault", "expirationSeconds": seconds}});
            let pod = json!({"spec": {"volumes": [{"projected": {"sources": [source]}}]}});
            let mut tokens = Tokens::default();
            let api = Store::default();
            assert!(tokens.renew(&api, &pod).await);
            assert_eq!(tokens.get("vault", seconds), Ok("token".to_owned()));
            assert_eq!(tokens.renew(&api, &pod).await, is_due);
        }
    }
}
