//! Credentials for a registry: from the pull secrets of pods, and from the configuration of Docker and Podman.

use std::time::Duration;

use docker_credential::{CredentialRetrievalError, DockerCredential};
use oci_client::secrets::RegistryAuth;
use serde_json::{Value, json};

/// Docker Hub's host as it appears in image names, and the key under which `docker login` stores its credentials.
const DEFAULT_SERVER: (&str, &str) = ("docker.io", "https://index.docker.io/v1/");

/// The user name with which registries accept an identity token as the password.
const TOKEN_USER: &str = "00000000-0000-0000-0000-000000000000";

/// The timeout for a credential helper. It is long because the helper may wait for the user to unlock a keyring.
const HELPER_ANSWERS_WITHIN: Duration = Duration::from_secs(60);

/// The credentials to try for a registry, in order.
pub struct RegistryCredentials {
    pub all: Vec<RegistryAuth>,
    /// The error, if the user's Docker or Podman credentials could not be read.
    pub problem: Option<String>,
}

/// Collects the credentials to try for `host`: first those in `secrets`, then the user's own from Docker or Podman, and
/// last anonymous access. `secrets` are the contents of Secrets of the types `dockerconfigjson` and `dockercfg`.
pub async fn find(host: &str, secrets: &[String]) -> RegistryCredentials {
    let mut all: Vec<RegistryAuth> = secrets.iter().flat_map(|secret| secret_credentials(host, secret)).collect();
    let server = if host == DEFAULT_SERVER.0 { DEFAULT_SERVER.1 } else { host }.to_owned();
    let read = tokio::task::spawn_blocking(move || {
        docker_credential::get_credential(&server)
            .or_else(|error| docker_credential::get_podman_credential(&server).or(Err(error)))
    });
    let problem = match tokio::time::timeout(HELPER_ANSWERS_WITHIN, read).await {
        Ok(Ok(Ok(credential))) => {
            all.push(credentials(credential));
            None
        }
        // The helper's output is left out: it may contain the secret.
        Ok(Ok(Err(CredentialRetrievalError::HelperFailure { helper, .. }))) => {
            Some(format!("the helper {helper} gave none"))
        }
        Ok(Ok(Err(CredentialRetrievalError::NoCredentialConfigured | CredentialRetrievalError::ConfigReadError))) => {
            None
        }
        Ok(Ok(Err(error))) => Some(error.to_string()),
        Ok(Err(_)) | Err(_) => Some("the credential helper does not answer".to_owned()),
    };
    all.push(RegistryAuth::Anonymous);
    all.dedup();
    RegistryCredentials { all, problem }
}

/// Reads the credentials for `host` from a pull secret. Like a kubelet, this ignores credential helpers: a Secret must
/// not be able to start a program.
fn secret_credentials(host: &str, secret: &str) -> Vec<RegistryAuth> {
    let Ok(config) = serde_json::from_str::<Value>(secret) else { return vec![] };
    let entries = config.get("auths").unwrap_or(&config).as_object().into_iter().flatten();
    let read = |(_, entry): (&String, &Value)| {
        let single_entry = json!({"auths": {"registry": entry}}).to_string();
        docker_credential::get_credential_from_reader(single_entry.as_bytes(), "registry").ok().map(credentials)
    };
    entries.filter(|(key, _)| is_for(key, host)).filter_map(read).collect()
}

/// Whether a key of a pull secret's `auths`, such as `*.example.com`, applies to `host`. See
/// kubernetes.io/docs/concepts/containers/images, "Interpretation of config.json".
fn is_for(key: &str, host: &str) -> bool {
    let key = key.rsplit("://").next().and_then(|rest| rest.split('/').next()).unwrap_or(key);
    let key = if ["index.docker.io", "registry-1.docker.io"].contains(&key) { DEFAULT_SERVER.0 } else { key };
    let pattern: Vec<&str> = key.split('.').collect();
    let labels: Vec<&str> = host.split('.').collect();
    pattern.len() == labels.len() && pattern.iter().zip(labels).all(|(pattern, label)| ["*", label].contains(pattern))
}

fn credentials(credential: DockerCredential) -> RegistryAuth {
    match credential {
        DockerCredential::UsernamePassword(user, password) => RegistryAuth::Basic(user, password),
        DockerCredential::IdentityToken(token) => RegistryAuth::Basic(TOKEN_USER.to_owned(), token),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_gives_its_credentials_to_their_own_registries_and_starts_no_helper() {
        let credentials = json!({"username": "me", "password": "secret"});
        for (secret, is_found) in [
            (json!({"auths": {"eu.shop.example": credentials}}), true),
            (json!({"auths": {"https://eu.shop.example/v1/": {"auth": "bWU6c2VjcmV0"}}}), true),
            (json!({"*.shop.example": credentials}), true),
            (json!({"auths": {"*.example": credentials, "eu.shop.example:5000": credentials}}), false),
            (json!({"credsStore": "true", "credHelpers": {"eu.shop.example": "true"}}), false),
        ] {
            let expected = Vec::from_iter(is_found.then(|| RegistryAuth::Basic("me".to_owned(), "secret".to_owned())));
            assert!(secret_credentials("eu.shop.example", &secret.to_string()) == expected, "{secret}");
        }
    }
}
