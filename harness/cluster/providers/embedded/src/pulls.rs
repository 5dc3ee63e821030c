//! Pulls the images of a deployment before its first cluster starts. If an image is unavailable, a *packaged program*
//! may run instead: the same software, installed on this machine.

use super::convert_error;
use futures::future::join_all;
use gauntlet_cluster::host::programs;
use gauntlet_cluster::images;
use gauntlet_cluster::notice::notice;
use gauntlet_embedded::Catalogue;
use gauntlet_embedded::images::{Failure, Image, Puller, Settings, cache};
use gauntlet_findings::Error;
use gauntlet_manifests::known_images::{is_available_locally, is_packaged};
use gauntlet_manifests::pod_template::{service_account, spec_path};
use gauntlet_manifests::resolved_image::{ResolvedImage, ResolvedImages};
use gauntlet_manifests::{bytes, list};
use gauntlet_model::contract::workload::Image as Entry;
use serde_json::Value;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::Path;
use std::time::Duration;

const PROGRESS_EVERY: Duration = Duration::from_secs(3);

/// The images that a run needs.
#[derive(Default)]
pub struct RequiredImages {
    /// Maps each image name to the contents of the pull secrets of the pods that use the image.
    wanted: BTreeMap<String, Vec<String>>,
    /// The images that Gauntlet may replace with a command of its own.
    replaceable: Vec<String>,
}

impl RequiredImages {
    /// Allows Gauntlet to replace the image of a CronJob with a built-in command, if there is a command for that image.
    /// A stub that only listens on ports would not do the CronJob's work, such as taking a backup.
    pub fn allow_own_commands(&mut self, objects: &[Value]) {
        let names = objects.iter().filter(|object| object["kind"] == "CronJob").flat_map(images::names);
        self.replaceable.extend(names.filter(|name| is_available_locally(name)).map(str::to_owned));
    }

    /// Adds the images of `objects`, which must already be adapted to embedded clusters. Skips the images that always
    /// run as a stub according to `entries`.
    pub fn add(&mut self, objects: &[Value], entries: &[Entry]) {
        // If the image's entry names a `program`, the image is still pulled. Whether such an image runs as a stub is
        // decided later, and depends on the installed programs.
        let has_fixed_stub = |name: &&str| {
            images::entry(name, entries).is_some_and(|entry| entry.stub().is_some() && entry.program.is_none())
        };
        for object in objects {
            for name in images::names(object).filter(|name| !has_fixed_stub(name)) {
                self.wanted.entry(name.to_owned()).or_default().extend(pull_secrets(object, objects));
            }
        }
    }
}

/// The contents of the pull secrets in an object's pod spec. If the spec names none, the pull secrets of its
/// ServiceAccount are used. Secrets that are not in the manifests are left out.
fn pull_secrets(object: &Value, objects: &[Value]) -> Vec<String> {
    let Some(spec) = spec_path(object).and_then(|path| object.pointer(path)) else { return vec![] };
    let find = |kind: &str, name: &str| {
        let is_named_object = |candidate: &&Value| candidate["kind"] == kind && candidate["metadata"]["name"] == name;
        objects
            .iter()
            .filter(is_named_object)
            .find(|candidate| candidate["metadata"]["namespace"] == object["metadata"]["namespace"])
    };
    let account = find("ServiceAccount", service_account(spec));
    let holder = account.filter(|_| list(spec, "imagePullSecrets").next().is_none()).unwrap_or(spec);
    let secrets = list(holder, "imagePullSecrets").filter_map(|secret| find("Secret", secret["name"].as_str()?));
    let content = |secret: &Value, key: &str| match secret["stringData"][key].as_str() {
        Some(text) => Some(text.to_owned()),
        None => String::from_utf8(bytes::decode(secret["data"][key].as_str()?).ok()?).ok(),
    };
    secrets
        .filter_map(|secret| content(secret, ".dockerconfigjson").or_else(|| content(secret, ".dockercfg")))
        .collect()
}

/// The result of pulling each required image. The images' layers stay in the cache until this value is dropped.
pub(crate) struct Pulled {
    /// `None` if there is no source of images.
    pub settings: Option<Settings>,
    images: BTreeMap<String, Result<Image, Failure>>,
    replaceable: Vec<String>,
    _puller: Option<Puller>,
}

