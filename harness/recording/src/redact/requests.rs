//! Finds the literal credentials in a contract: in the `basicAuth`, headers, URLs and bodies of its requests, and in
//! the commands and variables of the user's own client containers.

use super::learned::Learned;
use super::{names, query, shape};
use gauntlet_model::contract::Contract;
use gauntlet_model::contract::own_client::OwnClient;
use gauntlet_model::contract::request::{Request, placeholders};
use serde_json::{Value, json};

pub fn credentials(contract: &Contract) -> Learned {
    let containers: Vec<Value> =
        contract.entries::<OwnClient>().iter().map(|client| json!({"spec": client.container})).collect();
    let mut found = Credentials(Learned::from_objects(&containers));
    for records in &contract.records {
        records.basic_auth.iter().for_each(|basic_auth| found.basic_auth(basic_auth));
        records.headers.iter().for_each(|(name, value)| found.header(name, value));
        records.requests().for_each(|request| found.request(&request.value));
    }
    for pipeline in &contract.pipelines {
        found.request(&pipeline.submit.value);
        found.request(&pipeline.status.value);
    }
    for url in contract.endpoints.iter().filter_map(|endpoint| endpoint.url.as_ref()) {
        found.text(&url.value);
        query::parameters(&url.value).for_each(|(name, value)| found.0.setting(name, value));
    }
    found.0
}

struct Credentials(Learned);

impl Credentials {
    fn add(&mut self, value: &str, is_sure: bool) {
        // Without a name that leaves no doubt, a word such as `title` in `key: title` is taken for what it seems.
        let is_word =
            value.len() < 12 && value.bytes().all(|byte| byte.is_ascii_alphabetic() || b"._-".contains(&byte));
        if placeholders(value).next().is_none() && (is_sure || !is_word) {
            self.add_as_written(value);
        }
    }

    fn add_as_written(&mut self, value: &str) {
        // In a single-quoted YAML string, each `'` is written as `''`, so search for that spelling too.
        self.0.candidates.extend([value.to_owned(), value.replace('\'', "''")]);
    }

    /// Adds the secret in `USER:PASSWORD`. Without a password, the user is taken to be an API key. The whole pair is
    /// added too, so that it is redacted even if the password alone is too short to search for.
    fn basic_auth(&mut self, basic_auth: &str) {
        let (user, password) = basic_auth.split_once(':').unwrap_or((basic_auth, ""));
        let secret = if password.is_empty() { user } else { password };
        if placeholders(secret).next().is_none() {
            self.add(secret, true);
            self.add_as_written(basic_auth);
        }
    }

    fn header(&mut self, name: &str, value: &str) {
        if placeholders(value).next().is_none() {
            self.0.setting(name, value);
        }
        match (name.to_lowercase().as_str(), value.split_once(' ')) {
            ("authorization" | "proxy-authorization", Some((_, token))) => {
                self.add(token, true);
                let decoded =
                    gauntlet_manifests::bytes::decode(token).ok().and_then(|bytes| String::from_utf8(bytes).ok());
                decoded.iter().for_each(|basic_auth| self.basic_auth(basic_auth));
            }
            ("cookie", _) => {
                let cookies = value.split(';').filter_map(|cookie| cookie.split_once('='));
                cookies.for_each(|(_, value)| self.add(value, false));
            }
            _ => self.named(name, value),
        }
    }

    fn request(&mut self, request: &Request) {
        self.text(request.target().1);
        request.headers.iter().for_each(|(name, value)| self.header(name, value));
        request.form.iter().flatten().for_each(|(name, value)| self.named(name, value));
        request.json.iter().for_each(|json| self.json("", json));
        request.body.iter().for_each(|body| self.text(body));
    }

