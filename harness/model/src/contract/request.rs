//! Templates of HTTP requests, and the values that are extracted from their responses. The entries under `records` and
//! `pipelines` use these templates.

use gauntlet_findings::Error;
use regex::Regex;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

static PLACEHOLDER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\{([A-Za-z][A-Za-z0-9_]*)\}").expect("the pattern is valid"));

/// The values of placeholders, by their names.
pub type Values = BTreeMap<String, String>;

/// One HTTP request. It has one of `get`, `post`, `put` and `url`, and at most one of `json`, `form` and `body`.
/// Placeholders such as `{value}` are replaced in all of them, and in headers.
#[derive(Debug, Clone, Default, Deserialize, Serialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "camelCase")]
pub struct Request {
    /// The URL of a `GET`.
    pub get: Option<String>,
    /// The URL of a `POST`.
    pub post: Option<String>,
    /// The URL of a `PUT`.
    pub put: Option<String>,
    /// The URL of a request with any `method`.
    pub url: Option<String>,
    /// The method for `url`, such as `PATCH`.
    pub method: Option<String>,
    /// Headers of this request.
    pub headers: BTreeMap<String, String>,
    /// A body that is sent as JSON.
    pub json: Option<Value>,
    /// A body that is sent as an HTML form.
    pub form: Option<BTreeMap<String, String>>,
    /// A body that is sent as it is.
    pub body: Option<String>,
    /// The statuses that mean success. Defaults to 200 to 299. Redirects are not followed.
    pub expect: Vec<u16>,
    /// For a request that reads: the statuses that mean that there is no such record or job. Defaults to 404 and 410.
    pub missing: Vec<u16>,
    /// For a request that writes: where the response has the id that the server chose.
    /// It is a JSON pointer such as `/id`, `header:NAME`, `regex:PATTERN` for the first group of a pattern, or `body`.
    /// Without it, the client chooses `{id}`.
    #[schemars(with = "Option<String>")]
    pub id: Option<Part>,
    /// For a request that reads: where the response has the record's value or the job's state, in the same syntax as
    /// `id`. Without this key, a record's value may be anywhere in the body.
    #[schemars(with = "Option<String>")]
    pub value: Option<Part>,
    /// Parts of the response to save as placeholders, in the same syntax as `id`. A step of `prepare` saves them for
    /// all later requests. `read` saves them for the `update` and `delete` of the same record, which may need the
    /// record's version, for example.
    #[schemars(with = "BTreeMap<String, String>")]
    pub save: BTreeMap<String, Part>,
    /// For a step of `prepare`: the request logs in, and is repeated when the session has ended.
    pub login: bool,
}

impl Request {
    fn targets(&self) -> impl Iterator<Item = (&str, &str)> {
        let method = self.method.as_deref().unwrap_or_default();
        let all = [("GET", &self.get), ("POST", &self.post), ("PUT", &self.put), (method, &self.url)];
        all.into_iter().filter_map(|(method, url)| Some((method, url.as_deref()?)))
    }

    /// The method and the URL. They are empty if the request has [`Self::problems`].
    pub fn target(&self) -> (&str, &str) {
        self.targets().next().unwrap_or_default()
    }

    /// The host of the URL.
    pub fn host(&self) -> &str {
        let (_, rest) = self.target().1.split_once("://").unwrap_or_default();
        rest.split(['/', ':', '?', '{']).next().unwrap_or_default()
    }

    /// The port of the URL, or else the scheme's default. `None` if the port is not a number, such as a placeholder.
    pub fn port(&self) -> Option<u16> {
        let (scheme, rest) = self.target().1.split_once("://")?;
        match rest.strip_prefix(self.host())?.strip_prefix(':') {
            Some(rest) => rest.split(['/', '?', '{']).next()?.parse().ok(),
            None => Some(if scheme == "https" { 443 } else { 80 }),
        }
    }

    pub fn is_success(&self, status: u16) -> bool {
        if self.expect.is_empty() { (200..300).contains(&status) } else { self.expect.contains(&status) }
    }

    pub fn is_missing(&self, status: u16) -> bool {
        if self.missing.is_empty() { [404, 410].contains(&status) } else { self.missing.contains(&status) }
    }

    /// The request with its placeholders replaced. Placeholders without a value are left unchanged.
    #[must_use]
    pub fn filled(&self, values: &Values) -> Self {
        self.map_texts(&mut |text| fill(text, values))
    }

