//! What has to be rendered for an application, independent of whether Flux or Argo CD declares it.

use crate::gitops::checkout::{Checkout, existing, inside};
use crate::gitops::identity::{Identity, address};
use crate::gitops::ignore::Ignore;
use crate::gitops::objects::Objects;
use crate::gitops::shape::{Shape, text};
use crate::gitops::unknown::Unknown;
use crate::gitops::variables::Variables;
use crate::namespace::with_default_namespace;
use crate::{Manifest, list};
use gauntlet_findings::{Error, words};
use serde_json::Value;
use std::path::{Path, PathBuf};

/// Why an application has no manifests.
#[derive(Debug, Clone, PartialEq)]
pub enum NotRead {
    /// An input is unavailable or not understood. This does not mean that the application is broken.
    Unavailable(Error),
    /// Rendering needs a program other than kustomize and Helm.
    OtherTool(Error),
    /// The declaration is invalid: Flux or Argo CD would fail too.
    Invalid(Error),
}

impl NotRead {
    pub fn error(&self) -> &Error {
        let (Self::Unavailable(error) | Self::OtherTool(error) | Self::Invalid(error)) = self;
        error
    }

    /// An error that the user can work around by rendering the manifests first.
    pub fn unavailable(message: String) -> Self {
        Self::Unavailable(Error::harness(message).hint("render its manifests yourself, and name the result"))
    }
}

impl From<Error> for NotRead {
    fn from(error: Error) -> Self {
        match error.kind {
            gauntlet_findings::error::ErrorKind::Input => Self::Invalid(error),
            gauntlet_findings::error::ErrorKind::Harness => Self::Unavailable(error),
        }
    }
}

/// What a declaration is resolved against.
pub struct Context<'a> {
    pub checkout: &'a dyn Checkout,
    pub identity: &'a Identity,
    pub objects: &'a Objects,
}

impl Context<'_> {
    /// Returns an error unless the URL means this repository.
    pub(crate) fn check_own(&self, url: &str) -> Result<(), NotRead> {
        if self.identity.is_own(url) {
            return Ok(());
        }
        let error = Error::harness(format!("its source {} is not known to be this repository", address(url)));
        Err(NotRead::Unavailable(
            error.hint("check that repository too; if it is this one, add it with `git remote add`"),
        ))
    }

    /// The kustomize `components` in these settings. Flux and Argo CD use the same keys for them.
    pub(crate) fn components(&self, directory: &Path, settings: &Value) -> Result<Vec<Value>, Error> {
        let mut components = Vec::new();
        for component in list(settings, "components") {
            let exists = self.checkout.exists(&inside(directory, &text(component))?);
            components.extend((exists || settings["ignoreMissingComponents"] != true).then(|| component.clone()));
        }
        Ok(components)
    }
}

/// One thing to render. Paths are relative to the root of the repository.
#[derive(Debug, Clone, PartialEq)]
pub enum Source {
    /// A directory, as if its kustomization had this content.
    Kustomization {
        directory: PathBuf,
        content: Value,
        ignore: Ignore,
    },
    /// Plain files. Only the documents in them that look like Kubernetes manifests are used.
    Files {
        directory: PathBuf,
        files: Vec<PathBuf>,
    },
    Chart(Location, Box<Chart>),
    Jsonnet(PathBuf),
    /// A directory that a plugin of Argo CD renders for this application.
    Plugin {
        directory: PathBuf,
        application: String,
    },
}

impl Source {
    /// `None` for a remote chart.
    pub fn path(&self) -> Option<&Path> {
        match self {
            Self::Kustomization { directory, .. } | Self::Files { directory, .. } | Self::Plugin { directory, .. } => {
                Some(directory)
            }
            Self::Chart(Location::Local(path), _) | Self::Jsonnet(path) => Some(path),
            Self::Chart(Location::Remote { .. }, _) => None,
        }
    }
}

/// Where a chart is.
#[derive(Debug, Clone, PartialEq)]
pub enum Location {
    Local(PathBuf),
    Remote { repository: String, name: String, version: Option<String> },
}

/// Helm's options.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Chart {
    pub release_name: String,
    pub namespace: Option<String>,
    /// Sets of Helm values. Later sets override earlier ones.
    pub values: Vec<Value>,
    pub set: Vec<String>,
    pub set_string: Vec<String>,
    pub api_versions: Vec<String>,
    pub kube_version: Option<String>,
    pub skip_crds: bool,
    /// Whether the declaration turns Helm's server-side apply off.
    pub is_client_side: bool,
    pub skip_schema_validation: bool,
    /// Kustomizations without resources, which are applied in turn to Helm's output.
    pub post_renderers: Vec<Value>,
    /// Whether the chart is installed as a Helm release, as with Flux. Argo CD only renders the chart with Helm, and
    /// runs the hooks itself.
    pub is_release: bool,
}

