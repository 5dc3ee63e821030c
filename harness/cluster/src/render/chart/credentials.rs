//! Reads the user's settings for chart repositories, which `helm repo add` and `helm registry login` have recorded.
//!
//! The locations of the files are documented at <https://helm.sh/docs/helm/helm/>.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use docker_credential::DockerCredential;
use gauntlet_findings::Error;
use gauntlet_machine::confinement::{Confined, downloads};
use gauntlet_manifests::{list, yaml};
use serde_json::{Value, json};
use std::fs::File;
use std::path::PathBuf;

/// The keys of an entry in `repositories.yaml` whose values are paths of TLS files.
const TLS_FILES: [&str; 3] = ["caFile", "certFile", "keyFile"];

/// Prepares a Helm process that has network access and the user's credentials for fetching from `url`. Never use it to
/// render templates, which must not see the credentials.
///
/// The process may reach the repositories that the user has added and a registry that the user has logged in to, even
/// if their addresses are private.
pub(super) fn helm_for(url: &str) -> Result<Confined, Error> {
    let mut helm = Confined::new("helm")?.with_downloads();
    if let Some(file) = repositories_file() {
        let known = repositories();
        let tls = list(&known, "repositories").flat_map(|known| TLS_FILES.map(|key| known[key].as_str()));
        let files = tls.flatten().map(PathBuf::from).chain([file.clone()]);
        let servers = list(&known, "repositories").filter_map(|known| known["url"].as_str()?.parse().ok());
        helm = helm.fetching_from(servers).reading(files).with_variable("HELM_REPOSITORY_CONFIG", file);
    }
    let registry = url.strip_prefix("oci://").and_then(|rest| rest.split('/').next());
    if let Some(settings) = registry.filter(|_| downloads::are_allowed()).and_then(registry_settings) {
        let file = helm.write("registry.json", settings.to_string())?;
        helm = helm.fetching_from(url.parse()).with_variable("HELM_REGISTRY_CONFIG", file);
    }
    Ok(helm)
}

/// Lets Helm read the indexes that `helm repo update` has fetched.
pub(super) fn with_indexes(helm: Confined) -> Confined {
    let default_directory = || Some(helm_directory("HELM_CACHE_HOME", "XDG_CACHE_HOME", ".cache")?.join("repository"));
    match path_in("HELM_REPOSITORY_CACHE").or_else(default_directory) {
        Some(directory) => helm.reading([directory.clone()]).with_variable("HELM_REPOSITORY_CACHE", directory),
        None => helm,
    }
}

/// The URL that `helm repo add` has recorded under a name.
pub(super) fn url_of(repository: &str) -> Option<String> {
    list(&repositories(), "repositories").find(|known| known["name"] == repository)?["url"].as_str().map(str::to_owned)
}

/// The content of Helm's repositories file; null if the file is missing or invalid. Helm itself reports an invalid
/// file.
fn repositories() -> Value {
    let text = repositories_file().and_then(|file| std::fs::read_to_string(file).ok());
    text.and_then(|text| yaml::parse("repositories.yaml", &text).ok()).unwrap_or_default()
}

fn repositories_file() -> Option<PathBuf> {
    path_in("HELM_REPOSITORY_CONFIG").or_else(|| Some(settings_directory()?.join("repositories.yaml")))
}

/// Builds a `config.json` with the credentials for one registry, from Helm's settings or else from Docker's. If the
/// settings name a credential helper, it is run here and not by Helm, because it could not reach its keys from inside
/// the sandbox.
fn registry_settings(registry: &str) -> Option<Value> {
    let is_docker_hub = ["docker.io", "registry-1.docker.io"].contains(&registry);
    let server = if is_docker_hub { "https://index.docker.io/v1/" } else { registry };
    let file = path_in("HELM_REGISTRY_CONFIG").or_else(|| Some(settings_directory()?.join("registry/config.json")));
    let helm_credential =
        file.and_then(|file| docker_credential::get_credential_from_reader(File::open(file).ok()?, server).ok());
    let entry = match helm_credential.or_else(|| docker_credential::get_credential(server).ok())? {
        DockerCredential::IdentityToken(token) => json!({"identitytoken": token}),
        DockerCredential::UsernamePassword(user, password) => {
            json!({"auth": BASE64.encode(format!("{user}:{password}"))})
        }
    };
    Some(json!({"auths": {server: entry}}))
}

fn settings_directory() -> Option<PathBuf> {
    helm_directory("HELM_CONFIG_HOME", "XDG_CONFIG_HOME", ".config")
}

fn helm_directory(helm_variable: &str, xdg_variable: &str, below_home: &str) -> Option<PathBuf> {
    let xdg_directory = || path_in(xdg_variable).or_else(|| Some(path_in("HOME")?.join(below_home)));
    path_in(helm_variable).or_else(|| Some(xdg_directory()?.join("helm")))
}

fn path_in(variable: &str) -> Option<PathBuf> {
    std::path::absolute(std::env::var_os(variable)?).ok()
}
