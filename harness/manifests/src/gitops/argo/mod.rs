//! Argo CD's objects. Source: <https://argo-cd.readthedocs.io/en/stable/user-guide/application-specification/>
//!
//! - [`application`]: resolves the sources of an Application
//! - `helm`, `kustomize`, `directory`: the options for each type of source
//! - `environment`: the variables in those options
//! - [`set`]: generates the Applications of an ApplicationSet
//! - `template`: fills in the template of an ApplicationSet

pub mod application;
mod directory;
mod environment;
mod helm;
mod kustomize;
pub mod set;
mod template;
#[cfg(test)]
mod tests;

use crate::gitops::checkout::inside;
use crate::gitops::identity::Mention;
use crate::gitops::shape::{entries, stated, text};
use crate::list;
use serde_json::Value;
use std::path::Path;

/// The annotation that orders the objects of an application.
pub const WAVE: &str = "argocd.argoproj.io/sync-wave";

/// Finds each `repoURL` in a value, at any depth, and returns the paths that are read from that repository. A path is
/// cut off before its first wildcard or placeholder.
pub fn mentions(value: &Value) -> Vec<Mention> {
    let mention = |source: &Value, path: &str| {
        let literal_prefix =
            path.split_once(['*', '{']).map_or(Some(path), |(start, _)| Some(start.rsplit_once('/')?.0))?;
        let url = stated(&source["repoURL"]).filter(|url| !url.contains("{{"))?.to_owned();
        Some(Mention { url: Some(url), path: inside(Path::new(""), literal_prefix).ok()?, is_bootstrap: false })
    };
    let direct_mentions = [value].into_iter().chain(list(value, "directories")).chain(list(value, "files"));
    let direct_mentions = direct_mentions.filter_map(|source| mention(value, stated(&source["path"])?));
    let files = list(value, "sources").flat_map(|source| list(&source["helm"], "valueFiles"));
    let referred =
        files.filter_map(|file| referred(value, &text(file)).and_then(|(source, path)| mention(source, path)));
    let children = entries(value).map(|(_, child)| child).chain(value.as_array().into_iter().flatten());
    direct_mentions.chain(referred).chain(children.flat_map(mentions)).collect()
}

/// Resolves a value file written as `$REF/PATH` to the source whose `ref` is `REF`, and to `PATH`.
fn referred<'a, 'b>(spec: &'a Value, file: &'b str) -> Option<(&'a Value, &'b str)> {
    let (name, path) = file.strip_prefix('$')?.split_once('/')?;
    Some((list(spec, "sources").find(|source| source["ref"] == name)?, path))
}
