//! A checkout in memory, for tests.

use crate::gitops::identity::Identity;
use crate::gitops::{Checkout, Context, NotRead, Objects, Resolution, Source, declaration};
use crate::{Manifest, yaml};
use gauntlet_findings::Error;
use std::path::{Path, PathBuf};

/// The files of the checkout, as pairs of path and content.
pub struct Files<'a>(pub &'a [(&'a str, &'a str)]);

impl Checkout for Files<'_> {
    fn exists(&self, path: &Path) -> bool {
        self.0.iter().any(|(file, _)| Path::new(file).starts_with(path))
    }

    fn may_be_above(&self, _: &Path) -> bool {
        false
    }

    fn files(&self, directory: &Path) -> Result<Vec<PathBuf>, Error> {
        Ok(self.0.iter().map(|(file, _)| PathBuf::from(file)).filter(|file| file.starts_with(directory)).collect())
    }

    fn text(&self, file: &Path) -> Result<String, Error> {
        Ok(self.0.iter().find(|(own, _)| Path::new(own) == file).unwrap().1.to_owned())
    }
}

impl Files<'_> {
    /// Parses the YAML objects in `text`, and calls `call` with the first one, in a checkout with these Git remotes.
    pub fn with<T>(&self, remotes: &[&str], text: &str, call: fn(&Manifest, &Context<'_>) -> T) -> T {
        let manifests = Manifest::rendered(&yaml::parse_all("test", text).unwrap());
        let mut objects = Objects::default();
        objects.add(&manifests);
        let mut identity = Identity::from_remotes(remotes.iter().copied());
        identity.learn(&declaration::mentions(&manifests, &objects), self);
        call(&manifests[0], &Context { checkout: self, identity: &identity, objects: &objects })
    }

    /// Resolves the first YAML object in `text`, and returns its first source.
    pub fn resolve(&self, text: &str) -> (Resolution, Result<Source, NotRead>) {
        let (resolution, sources) = self.with(&["git@example.com:team/shop.git"], text, declaration::resolve);
        (resolution, sources.map(|mut sources| sources.remove(0)))
    }
}

/// A YAML document for an object named `shop`. `spec` is the content of its spec, such as `path: apps, wait: true`.
pub fn object(group: &str, kind: &str, spec: &str) -> String {
    format!("---\napiVersion: {group}/v1\nkind: {kind}\nmetadata: {{name: shop}}\nspec: {{{spec}}}\n")
}
