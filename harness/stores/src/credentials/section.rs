//! The credentials that a contract supplies for stores.

use gauntlet_cluster::live::LiveContext;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_model::contract::model::ManifestName;
use gauntlet_model::contract::reference::{OverlayFilter, Ref};
use gauntlet_model::contract::section::{Entry, SectionEntry};
use gauntlet_model::contract::store::SecretKey;
use gauntlet_model::credentials::{Credentials, Identity, Tls};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use serde::Deserialize;
use serde_json::json;

const ORIGIN: &str = "the contract";

/// How clients log in to a store. The Secrets must be in the namespace of the workload.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct StoreCredentials {
    /// The workload of the servers.
    pub workload: Ref,
    /// The user name. If unset, the password belongs to the default user, or is a token for NATS.
    #[serde(default)]
    pub user: Option<String>,
    /// The Secret key that holds the password. For NATS it may hold the seed of an nkey, or a credentials file.
    #[serde(default)]
    pub password: Option<SecretKey>,
    /// The Secret with the `tls.crt` and `tls.key` that clients present. Clients accept any certificate of the servers.
    #[serde(default)]
    pub client_tls: Option<String>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

impl SectionEntry for StoreCredentials {
    const KEY: &'static str = "credentials";
    const DESCRIPTION: &'static str =
        "Credentials for stores, where those of their servers and callers do not suffice.";
}

impl Entry for StoreCredentials {
    fn promise(&self) -> Option<&Ref> {
        None
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn manifest_names(&self) -> Vec<ManifestName> {
        vec![ManifestName::Workload(self.workload.clone())]
    }
}

/// An example line for a contract, which shows how to supply credentials for this workload.
pub fn line(workload: &str) -> String {
    let parts = "user: <name>, password: {secret: <name>, key: <key>}, clientTls: <secret>";
    format!("credentials: [{{workload: {workload}, {parts}}}]")
}

/// The contract's credentials for a workload, with the values that their Secrets have now.
pub(super) async fn read(ctx: &LiveContext, workload: &str) -> Result<Vec<Credentials>, Error> {
    let deployment = ctx.overlay_contract();
    let namespace = deployment.workload(workload).map_or("default", |entry| entry.namespace.as_str());
    let entries: Vec<&StoreCredentials> =
        deployment.entries::<StoreCredentials>().filter(|entry| *entry.workload == workload).collect();
    let mut credential_sets = Vec::new();
    for entry in entries {
        let mut credentials =
            Credentials { origin: ORIGIN.to_owned(), user: entry.user.clone(), ..Credentials::default() };
        if let Some(SecretKey { secret, key, .. }) = &entry.password {
            credentials.password = Some(value(ctx, namespace, secret, key).await?.trim_end_matches('\n').to_owned());
        }
        if let Some(secret) = &entry.client_tls {
            let certificate = value(ctx, namespace, secret, "tls.crt").await?;
            let key = value(ctx, namespace, secret, "tls.key").await?;
            let identity = Some(Identity { origin: ORIGIN.to_owned(), certificate, key });
            credentials.tls = Some(Tls { identity, is_first: false });
        }
        credential_sets.push(credentials);
    }
    Ok(credential_sets)
}

async fn value(ctx: &LiveContext, namespace: &str, name: &str, key: &str) -> Result<String, Error> {
    let api = Api::<Secret>::namespaced(ctx.access().client.clone(), namespace);
    let secret =
        api.get(name).await.with_context(|| format!("cannot read {namespace}/{name}, which `credentials` names"))?;
    ctx.redactor.learn([&json!(secret)]);
    let text = secret.data.and_then(|mut data| String::from_utf8(data.remove(key)?.0).ok());
    text.ok_or_else(|| Error::input(format!("{namespace}/{name} has no text under `{key}`, which `credentials` needs")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_model::Contract;
    use gauntlet_model::contract::section::Section;
    use gauntlet_recording::Redactor;

    #[test]
    fn the_suggested_line_is_valid_and_survives_redaction() {
        let line = line("db");
        let text = format!("overlays: {{a: {{path: a}}}}\n{line}");
        let contract = Contract::parse_with("c", &text, &[Section::new::<StoreCredentials>()]).unwrap();
        assert_eq!(contract.entries::<StoreCredentials>()[0].workload.value, "db");
        assert_eq!(Redactor::default().text(&line), line);
    }
}
