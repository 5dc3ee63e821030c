//! `nats kv`. A bucket is the stream `KV_<bucket>`, and the value of a key is the last message on `$KV.<bucket>.<key>`
//! (ADR-8 of NATS).

use anyhow::{Context, Result, bail};
use async_nats::HeaderMap;
use async_nats::header::NATS_EXPECTED_LAST_SUBJECT_SEQUENCE;
use clap::Subcommand;
use serde_json::json;

use super::api::{Api, accepted, print_names};
use super::messages::given_or_read;
use super::units;
use crate::output;

/// The header that marks a key as deleted.
const OPERATION: &str = "KV-Operation";

#[derive(Subcommand)]
pub(super) enum KvCommand {
    /// Create a bucket.
    Add {
        bucket: String,
        /// How many values of each key are kept.
        #[arg(long, default_value_t = 1)]
        history: u8,
        #[arg(long, default_value = "0", value_parser = units::nanoseconds)]
        ttl: u64,
        #[arg(long, default_value_t = 1)]
        replicas: u32,
        #[arg(long, default_value = "file", value_parser = ["file", "memory"])]
        storage: String,
    },
    /// Set a key to the given value, or to standard input.
    Put { bucket: String, key: String, value: Option<String> },
    /// Set a key, unless it already has a value.
    Create { bucket: String, key: String, value: Option<String> },
    /// Print the value of a key.
    Get {
        bucket: String,
        key: String,
        /// Print only the value.
        #[arg(long)]
        raw: bool,
    },
    /// Remove a key, or the whole bucket.
    #[command(alias = "rm")]
    Del {
        bucket: String,
        key: Option<String>,
        /// Required, since there is no confirmation prompt.
        #[arg(short, long)]
        force: bool,
    },
    /// List buckets, or the keys of one.
    #[command(alias = "list")]
    Ls {
        bucket: Option<String>,
        /// Print only names (the default).
        #[arg(short, long)]
        names: bool,
    },
    /// Print the configuration and state of a bucket's stream as JSON.
    #[command(alias = "status")]
    Info { bucket: String },
}

impl KvCommand {
    pub async fn run(self, api: &Api) -> Result<()> {
        match self {
            Self::Add { bucket, history, ttl, replicas, storage } => {
                let config = json!({
                    "name": format!("KV_{bucket}"), "subjects": [format!("$KV.{bucket}.>")], "storage": storage,
                    "max_msgs_per_subject": history, "max_age": ttl, "num_replicas": replicas, "discard": "new",
                    "allow_rollup_hdrs": true, "deny_delete": true, "allow_direct": true,
                });
                output::json(&api.call(&format!("STREAM.CREATE.KV_{bucket}"), config).await?)
            }
            Self::Put { bucket, key, value } => write(api, &bucket, &key, None, given_or_read(value)?).await,
            Self::Create { bucket, key, value } => {
                let mut headers = HeaderMap::new();
                headers.insert(NATS_EXPECTED_LAST_SUBJECT_SEQUENCE, "0");
                // The header makes the server accept the write only if the key has no message yet. A deleted key still
                // has a message, its deletion marker, so leave the header out for such a key.
                let was_removed = matches!(read(api, &bucket, &key).await, Ok(None));
                write(api, &bucket, &key, (!was_removed).then_some(headers), given_or_read(value)?).await
            }
            Self::Get { bucket, key, raw } => {
                let value = read(api, &bucket, &key).await?.with_context(|| format!("key {key} not found"))?;
                output::line(if raw { value } else { format!("{bucket} > {key}\n\n{value}") })
            }
            Self::Del { bucket, key: None, force } => api.remove(&format!("STREAM.DELETE.KV_{bucket}"), force).await,
            Self::Del { force: false, .. } => bail!("nothing is removed without --force"),
            Self::Del { bucket, key: Some(key), force: true } => {
                let mut headers = HeaderMap::new();
                headers.insert(OPERATION, "DEL");
                write(api, &bucket, &key, Some(headers), vec![]).await
            }
            // `false`: one name per line instead of JSON.
            Self::Ls { bucket: Some(bucket), names: _ } => print_names(&keys(api, &bucket).await?, false),
            Self::Ls { bucket: None, names: _ } => {
                let streams = api.names("STREAM.NAMES", "streams").await?;
                streams.iter().filter_map(|name| name.strip_prefix("KV_")).try_for_each(output::line)
            }
            Self::Info { bucket } => output::json(&api.call(&format!("STREAM.INFO.KV_{bucket}"), json!(null)).await?),
        }
    }
}

async fn write(api: &Api, bucket: &str, key: &str, headers: Option<HeaderMap>, value: Vec<u8>) -> Result<()> {
    accepted(&api.request(&format!("$KV.{bucket}.{key}"), headers, value).await?.payload).map(drop)
}

/// Returns the value of a key, or `None` if the key was deleted.
async fn read(api: &Api, bucket: &str, key: &str) -> Result<Option<String>> {
    let last = json!({"last_by_subj": format!("$KV.{bucket}.{key}")});
    let (headers, value) = api.stored(&format!("KV_{bucket}"), last).await?;
    Ok((!headers.contains(OPERATION)).then_some(value))
}

async fn keys(api: &Api, bucket: &str) -> Result<Vec<String>> {
    let prefix = format!("$KV.{bucket}.");
    let info = api.call(&format!("STREAM.INFO.KV_{bucket}"), json!({"subjects_filter": format!("{prefix}>")})).await?;
    let subjects = info["state"]["subjects"].as_object().into_iter().flat_map(|subjects| subjects.keys());
    let mut keys = Vec::new();
    for key in subjects.filter_map(|subject| subject.strip_prefix(&prefix)) {
        keys.extend(read(api, bucket, key).await?.map(|_| key.to_owned()));
    }
    Ok(keys)
}
