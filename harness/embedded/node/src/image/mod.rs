//! Provides the root file system and the configuration with which a container starts.
//!
//! Both come either from a real image or from a *recipe*. A recipe maps an image name to programs that are installed on
//! this machine.
//!
//! - `catalogue`: decides whether a real image or a recipe is used for an image name
//! - `builtin`, `databases`, `uploaders`, `busybox`: the recipes of packaged programs
//! - `accounts`: users and groups
//! - `base`: what every built-in recipe starts from

mod accounts;
mod base;
mod builtin;
pub(crate) mod busybox;
mod catalogue;
mod databases;
mod uploaders;

use std::path::{Path, PathBuf};

use embedded_apimachinery::pattern;
use embedded_images::{Image, cache};
use serde::{Deserialize, Serialize};

pub use accounts::Accounts;
pub use catalogue::{Catalogue, LateImages, Lookup};

/// The root file system and the configuration of an image.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct ImageSpec {
    /// `None` for a recipe, whose containers see the programs of this machine.
    #[serde(skip)]
    pub real: Option<RealImage>,
    /// The image names that this recipe matches, with an optional `*` for the tag, as in `redis:*`. Docker's defaults
    /// (`docker.io/library/`, `:latest`) may be omitted both here and in a pod's image name.
    pub images: Vec<String>,
    pub entrypoint: Vec<String>,
    pub cmd: Vec<String>,
    pub env: Vec<(String, String)>,
    /// `user` or `user:group`, by name or number; empty for root.
    pub user: String,
    pub working_dir: PathBuf,
    /// Files and directories of the host that appear in the container, read-only.
    pub files: Vec<RecipeFile>,
    /// Scripts to add, each with its path in the container. A script is skipped if its path exists on the host.
    pub scripts: Vec<(PathBuf, String)>,
    /// Scripts that hide the host's programs at their paths.
    #[serde(skip)]
    pub wrappers: Vec<(PathBuf, String)>,
    /// For a recipe: the volumes that its image declares.
    pub volumes: Vec<PathBuf>,
    /// Programs that the host must have for containers of this image to start.
    pub requires: Vec<String>,
    /// The image is preloaded on the nodes: no container waits for a pull.
    pub is_on_nodes: bool,
    /// Whether Gauntlet itself runs this image beside a deployment. If its programs are installed, they are used
    /// instead of a pull.
    pub is_tool: bool,
}

/// The properties of a real image that a recipe does not have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RealImage {
    pub digest: String,
    /// The directories of the unpacked layers, the lowest first.
    pub layers: Vec<PathBuf>,
    /// The volumes that the image declares. They stay writable in a container with a read-only root.
    pub volumes: Vec<PathBuf>,
    /// A name such as `SIGQUIT` or `QUIT`, or a number.
    pub stop_signal: Option<String>,
    pub accounts: Accounts,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RecipeFile {
    pub host: PathBuf,
    pub container: PathBuf,
}

impl ImageSpec {
    /// A pulled image, whose layers are in the cache at `directory`.
    fn from_image(Image { digest, layers, config, .. }: Image, directory: &Path) -> Self {
        let layers: Vec<PathBuf> = layers.iter().map(|layer| cache::layer_in(directory, layer)).collect();
        let mut volumes: Vec<PathBuf> = config.volumes.into_iter().flatten().map(PathBuf::from).collect();
        volumes.sort();
        let variable = |text: &String| text.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned()));
        let default = ("PATH".to_owned(), base::PATH.to_owned());
        Self {
            real: Some(RealImage {
                digest,
                accounts: Accounts::from_layers(&layers),
                layers,
                volumes,
                stop_signal: config.stop_signal,
            }),
            entrypoint: config.entrypoint.unwrap_or_default(),
            cmd: config.cmd.unwrap_or_default(),
            env: std::iter::once(default).chain(config.env.iter().flatten().filter_map(variable)).collect(),
            user: config.user.unwrap_or_default(),
            working_dir: config.working_dir.unwrap_or_default().into(),
            ..Self::default()
        }
    }

    /// The signal that asks the image's program to stop. An unknown signal counts as the default, SIGTERM.
    pub fn stop_signal(&self) -> i32 {
        let named = self.real.as_ref().and_then(|real| real.stop_signal.as_ref()).map(|name| name.to_uppercase());
        named.and_then(|name| signal_number(&name)).unwrap_or(nix::libc::SIGTERM)
    }
}

