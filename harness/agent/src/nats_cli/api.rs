//! Requests to a NATS server and to its JetStream JSON API.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use async_nats::{Client, HeaderMap, Message, Request};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Map, Value, json};

use crate::output;

/// A connection and its request timeout.
pub(super) struct Api {
    pub client: Client,
    pub timeout: Duration,
}

impl Api {
    pub async fn request(&self, subject: &str, headers: Option<HeaderMap>, body: Vec<u8>) -> Result<Message> {
        let request = Request { headers, ..Request::new().payload(body.into()).timeout(Some(self.timeout)) };
        self.client.send_request(subject.to_owned(), request).await.with_context(|| format!("no answer on {subject}"))
    }

    /// Sends a request to `$JS.API.<subject>`. An error response becomes an `Err`.
    pub async fn call(&self, subject: &str, body: Value) -> Result<Value> {
        let body = if body.is_null() { vec![] } else { body.to_string().into_bytes() };
        accepted(&self.request(&format!("$JS.API.{subject}"), None, body).await?.payload)
    }

    /// Sends a listing request such as `STREAM.NAMES` for each page of results, and collects the names in the `field`
    /// of each response.
    pub async fn names(&self, subject: &str, field: &str) -> Result<Vec<String>> {
        let mut names = Vec::new();
        loop {
            let page = self.call(subject, json!({"offset": names.len()})).await?;
            let before = names.len();
            names.extend(page[field].as_array().into_iter().flatten().filter_map(Value::as_str).map(str::to_owned));
            if names.len() == before || page["total"].as_u64().is_none_or(|total| names.len() as u64 >= total) {
                return Ok(names);
            }
        }
    }

    /// Fetches one stored message of a stream, and returns its headers and its body as text. `request` selects the
    /// message, for example `{"seq": 7}`.
    pub async fn stored(&self, stream: &str, request: Value) -> Result<(String, String)> {
        let answer = self.call(&format!("STREAM.MSG.GET.{stream}"), request).await?;
        let decoded = |field: &str| {
            let bytes = BASE64_STANDARD.decode(answer["message"][field].as_str().unwrap_or_default());
            bytes
                .map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
                .context("JetStream's response is not valid Base64")
        };
        Ok((decoded("hdrs")?, decoded("data")?))
    }

    /// Sends a destructive request. Requires `force`, since the official `nats` CLI would ask for confirmation here.
    pub async fn remove(&self, subject: &str, force: bool) -> Result<()> {
        if !force {
            bail!("nothing is removed without --force");
        }
        self.call(subject, json!(null)).await.map(drop)
    }
}

/// Parses a JetStream response. An error response becomes an `Err`.
pub(super) fn accepted(answer: &[u8]) -> Result<Value> {
    match refusal(answer) {
        Some(why) => bail!("JetStream rejected the request: {why}"),
        None => serde_json::from_slice(answer).context("JetStream's response is not valid JSON"),
    }
}

/// The error in a JetStream response, if any.
pub(super) fn refusal(answer: &[u8]) -> Option<String> {
    let answer: Value = serde_json::from_slice(answer).ok()?;
    let error = answer.get("error")?;
    let description = error.get("description").and_then(Value::as_str).unwrap_or("no reason given");
    Some(format!("{description} (code {}, {})", error["code"], error["err_code"]))
}

/// Merges a configuration: `base`, overridden by the file, overridden by the non-null fields of `options`.
pub(super) fn configuration(base: Value, file: Option<&Path>, options: Value) -> Result<Value> {
    let read = |file: &Path| -> Result<Value> { Ok(serde_json::from_slice(&std::fs::read(file)?)?) };
    let of_file = file.map(|file| read(file).with_context(|| format!("{} could not be read", file.display())));
    let mut all = Map::new();
    for part in [base, of_file.transpose()?.unwrap_or_default(), options] {
        if let Value::Object(fields) = part {
            all.extend(fields.into_iter().filter(|(_, value)| !value.is_null()));
        }
    }
    Ok(all.into())
}

pub(super) fn print_names(names: &[String], json: bool) -> Result<()> {
    if json { output::json(&names) } else { names.iter().try_for_each(output::line) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusal_is_read_with_its_reason_and_codes() {
        let answer = br#"{"type":"x","error":{"code":400,"err_code":10130,"description":"stream name in use"}}"#;
        assert_eq!(refusal(answer).unwrap(), "stream name in use (code 400, 10130)");
        assert_eq!(refusal(br#"{"deliver_subject":"x"}"#), None);
        assert_eq!(refusal(b""), None);
    }

    #[test]
    fn options_that_are_not_given_change_nothing() {
        let changed = configuration(json!({"a": 1, "b": 2}), None, json!({"a": null, "b": 3, "c": null}));
        assert_eq!(changed.unwrap(), json!({"a": 1, "b": 3}));
    }
}