    /// The names of the request's placeholders.
    pub fn placeholders(&self) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        self.map_texts(&mut |text| {
            names.extend(placeholders(text));
            String::new()
        });
        names
    }

    fn map_texts(&self, map: &mut dyn FnMut(&str) -> String) -> Self {
        let mut request = self.clone();
        let Self { get, post, put, url, body, headers, form, json, .. } = &mut request;
        let texts = [get, post, put, url, body].into_iter().flatten().chain(headers.values_mut());
        texts.chain(form.iter_mut().flat_map(BTreeMap::values_mut)).for_each(|text| *text = map(text));
        *json = json.as_ref().map(|json| map_json(json, map));
        request
    }

    /// The reasons why the request cannot be sent, given that only the `known` placeholders have a value.
    pub fn problems(&self, known: &BTreeSet<String>) -> Vec<String> {
        let (method, url) = self.target();
        if self.targets().count() != 1 || self.method.is_some() != self.url.is_some() {
            return vec!["a request needs one of `get`, `post` and `put`, or `method` with `url`".to_owned()];
        }
        let mut problems = Vec::new();
        if method.is_empty() || !method.chars().all(|letter| letter.is_ascii_uppercase() || letter == '-') {
            problems.push(format!("`{method}` is not an HTTP method, which is written in capitals"));
        }
        if !(url.starts_with("http://") || url.starts_with("https://")) || self.host().is_empty() {
            problems.push(format!("`{url}` is not a URL such as http://web.shop.svc/notes"));
        }
        if [self.json.is_some(), self.form.is_some(), self.body.is_some()].into_iter().filter(|has| *has).count() > 1 {
            problems.push("a request has only one of `json`, `form` and `body`".to_owned());
        }
        let invalid = self.expect.iter().chain(&self.missing).filter(|status| !(100..600).contains(*status));
        problems.extend(invalid.map(|status| format!("{status} is not an HTTP status code")));
        problems.extend(self.placeholders().difference(known).map(|name| no_value(name, known)));
        problems
    }
}

/// The message for a placeholder that is not among the `known` ones.
pub fn no_value(name: &str, known: &BTreeSet<String>) -> String {
    let known: Vec<String> = known.iter().map(|name| format!("{{{name}}}")).collect();
    format!("{{{name}}} has no value here; these have one: {}", known.join(", "))
}

fn map_json(json: &Value, map: &mut dyn FnMut(&str) -> String) -> Value {
    match json {
        Value::String(text) => map(text).into(),
        Value::Array(items) => items.iter().map(|item| map_json(item, map)).collect(),
        Value::Object(fields) => fields.iter().map(|(key, value)| (map(key), map_json(value, map))).collect(),
        other => other.clone(),
    }
}

/// The text with its placeholders replaced. Placeholders without a value are left unchanged, and inserted values are
/// not expanded again.
pub fn fill(text: &str, values: &Values) -> String {
    let value = |found: &regex::Captures<'_>| values.get(&found[1]).map_or(&found[0], String::as_str).to_owned();
    PLACEHOLDER.replace_all(text, value).into_owned()
}

/// The names of the placeholders in a text.
pub fn placeholders(text: &str) -> impl Iterator<Item = String> {
    PLACEHOLDER.captures_iter(text).map(|found| found[1].to_owned())
}

/// An HTTP response. Names of headers are in lower case.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Response {
    pub status: u16,
    pub headers: Vec<(String, String)>,
    pub body: String,
}

/// A part of a response.
#[derive(Debug, Clone, Deserialize, Serialize)]
#[serde(try_from = "String", into = "String")]
pub enum Part {
    /// A JSON pointer (RFC 6901).
    Pointer(String),
    Header(String),
    /// The first capture group of a regular expression that is matched against the body.
    Pattern(Regex),
    Body,
}

impl Part {
    /// Extracts this part from a response, without surrounding white space; `None` if the part is absent, null or
    /// empty.
    pub fn extract(&self, response: &Response) -> Option<String> {
        let text = match self {
            Self::Pointer(pointer) => match serde_json::from_str::<Value>(&response.body).ok()?.pointer(pointer)? {
                Value::Null => return None,
                Value::String(text) => text.clone(),
                other => other.to_string(),
            },
            Self::Header(name) => {
                response.headers.iter().find(|(header, _)| header.eq_ignore_ascii_case(name))?.1.clone()
            }
            Self::Pattern(pattern) => pattern.captures(&response.body)?.get(1)?.as_str().to_owned(),
            Self::Body => response.body.clone(),
        };
        Some(text.trim().to_owned()).filter(|text| !text.is_empty())
    }
}

