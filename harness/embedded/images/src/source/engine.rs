//! Gets images from a local container engine, Docker or Podman, by running its command-line tool.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use oci_client::config::{Architecture, Config, Os};
use serde::Deserialize;
use tokio::process::Command;

use super::archive::Archive;
use super::is_this_machine;
use crate::{Failure, Image, Origin};

const PROGRAMS: [&str; 2] = ["docker", "podman"];

const ANSWERS_WITHIN: Duration = Duration::from_secs(20);

/// An image that an engine has.
pub struct Local {
    program: &'static str,
    id: String,
    /// The image's layers may not be in the cache yet.
    pub image: Image,
}

/// The output of `image inspect`, which has the same format in Docker and Podman.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Inspected {
    id: String,
    os: Os,
    architecture: Architecture,
    config: Option<Config>,
    #[serde(rename = "RootFS")]
    root: Root,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Root {
    layers: Option<Vec<String>>,
}

/// Looks for an image with this name and this machine's platform in each engine that is installed and running. Returns
/// the first match.
///
/// # Errors
/// An engine hangs, or its answer cannot be parsed. Such an engine is not skipped, because it may have a newer image
/// than any other source.
pub async fn find(name: &str) -> Result<Option<Local>, Failure> {
    for program in PROGRAMS {
        let doing = format!("`{program} image inspect {name}` gave no usable answer");
        let inspection =
            Command::new(program).args(["image", "inspect", name]).stdin(Stdio::null()).kill_on_drop(true).output();
        let inspection = tokio::time::timeout(ANSWERS_WITHIN, inspection).await.map_err(Failure::unusable(&doing))?;
        let Some(output) = inspection.ok().filter(|output| output.status.success()) else { continue };
        let all: Vec<Inspected> = serde_json::from_slice(&output.stdout).map_err(Failure::unusable(&doing))?;
        if let Some(found) = all.into_iter().find(|image| is_this_machine(&image.os, &image.architecture)) {
            let image = Image {
                digest: format!("sha256:{}", found.id.trim_start_matches("sha256:")),
                origin: Origin::Engine(program.to_owned()),
                layers: found.root.layers.unwrap_or_default(),
                config: found.config.unwrap_or_default(),
            };
            return Ok(Some(Local { program, id: found.id, image }));
        }
    }
    Ok(None)
}

impl Local {
    /// Saves the image to an unnamed file in the directory `scratch`.
    pub async fn save(&self, scratch: &Path) -> Result<Archive, Failure> {
        let doing = format!("`{} save` failed", self.program);
        let file = tempfile::tempfile_in(scratch).map_err(Failure::unusable(&doing))?;
        let mut command = Command::new(self.program);
        command.args(["save", &self.id]).stdin(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true);
        let saving =
            file.try_clone().and_then(|file| command.stdout(file).spawn()).map_err(Failure::unusable(&doing))?;
        let output = saving.wait_with_output().await.map_err(Failure::unusable(&doing))?;
        if !output.status.success() {
            return Err(Failure::unusable(doing)(String::from_utf8_lossy(&output.stderr).trim()));
        }
        Archive::saved(self.image.origin.clone(), file).await
    }
}
