//! Loads images onto the nodes: the locally built image of Gauntlet's agent, any images of the system under test that
//! the local Docker engine has, and image archives.

use crate::command::Call;
use crate::programs::{Programs, Version};
use gauntlet_cluster::access::RUN_LABEL;
use gauntlet_cluster::images;
use gauntlet_embedded::images::{Decompressed, decompressed};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::pod_template;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long building the agent's image may take.
const BUILT_WITHIN: Duration = Duration::from_secs(600);

/// How long loading an image onto all nodes may take.
const LOADED_WITHIN: Duration = Duration::from_secs(600);

/// How long the engine may take to list or inspect images.
const ANSWERS_WITHIN: Duration = Duration::from_secs(60);

const DOCKERFILE: &str = include_str!("../../../../../kind/Dockerfile");

const COLLECT_FILES: &str = include_str!("../../../../../kind/agent-root");

/// Where the agent's image comes from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Agent {
    /// Built from this program and this machine's libraries, under a unique name.
    Built(String),
    /// An image that the local engine has or that nodes can pull.
    Given(String),
}

impl Agent {
    pub fn name(&self) -> &str {
        match self {
            Self::Built(name) | Self::Given(name) => name,
        }
    }
}

/// Builds the agent's image around `program`. `directory` holds the build context, and is removed afterwards.
///
/// # Errors
/// This machine lacks `nft`, or the Docker command failed.
pub async fn build(docker: &Path, directory: &Path, program: &Path, tag: &str, run: &str) -> Result<(), Error> {
    let doing = || format!("cannot prepare the build of {tag} in {}", directory.display());
    let [dockerfile, script, root] = ["Dockerfile", "agent-root", "root"].map(|name| directory.join(name));
    std::fs::create_dir_all(directory).with_context(doing)?;
    std::fs::write(&dockerfile, DOCKERFILE).with_context(doing)?;
    std::fs::write(&script, COLLECT_FILES).with_context(doing)?;
    let run = format!("RUN={run}");
    let arguments = ["build", "--tag", tag, "--network", "none", "--force-rm", "--build-arg", &run, "--file"];
    let built = async {
        Call::new(Path::new("/bin/sh"), [&script, program, &root], BUILT_WITHIN).run().await?;
        Call::new(docker, arguments, BUILT_WITHIN).with([&dockerfile, &root]).run().await
    };
    let built = built.await;
    let removed = std::fs::remove_dir_all(directory).with_context(doing);
    let hint = "--agent-image selects an existing image";
    built.map_err(|error| error.doing("cannot build the agent's image").hint(hint))?;
    removed
}

/// The nodes of one cluster, onto which images are loaded.
pub struct Nodes<'a> {
    pub programs: &'a Programs,
    pub cluster: &'a str,
    /// The path for temporary image archives, in the cluster's state directory.
    pub scratch: &'a Path,
}

impl Nodes<'_> {
    /// Loads an image from the local Docker engine through a temporary archive. `kind load docker-image` fails if the
    /// engine uses the containerd image store. Such an engine saves an index that lists all platforms, but the layers
    /// of only one platform, and kind then tries to import every listed platform.
    pub async fn load_image(&self, image: &str, platform: &str) -> Result<(), Error> {
        let save = save_arguments(platform, self.programs.docker_version);
        let save = Call::new(&self.programs.docker, save, LOADED_WITHIN).with(["--output"]).with([self.scratch]);
        let load = async {
            save.with(["--", image]).run().await?;
            self.import_scratch().await
        };
        load.await.map_err(|cause| cause.doing(format!("cannot load {image}")))
    }

    /// Loads an archive, which may be compressed.
    ///
    /// # Errors
    /// The archive cannot be read, or the kind command failed.
    pub async fn load_archive(&self, archive: &Path) -> Result<(), Error> {
        let doing = || format!("cannot load {}", archive.display());
        let from = archive.to_owned();
        let to = self.scratch.to_owned();
        let expanded = tokio::task::spawn_blocking(move || decompress(&from, &to)).await.with_context(doing)?;
        match expanded.with_context(doing)? {
            true => self.import_scratch().await.map_err(|cause| cause.doing(doing())),
            false => self.import(archive).await,
        }
    }

    async fn import_scratch(&self) -> Result<(), Error> {
        self.import(self.scratch).await?;
        std::fs::remove_file(self.scratch).with_context(|| format!("cannot remove {}", self.scratch.display()))
    }

    async fn import(&self, archive: &Path) -> Result<(), Error> {
        let arguments = ["load", "image-archive"];
        let call = Call::new(&self.programs.kind, arguments, LOADED_WITHIN).with([archive]);
        call.with(["--name", self.cluster]).run().await.map(drop)
    }
}

/// Decompresses an archive into `to`, since nodes refuse compressed ones. Returns whether it was compressed.
fn decompress(archive: &Path, to: &Path) -> std::io::Result<bool> {
    let Decompressed { mut content, is_compressed } = decompressed(File::open(archive)?)?;
    if is_compressed {
        std::io::copy(&mut content, &mut File::create(to)?)?;
    }
    Ok(is_compressed)
}

/// The first engine version that can save a single platform of an image.
const SAVES_PLATFORMS: Version = (28, 0, 0);

