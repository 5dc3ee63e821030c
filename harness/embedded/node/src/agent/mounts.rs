//! The mounts of a container: its volumes, and the files of its image.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use embedded_apimachinery::object;
use serde_json::Value;

use super::env;
use super::volumes::Volumes;
use crate::image::ImageSpec;
use crate::runtime::{Mount, MountKind};

/// Returns the mounts for the container's `volumeMounts`. As with containerd, parent directories come first, such as
/// `/data` before `/data/logs`. The error is the text of `CreateContainerConfigError`.
pub fn for_volumes(
    container: &Value,
    volumes: &Volumes,
    value_of: impl Fn(&str) -> Option<String> + Copy,
) -> Result<Vec<Mount>, String> {
    let mut mounts = Vec::new();
    for (index, mount) in object::list_at(container, "/volumeMounts").iter().enumerate() {
        let name = object::str_at(mount, "/name");
        let volume = volumes.get(name).ok_or_else(|| format!("volume \"{name}\" is not mounted"))?;
        let source = match sub_path(mount, value_of)?.as_str() {
            "" => volume.path.clone(),
            path => {
                let mount_id = format!("{}_{index}", object::str_at(container, "/name"));
                let found = volumes.sub_path(volume, path, &mount_id);
                found.map_err(|error| format!("failed to prepare subPath for volumeMount \"{name}\": {error}"))?
            }
        };
        mounts.push(Mount {
            target: object::str_at(mount, "/mountPath").into(),
            kind: MountKind::Bind { source },
            read_only: volume.read_only || object::bool_at(mount, "/readOnly"),
        });
    }
    mounts.sort_by_key(|mount| Path::new("/").join(&mount.target).components().count());
    Ok(mounts)
}

/// Returns the mounts for the files and scripts of an image's recipe. Writes the scripts below `directory`.
pub fn for_image(directory: &Path, recipe: &ImageSpec) -> io::Result<Vec<Mount>> {
    let mount =
        |target: &Path, source| Mount { target: target.to_owned(), kind: MountKind::Bind { source }, read_only: true };
    let mut mounts: Vec<Mount> = recipe.files.iter().map(|file| mount(&file.container, file.host.clone())).collect();
    for (path, text) in recipe.scripts.iter().filter(|(path, _)| !path.exists()).chain(&recipe.wrappers) {
        let source = directory.join(path.strip_prefix("/").unwrap_or(path));
        source.parent().map_or(Ok(()), fs::create_dir_all)?;
        if !source.exists() {
            fs::write(&source, text)?;
            fs::set_permissions(&source, fs::Permissions::from_mode(0o755))?;
        }
        mounts.push(mount(path, source));
    }
    Ok(mounts)
}

/// The path in its volume that a mount names; empty for the whole volume. The errors are the kubelet's.
fn sub_path(mount: &Value, value_of: impl Fn(&str) -> Option<String>) -> Result<String, String> {
    let missing = RefCell::new(BTreeSet::new());
    let required = |name: &str| {
        let value = value_of(name).filter(|value| !value.is_empty());
        if value.is_none() {
            missing.borrow_mut().insert(name.to_owned());
        }
        value
    };
    let path = match object::str_at(mount, "/subPathExpr") {
        "" => object::str_at(mount, "/subPath").to_owned(),
        expression => env::expand(expression, required),
    };
    let missing = Vec::from_iter(missing.into_inner());
    if !missing.is_empty() {
        return Err(format!("missing value for {}", missing.join(", ")));
    }
    if path.starts_with('/') {
        return Err(format!("error SubPath `{path}` must not be an absolute path"));
    }
    if path.split('/').any(|part| part == "..") {
        return Err(format!("unable to provision SubPath `{path}`: must not contain '..'"));
    }
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_expanded_sub_path_is_relative_and_complete() {
        for (value, expected) in [("web-0", Some("web-0/log")), ("/tmp", None), ("..", None), ("", None)] {
            let path = sub_path(&json!({"subPathExpr": "$(NAME)/log"}), |_| Some(value.to_owned()));
            assert_eq!(path.ok().as_deref(), expected, "{value}");
        }
    }
}
