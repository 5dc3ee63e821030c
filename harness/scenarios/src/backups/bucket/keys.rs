//! The values that a Job may use as its access key ID or its secret key.

use super::settings::Settings;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::api::ListParams;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

/// The possible lengths of a key. MinIO's shortest access key ID has three letters.
const LENGTHS: RangeInclusive<usize> = 3..=128;

/// Collects every string that could be a key from the Job's settings and from the Secrets of its namespace. Only
/// literal values are found, so a key that a script computes, for example by percent-encoding, is missed.
pub async fn of_job(ctx: &ScenarioContext, namespace: &str, settings: &Settings) -> Result<BTreeSet<String>, Error> {
    let api = Api::<Secret>::namespaced(ctx.access().client.clone(), namespace);
    let secrets = api.list(&ListParams::default().fields("type=Opaque")).await;
    let secrets = secrets.with_context(|| format!("cannot list the Secrets of {namespace}"))?;
    let values = secrets.into_iter().flat_map(|secret| secret.data.unwrap_or_default().into_values());
    let secret_values = values.filter_map(|bytes| String::from_utf8(bytes.0).ok());
    let texts = secret_values.chain(settings.variables.values().cloned()).chain(settings.texts.iter().cloned());
    Ok(texts.filter(|text| !text.starts_with("-----BEGIN")).flat_map(|text| in_text(&text)).collect())
}

/// All parts of a text that could be a key. The text may be a key, a file with keys, a URL with keys, or a key in
/// Base64.
fn in_text(text: &str) -> Vec<String> {
    let words: Vec<&str> = text.split(|letter: char| letter.is_whitespace() || "\"'`,;{}".contains(letter)).collect();
    let assigned = words.iter().filter_map(|word| Some(word.split_once('=')?.1));
    let url_parts = words.iter().flat_map(|word| word.split("://")).flat_map(|word| word.split([':', '@', '=']));
    let decoded = STANDARD.decode(text.trim()).ok().and_then(|bytes| String::from_utf8(bytes).ok());
    let all = text.lines().chain(words.iter().copied()).chain(assigned).chain(url_parts).chain(decoded.as_deref());
    all.map(str::trim).filter(|key| LENGTHS.contains(&key.len())).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_found_alone_in_a_file_and_in_a_url() {
        for text in [
            "a/b+c\n",
            "[default]\naws_secret_access_key = a/b+c\n",
            "export KEY=a/b+c; upload",
            r#"{"secretKey":"a/b+c"}"#,
            "https://id:a/b+c@s3.example.com",
            "YS9iK2M=",
        ] {
            assert!(in_text(text).contains(&"a/b+c".to_owned()), "{text}");
        }
    }
}