/// The arguments for `docker image save`. If the engine supports it, only the local platform is saved, so that the
/// archive does not list platforms whose layers are missing.
fn save_arguments(platform: &str, engine: Version) -> Vec<&str> {
    let mut arguments = vec!["image", "save"];
    if engine >= SAVES_PLATFORMS && !platform.is_empty() {
        arguments.extend(["--platform", platform]);
    }
    arguments
}

/// The platform of an image, such as `linux/amd64`, if the local engine has the image.
pub async fn local(docker: &Path, image: &str) -> Option<String> {
    let format = "{{.Os}}/{{.Architecture}}{{with .Variant}}/{{.}}{{end}}";
    let answer = Call::new(docker, ["image", "inspect", "--format", format, "--", image], ANSWERS_WITHIN).run().await;
    answer.ok().map(|platform| platform.trim().to_owned())
}

/// Removes the images that were built for a run.
pub async fn remove_built(docker: &Path, run: &str) -> Result<(), Error> {
    let filter = format!("label={RUN_LABEL}={run}");
    let list = ["image", "ls", "--quiet", "--no-trunc", "--filter", &filter];
    let listed = Call::new(docker, list, ANSWERS_WITHIN).run().await?;
    let images: BTreeSet<&str> = listed.split_whitespace().collect();
    if images.is_empty() {
        return Ok(());
    }
    let remove = Call::new(docker, ["image", "rm", "--force"], ANSWERS_WITHIN);
    remove.with(images).run().await.map(drop)
}

/// The images that the objects' containers name, each once.
pub fn named(objects: &[Value]) -> BTreeSet<String> {
    let containers = objects.iter().flat_map(images::containers);
    containers.filter_map(|container| container["image"].as_str()).map(str::to_owned).collect()
}

/// Sets `imagePullPolicy: IfNotPresent` on an object's containers, so that they use the images that were loaded onto
/// the nodes. With `Always`, which is the default for `:latest`, a node would ask the registry instead. Containers with
/// the policy `Never`, or with an image in `pulled`, are left unchanged.
pub fn prefer_loaded(object: &mut Value, pulled: &[String]) {
    let Some(spec) = pod_template::spec_path(object).and_then(|path| object.pointer_mut(path)) else { return };
    for list in ["initContainers", "containers"] {
        for container in spec.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten() {
            let is_loaded = container["image"].as_str().is_some_and(|image| pulled.iter().all(|name| name != image));
            if is_loaded && matches!(container["imagePullPolicy"].as_str(), None | Some("" | "Always")) {
                container["imagePullPolicy"] = "IfNotPresent".into();
            }
        }
    }
}

/// # Errors
/// An archive does not exist.
pub fn check_archives(archives: &[PathBuf]) -> Result<(), Error> {
    let missing: Vec<String> =
        archives.iter().filter(|path| !path.is_file()).map(|path| path.display().to_string()).collect();
    if missing.is_empty() {
        return Ok(());
    }
    Err(Error::input(format!("no such archive of images: {}", missing.join(", ")))
        .hint("make one with `docker save --output FILE IMAGE`"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn one_platform_is_saved_alone_where_the_engine_can() {
        let platform = "linux/arm64/v8";
        assert_eq!(save_arguments(platform, (29, 1, 0)), ["image", "save", "--platform", "linux/arm64/v8"]);
        assert_eq!(save_arguments(platform, (28, 0, 0)).len(), 4);
        assert_eq!(save_arguments(platform, (27, 5, 1)), ["image", "save"]);
    }

    #[test]
    fn only_a_compressed_archive_is_expanded() {
        let directory = tempfile::tempdir().unwrap();
        let [plain, compressed, expanded] = ["a", "a.gz", "b"].map(|name| directory.path().join(name));
        std::fs::write(&plain, "images").unwrap();
        assert!(!decompress(&plain, &expanded).unwrap());
        assert!(std::process::Command::new("gzip").arg(plain).status().unwrap().success());
        assert!(decompress(&compressed, &expanded).unwrap());
        assert_eq!(std::fs::read(expanded).unwrap(), b"images");
    }

    #[test]
    fn no_registry_is_asked_for_a_loaded_image() {
        for (image, policy, expected) in [
            ("loaded:1", Some("Always"), Some("IfNotPresent")),
            ("loaded:latest", None, Some("IfNotPresent")),
            ("loaded:1", Some("Never"), Some("Never")),
            ("pulled", Some("Always"), Some("Always")),
            ("pulled", None, None),
        ] {
            let pod = |policy: Option<&str>| {
                let containers = json!([{"image": image, "imagePullPolicy": policy}]);
                json!({"kind": "Pod", "spec": {"initContainers": containers, "containers": containers}})
            };
            let mut adapted = pod(policy);
            prefer_loaded(&mut adapted, &["pulled".to_owned()]);
            assert_eq!(adapted, pod(expected));
        }
    }

    #[test]
    fn every_image_is_named_once() {
        let spec = json!({"initContainers": [{"image": "a:1"}], "containers": [{"image": "b:1"}, {"image": "a:1"}]});
        let deployment = json!({"kind": "Deployment", "spec": {"template": {"spec": spec.clone()}}});
        let cron = json!({"kind": "CronJob", "spec": {"jobTemplate": {"spec": {"template": {"spec": spec}}}}});
        assert_eq!(
            named(&[deployment, cron, json!({"kind": "Service"})]).into_iter().collect::<Vec<_>>(),
            ["a:1", "b:1"]
        );
    }
}