/// Parses a signal such as `15`, `TERM`, `SIGTERM` or `SIGRTMIN+3`. As in containerd, `RTMIN` is 34 and `RTMAX` is 64.
fn signal_number(name: &str) -> Option<i32> {
    let name = name.trim_start_matches("SIG");
    let counted = |base: &str, from: i32| match name.strip_prefix(base)? {
        "" => Some(from),
        offset => from.checked_add(offset.parse().ok()?),
    };
    let named = || Some(format!("SIG{name}").parse::<nix::sys::signal::Signal>().ok()? as i32);
    name.parse().ok().or_else(named).or_else(|| counted("RTMIN", 34)).or_else(|| counted("RTMAX", 64))
}

/// The fully qualified Docker form of an image name: registry, path and tag. A digest is dropped, since recipes have
/// none. An image below `library/` on any registry counts as the official Docker image, because mirrors keep that path.
pub fn normalise(image: &str) -> String {
    let image = image.split_once('@').map_or(image, |(name, _)| name);
    let (path, tag) = match image.rsplit_once(':') {
        Some((path, tag)) if !tag.contains('/') => (path, tag),
        _ => (image, "latest"),
    };
    let path = path.strip_prefix("docker.io/").unwrap_or(path);
    let path = path.rsplit_once("/library/").map_or(path, |(_, name)| name);
    let path = path.strip_prefix("library/").unwrap_or(path);
    let first = path.split('/').next().unwrap_or_default();
    let has_registry = path.contains('/') && (first.contains(['.', ':']) || first == "localhost");
    match (has_registry, path.contains('/')) {
        (true, _) => format!("{path}:{tag}"),
        (false, true) => format!("docker.io/{path}:{tag}"),
        (false, false) => format!("docker.io/library/{path}:{tag}"),
    }
}

fn matches(pattern: &str, image: &str) -> bool {
    match pattern.strip_suffix(":*") {
        Some(path) => image.rsplit_once(':').is_some_and(|(image_path, _)| pattern::matches(path, image_path)),
        None => pattern::matches(pattern, image),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_get_dockers_defaults() {
        for (image, full) in [
            ("redis", "docker.io/library/redis:latest"),
            ("redis:7", "docker.io/library/redis:7"),
            ("docker.io/redis:7", "docker.io/library/redis:7"),
            ("docker.io/library/redis:7", "docker.io/library/redis:7"),
            ("registry.example:5000/mirror/library/redis:7", "docker.io/library/redis:7"),
            ("my-library/redis:7", "docker.io/my-library/redis:7"),
            ("natsio/nats-box:0.14", "docker.io/natsio/nats-box:0.14"),
            ("registry.k8s.io/pause:3.10", "registry.k8s.io/pause:3.10"),
            ("localhost:5000/x", "localhost:5000/x:latest"),
            ("redis:7@sha256:0123", "docker.io/library/redis:7"),
        ] {
            assert_eq!(normalise(image), full);
        }
    }

    #[test]
    fn own_recipes_come_before_the_built_in_ones() {
        let own = ImageSpec { images: vec!["redis:7".into()], user: "own".into(), ..ImageSpec::default() };
        let catalogue = Catalogue::new(vec![own]);
        assert_eq!(catalogue.find("redis:7").unwrap().user, "own");
        assert_eq!(catalogue.find("redis:6").unwrap().user, "");
        assert!(catalogue.find("registry.k8s.io/pause:3.10").is_some());
    }

    #[test]
    fn any_tag_matches_a_star_and_other_images_do_not() {
        let recipe = ImageSpec { images: vec!["redis:*".into()], ..ImageSpec::default() };
        let catalogue = Catalogue::new(vec![recipe]);
        assert!(catalogue.find("docker.io/library/redis:7.2").is_some());
        assert!(catalogue.find("redis").is_some());
        assert!(catalogue.find("example.invalid/redis:7").is_none());
        let recipe = ImageSpec { images: vec!["shop/*-api:*".into()], ..ImageSpec::default() };
        let catalogue = Catalogue::new(vec![recipe]);
        assert!(catalogue.find("shop/order-api:v2").is_some() && catalogue.find("shop/order:v2").is_none());
    }

    #[test]
    fn signals_are_named_as_in_a_dockerfile() {
        let found = ["3", "QUIT", "SIGQUIT", "SIGRTMIN+3", "RTMAX-1", "SIGNONE"].map(signal_number);
        assert_eq!(found, [Some(3), Some(3), Some(3), Some(37), Some(63), None]);
    }
}