impl Pulled {
    /// # Errors
    /// The cache cannot be used. Invalid input: an archive, or an image in it, is damaged or unsafe.
    pub async fn pull(
        RequiredImages { wanted, replaceable }: RequiredImages,
        settings: Settings,
        state_dir: &Path,
        host_access: bool,
    ) -> Result<Self, Error> {
        if !settings.has_source() {
            let no_source_error = || {
                Err(Failure::Unavailable("the contract has `packagedPrograms`, and there is none for it".to_owned()))
            };
            return Ok(Self {
                settings: None,
                images: wanted.into_keys().map(|name| (name, no_source_error())).collect(),
                replaceable,
                _puller: None,
            });
        }
        let cache = cache(state_dir, host_access).map_err(convert_error)?;
        let names = Vec::from_iter(wanted.keys().cloned());
        let puller =
            Puller::new(settings.clone(), cache, &names).await.map_err(|failure| Error::input(failure.to_string()))?;
        let puller = puller.notifying(notice);
        if !names.is_empty() && !settings.archives.is_empty() && !names.iter().any(|name| puller.is_archived(name)) {
            let archived = Some(puller.archived().collect::<Vec<_>>().join(", ")).filter(|names| !names.is_empty());
            let archived =
                archived.unwrap_or_else(|| "only images without a name; save them by name, not by id".to_owned());
            notice(format!("warning: no image of the deployment is in an archive; they have: {archived}"));
        }
        let pulls =
            join_all(wanted.iter().map(async |(name, secrets)| (name.clone(), puller.pull(name, secrets).await)));
        let images: BTreeMap<_, _> = tokio::select! {
            images = pulls => images.into_iter().collect(),
            never = show_progress(&puller) => match never {},
        };
        puller.shrink().map_err(|error| Error::harness(format!("cannot shrink the cache of images: {error}")))?;
        for (name, pulled) in images.iter().filter(|(name, _)| puller.is_archived(name)) {
            if let Err(Failure::Unusable(why)) = pulled {
                return Err(Error::input(format!("the archive's image {name} cannot be used: {why}"))
                    .hint("save it again if it is damaged; otherwise build it without what is named"));
            }
        }
        Ok(Self { settings: Some(settings), images, replaceable, _puller: Some(puller) })
    }

    /// The names of the images that were pulled successfully, and so need no stub or packaged program.
    pub fn real(&self) -> Vec<String> {
        self.images.iter().filter(|(_, pulled)| pulled.is_ok()).map(|(name, _)| name.clone()).collect()
    }

    /// Maps each image name to what a cluster runs for it: the pulled image, or `None` for a packaged program. Images
    /// that have a stub in `entries` are left out.
    pub fn for_cluster(&self, entries: &[Entry]) -> BTreeMap<String, Option<Image>> {
        let runs = |(name, pulled): (&String, &Result<Image, Failure>)| match pulled {
            Ok(image) => Some((name.clone(), Some(image.clone()))),
            Err(failure) => self.is_packaged(name, failure).then(|| (name.clone(), None)),
        };
        self.images.iter().filter(|(name, _)| !images::has_stub(name, entries)).filter_map(runs).collect()
    }

    /// Whether a packaged program runs in place of an unavailable image. By default, this happens only if the image
    /// contains nothing but that program. The system's contract can allow it for other images with `packagedPrograms`.
    fn is_packaged(&self, name: &str, failure: &Failure) -> bool {
        let is_asked_for = self.settings.as_ref().is_none_or(|settings| !settings.asks_engines);
        let is_asked_for = is_asked_for || self.replaceable.iter().any(|replaceable| replaceable == name);
        let has_recipe = || is_available_locally(name) || Catalogue::new(vec![]).find(name).is_some();
        matches!(failure, Failure::Unavailable(_)) && (is_packaged(name) || (is_asked_for && has_recipe()))
    }

    pub async fn resolved_images(&self) -> ResolvedImages {
        let resolved = async |name: &str, pulled: Result<Image, Failure>| match pulled {
            Ok(image) => ResolvedImage::Real { digest: image.digest, source: image.origin.to_string() },
            Err(failure) if self.is_packaged(name, &failure) => ResolvedImage::Packaged {
                version: programs::packaged_version(name).await,
                because: self.settings.as_ref().filter(|settings| settings.asks_engines).map(|_| failure.to_string()),
            },
            Err(Failure::Missing(message)) => ResolvedImage::Missing { message },
            Err(Failure::Unavailable(message)) => ResolvedImage::Unavailable { message },
            Err(Failure::Unusable(message)) => ResolvedImage::Unusable { message },
        };
        let mut resolved_images = ResolvedImages::new();
        for (name, pulled) in &self.images {
            resolved_images.insert(name.clone(), resolved(name, pulled.clone()).await);
        }
        resolved_images
    }
}

async fn show_progress(puller: &Puller) -> Infallible {
    loop {
        tokio::time::sleep(PROGRESS_EVERY).await;
        match puller.progress() {
            (_, 0) => notice("waiting for images"),
            (read, all) => notice(format!("getting images: {:.1} of {:.1} MB", read as f64 / 1e6, all as f64 / 1e6)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn pull_secrets_are_those_of_the_pod_or_else_of_its_account_in_its_own_namespace() {
        let at = |namespace: &str, name: &str| json!({"namespace": namespace, "name": name});
        let objects = [
            json!({"kind": "Secret", "metadata": at("market", "own"), "stringData": {".dockerconfigjson": "foreign"}}),
            json!({"kind": "Secret", "metadata": at("shop", "own"), "stringData": {".dockerconfigjson": "own"}}),
            json!({"kind": "Secret", "metadata": at("shop", "shared"), "data": {".dockercfg": "c2hhcmVk"}}),
            json!({
                "kind": "ServiceAccount",
                "metadata": at("shop", "default"),
                "imagePullSecrets": [{"name": "shared"}],
            }),
        ];
        for (spec, expected) in [(json!({"imagePullSecrets": [{"name": "own"}]}), "own"), (json!({}), "shared")] {
            let pod = json!({"kind": "Pod", "metadata": at("shop", "web"), "spec": spec});
            assert_eq!(pull_secrets(&pod, &objects), [expected]);
        }
    }
}