/// What a declaration says apart from its sources. This is known even if the sources cannot be read.
#[derive(Default)]
pub struct Resolution {
    /// The default namespace for objects that name none.
    pub namespace: Option<String>,
    pub unknowns: Vec<Unknown>,
    pub remarks: Vec<String>,
    /// The Namespace that the controller creates.
    pub(crate) created: Option<Manifest>,
    pub(crate) variables: Variables,
    /// Whether the declaration asks for a revision other than the default branch. The checkout is read instead.
    is_pinned: bool,
}

impl Resolution {
    /// Does what the controller does to the rendered objects: substitutes variables, and sets the default namespace.
    ///
    /// # Errors
    /// Variables cannot be substituted.
    pub fn finish(&mut self, mut manifests: Vec<Manifest>) -> Result<Vec<Manifest>, Error> {
        let (unknowns, unset) = self.variables.substitute(&mut manifests)?;
        self.unknowns.iter_mut().for_each(|unknown| unknown.narrow(&manifests));
        self.unknowns.extend(unknowns);
        if !unset.is_empty() {
            let names: Vec<String> = unset.iter().map(|name| format!("${{{name}}}")).collect();
            self.remark(format!("variables that are set nowhere become empty: {}", words::list(&names)));
        }
        Ok(with_default_namespace(manifests, self.namespace.as_deref()))
    }

    /// The Namespace that the controller creates unless it exists.
    pub fn created_namespace(&self) -> Option<&Manifest> {
        self.created.as_ref().filter(|manifest| !manifest.name().is_empty())
    }

    /// Turns `Invalid` into `Unavailable` if an unknown setting may have caused the failure.
    pub fn unless_unknown_setting(&self, why: NotRead) -> NotRead {
        match why {
            NotRead::Invalid(error) if self.unknowns.iter().any(Unknown::affects_all) => NotRead::Unavailable(error),
            why => why,
        }
    }

    pub(crate) fn remark(&mut self, remark: String) {
        if !self.remarks.contains(&remark) {
            self.remarks.push(remark);
        }
    }

    /// Records the keys of an object's `spec` that are not understood.
    pub(crate) fn check_keys(&mut self, owner: &Manifest, shape: &Shape) {
        for path in shape.misfits("spec", &owner.object["spec"]) {
            self.not_understood(&format!("{path} of {} {}", owner.kind(), owner.name()));
        }
    }

    pub(crate) fn not_understood(&mut self, setting: &str) {
        self.unknowns.push(Unknown::new(format!("{setting} is not understood")));
    }

    /// Uses the local checkout instead of fetching `revision` from the Git repository at `url`. Fails if the URL is not
    /// this repository. Adds a remark if the URL is only assumed to be this repository, or if the revision is not a
    /// default branch.
    pub(crate) fn use_checkout(&mut self, url: &str, revision: &str, context: &Context<'_>) -> Result<(), NotRead> {
        context.check_own(url)?;
        if !context.identity.is_certain(url) {
            self.remark(format!("{} is taken for this repository, which has its paths", address(url)));
        }
        if !["", "HEAD", "main", "master"].contains(&revision.trim_start_matches("refs/heads/")) {
            self.is_pinned = true;
            self.remark(format!("the checkout is read in place of the revision {revision}"));
        }
        Ok(())
    }

    /// Checks that the directory of a source exists. A missing directory makes the declaration invalid, unless the
    /// directory may exist where Gauntlet cannot see it, such as in another revision or in a submodule.
    pub(crate) fn directory(&self, checkout: &dyn Checkout, path: PathBuf) -> Result<PathBuf, NotRead> {
        if self.is_pinned && !checkout.exists(&path) {
            let error =
                Error::harness(format!("the checkout has no {}, and its revision is not fetched", path.display()));
            return Err(NotRead::Unavailable(error.hint("check that revision too")));
        }
        if !checkout.exists(&path) && checkout.may_be_above(&path) {
            let error = Error::harness(format!("the path {} exists only above the assumed top", path.display()));
            return Err(error.hint("without .git, run Gauntlet at the top of the repository").into());
        }
        let nearest = path.ancestors().find(|ancestor| checkout.exists(ancestor)).unwrap_or(&path);
        if checkout.files(nearest).is_ok_and(|files| files.is_empty()) {
            let error = Error::harness(format!("the directory {} is empty", nearest.display()));
            return Err(error.hint("if it is a submodule, check it out").into());
        }
        Ok(existing(checkout, path)?)
    }

    /// Records that the values in a file of a packaged chart are unknown. `values.yaml` is exempt, since Helm reads it
    /// anyway.
    pub(crate) fn packaged_values(&mut self, file: &str) {
        if file.trim_start_matches("./") != "values.yaml" {
            self.unknowns.push(Unknown::new(format!("the values in {file} of a remote chart are not read")));
        }
    }
}