    fn json(&mut self, name: &str, json: &Value) {
        match json {
            Value::String(text) => self.named(name, text),
            Value::Number(number) if names::is_certainly_secret(name) => self.add(&number.to_string(), true),
            Value::Array(items) => items.iter().for_each(|item| self.json(name, item)),
            Value::Object(fields) => fields.iter().for_each(|(name, value)| self.json(name, value)),
            _ => {}
        }
    }

    /// Adds the credentials in a URL or a request body, including those in its `name=value` parameters.
    fn text(&mut self, text: &str) {
        self.named("", text);
        for (name, value) in text.split(['?', '&']).filter_map(|parameter| parameter.split_once('=')) {
            self.named(name, value);
        }
    }

    fn named(&mut self, name: &str, value: &str) {
        // Forms have names such as `user[password]`.
        let name = name.trim_end_matches(']').replace('[', ".").to_lowercase();
        let is_session_or_signature =
            ["session", "sessionid", "session-id", "sig", "signature"].iter().any(|end| name.ends_with(end));
        if is_session_or_signature || names::is_secret_variable(&name) {
            self.add(value, names::is_certainly_secret(&name));
        }
        // Skip matches that contain `{`: a pattern may have matched a part of a placeholder such as `{id}`.
        shape::values(value).iter().filter(|secret| !secret.contains('{')).for_each(|secret| self.add(secret, true));
    }
}

#[cfg(test)]
mod tests {
    use crate::Redactor;
    use gauntlet_model::Contract;

    /// Returns the text of a contract whose `records` entry has this extra line, and a redactor that has learned the
    /// contract's credentials.
    fn learned(line: &str) -> (String, Redactor) {
        let text = format!(
            "name: notes\noverlays: {{app: {{path: app.yaml}}}}\npromises: []\nrecords:\n- name: notes\n  \
             write: {{post: 'http://web/{{id}}', body: '{{value}}'}}\n  read: {{get: 'http://web/{{id}}'}}\n  {line}\n"
        );
        let redactor = Redactor::default();
        redactor.learn_requests(&Contract::parse("system.yaml", &text).unwrap());
        (text, redactor)
    }

    #[test]
    fn a_credential_is_hidden_in_the_contract_and_wherever_it_is_repeated() {
        for line in [
            "basicAuth: 'admin:pl4nted'",
            "basicAuth: '{client}:pl4nted'",
            "basicAuth: 'pl4nted:'",
            "headers: {Authorization: Token pl4nted}",
            "headers: {Authorization: Basic YTpwbDRudGVk}",
            "headers: {X-Auth: pl4nted}",
            "headers: {Cookie: 'theme=dark; sid=pl4nted'}",
            "list: {get: 'http://web/?page={page}&key=pl4nted'}",
            "list: {get: 'http://admin:pl4nted@web/'}",
            "list: {get: 'http://web/', headers: {X-Session: pl4nted}}",
            "prepare: [{post: 'http://web/', json: {user: {pass: pl4nted}}}]",
            "prepare: [{post: 'http://web/', form: {'user[password]': pl4nted}}]",
            "prepare: [{post: 'http://web/', body: 'log={client}&pwd=pl4nted'}]",
            r#"prepare: [{post: 'http://web/', body: '{"password": "pl4nted"}'}]"#,
        ] {
            let (text, redactor) = learned(line);
            assert!(!redactor.text(&text).contains("pl4nted"), "{line}");
            assert_eq!(redactor.lines("who is pl4nted?"), "who is REDACTED?\n", "{line}");
        }
    }

    #[test]
    fn a_short_password_is_hidden_beside_its_user() {
        let (text, redactor) = learned("basicAuth: 'admin:abc'");
        assert!(redactor.text(&text).contains("basicAuth: 'REDACTED'"));
    }

    #[test]
    fn placeholders_and_ordinary_values_stay() {
        let (text, redactor) =
            learned("prepare: [{post: 'http://web/?token={client}', json: {key: title, kind: article}}]");
        assert_eq!(redactor.lines(&text), text);
    }
}