impl TryFrom<String> for Part {
    type Error = Error;

    fn try_from(text: String) -> Result<Self, Error> {
        match text.split_once(':') {
            _ if text.starts_with('/') => Ok(Self::Pointer(text)),
            _ if text == "body" => Ok(Self::Body),
            Some(("header", name)) => Ok(Self::Header(name.trim().to_owned())),
            Some(("regex", pattern)) => match Regex::new(pattern) {
                Ok(pattern) if pattern.captures_len() > 1 => Ok(Self::Pattern(pattern)),
                Ok(_) => Err(Error::input(format!("`{pattern}` has no group in parentheses"))),
                Err(_) => Err(Error::input(format!("`{pattern}` is not a regular expression"))),
            },
            _ => Err(Error::input(format!(
                "`{text}` is not a JSON pointer such as `/id`, `header:NAME`, `regex:PATTERN` or `body`"
            ))),
        }
    }
}

impl From<Part> for String {
    fn from(part: Part) -> Self {
        match part {
            Part::Pointer(pointer) => pointer,
            Part::Header(name) => format!("header:{name}"),
            Part::Pattern(pattern) => format!("regex:{pattern}"),
            Part::Body => "body".to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn request(json: Value) -> Request {
        serde_json::from_value(json).unwrap()
    }

    #[test]
    fn placeholders_are_replaced_once_in_every_text() {
        let template = request(json!({"put": "http://web/{id}", "headers": {"a": "{token}"},
            "json": {"{id}": [{"text": "{value}"}, 1], "query": "{ notes { id } }"}}));
        let values = [("id", "7"), ("value", "\"{id}\"")].map(|(name, text)| (name.to_owned(), text.to_owned()));
        let filled = template.filled(&values.into());
        assert_eq!((filled.target(), filled.headers["a"].as_str()), (("PUT", "http://web/7"), "{token}"));
        assert_eq!(filled.json, Some(json!({"7": [{"text": "\"{id}\""}, 1], "query": "{ notes { id } }"})));
        assert_eq!(Vec::from_iter(template.placeholders()), ["id", "token", "value"]);
    }

    #[test]
    fn a_part_is_the_text_at_its_place_or_absent() {
        let headers = vec![("location".to_owned(), "/notes/7".to_owned())];
        let response = Response { status: 201, headers, body: r#" {"id": 7, "a": [{"b": "x"}], "c": null} "#.into() };
        for (part, expected) in [
            ("/id", Some("7")),
            ("/a/0/b", Some("x")),
            ("/c", None),
            ("/d", None),
            ("header:Location", Some("/notes/7")),
            ("header:ETag", None),
            (r#"regex:"id": (\d+)"#, Some("7")),
            ("body", Some(response.body.trim())),
        ] {
            assert_eq!(Part::try_from(part.to_owned()).unwrap().extract(&response).as_deref(), expected, "{part}");
        }
        for invalid in ["id", "regex:(", "regex:id"] {
            assert!(Part::try_from(invalid.to_owned()).is_err(), "{invalid}");
        }
    }

    #[test]
    fn requests_that_cannot_be_sent_say_why() {
        for (template, expected) in [
            (json!({"get": "http://web{id}"}), ""),
            (json!({"method": "PATCH", "url": "https://web.shop.svc:8443/a"}), ""),
            (json!({}), "needs one of"),
            (json!({"get": "http://web", "post": "http://web"}), "needs one of"),
            (json!({"url": "http://web"}), "needs one of"),
            (json!({"method": "patch", "url": "http://web"}), "in capitals"),
            (json!({"get": "/notes"}), "is not a URL"),
            (json!({"get": "http://{id}/notes"}), "is not a URL"),
            (json!({"post": "http://web", "body": "a", "form": {}}), "only one of"),
            (json!({"get": "http://web", "missing": [40]}), "40 is not"),
            (json!({"get": "http://web/{ide}"}), "{ide} has no value here; these have one: {id}"),
        ] {
            let problems = request(template.clone()).problems(&["id".to_owned()].into()).join("; ");
            assert!(
                problems.contains(expected) && problems.is_empty() == expected.is_empty(),
                "{template}: {problems}"
            );
        }
    }
}
