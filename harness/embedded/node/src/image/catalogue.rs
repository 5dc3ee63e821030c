//! Decides what a container runs for an image name: the real image, a stub from the cluster's configuration, or a
//! packaged program of this machine.

use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use embedded_images::service::{Answer, Request};
use embedded_images::{Failure, Image};
use parking_lot::Mutex;
use tokio::sync::mpsc::UnboundedSender;

use super::{ImageSpec, RecipeFile, builtin, databases, matches, normalise};
use crate::programs::is_installed;

/// How long the failure of a pull is cached. This is less than a kubelet's shortest back-off, so each retry pulls
/// again.
const FAILURE_LASTS: Duration = Duration::from_secs(5);

/// The images that were first requested after the cluster started, by name. The value is `None` if a packaged program
/// ran instead of the real image.
pub type LateImages = BTreeMap<String, Option<Image>>;

/// The images of a cluster.
pub struct Catalogue {
    /// The recipes of the cluster's configuration.
    configured: Vec<Arc<ImageSpec>>,
    packaged: Vec<Arc<ImageSpec>>,
    /// The states of pulls, by the image name in a pod's specification.
    known: Mutex<HashMap<String, Lookup>>,
    late: Mutex<LateImages>,
    /// The directory in which the layers of pulled images are cached.
    cache: PathBuf,
    /// The channel to the service that pulls images. `None` if nothing is pulled; an image without a recipe then counts
    /// as missing.
    service: Option<UnboundedSender<Request>>,
}

#[derive(Clone, Debug)]
pub enum Lookup {
    Found(Arc<ImageSpec>),
    Pulling,
    Failed { message: String, at: Instant },
}

impl Catalogue {
    /// A catalogue that pulls nothing. `configured` recipes come before the built-in ones.
    pub fn new(configured: Vec<ImageSpec>) -> Self {
        let packaged = builtin::recipes().into_iter().chain(databases::recipes()).map(Arc::new).collect();
        let (known, late, cache) = Default::default();
        Self { configured: configured.into_iter().map(Arc::new).collect(), packaged, known, late, cache, service: None }
    }

    /// Lets the catalogue use the layers in `cache`, and send requests for further images to a service.
    #[must_use]
    pub fn pulling(self, cache: PathBuf, service: Option<UnboundedSender<Request>>) -> Self {
        Self { cache, service, ..self }
    }

    /// Mounts required programs into the containers of each recipe, so that they need not be installed on this machine.
    /// `programs` maps the name of a program to its path on this machine.
    #[must_use]
    pub fn with_programs(mut self, programs: &BTreeMap<String, PathBuf>) -> Self {
        for recipe in self.configured.iter_mut().chain(&mut self.packaged).map(Arc::make_mut) {
            let host = |required: &str| programs.get(required.rsplit('/').next()?).cloned();
            for required in recipe.requires.extract_if(.., |required| host(required).is_some()) {
                let container = Path::new("/usr/local/bin").join(&required);
                recipe.files.extend(host(&required).map(|host| RecipeFile { host, container }));
            }
        }
        self
    }

    /// The names for a node's `status.images`: fully qualified, with `*` for any tag.
    pub fn names(&self) -> Vec<String> {
        self.configured
            .iter()
            .chain(&self.packaged)
            .flat_map(|recipe| &recipe.images)
            .map(|name| normalise(name))
            .collect()
    }

    /// Returns the real image or the recipe to use for an image name, if that is known without a pull.
    pub fn find(&self, image: &str) -> Option<Arc<ImageSpec>> {
        if let Some(Lookup::Found(found)) = self.known.lock().get(image) {
            return Some(found.clone());
        }
        let is_first_choice = |recipe: &Arc<ImageSpec>| {
            self.service.is_none() || (recipe.is_tool && recipe.requires.iter().all(|program| is_installed(program)))
        };
        recipe_of(&self.configured, image).or_else(|| recipe_of(&self.packaged, image).filter(is_first_choice))
    }

    /// Like [`Self::find`], and starts a pull if that is needed. `secrets` gives the pull secrets of the pod.
    pub fn find_or_pull(&self, image: &str, secrets: impl FnOnce() -> Vec<String>) -> Lookup {
        if let Some(found) = self.find(image) {
            let is_tool = self.packaged.iter().any(|recipe| Arc::ptr_eq(recipe, &found))
                && !self.known.lock().contains_key(image);
            self.late.lock().extend((is_tool && self.service.is_some()).then(|| (image.to_owned(), None)));
            return Lookup::Found(found);
        }
        let mut known = self.known.lock();
        match known.get(image) {
            Some(Lookup::Failed { at, .. }) if at.elapsed() > FAILURE_LASTS => {}
            Some(lookup) => return lookup.clone(),
            None => {}
        }
        let request = || Request { name: image.to_owned(), secrets: secrets() };
        if self.service.as_ref().is_none_or(|service| service.send(request()).is_err()) {
            let message = format!("no such image on this machine: \"{image}\" is not in the catalogue");
            return Lookup::Failed { message, at: Instant::now() };
        }
        known.insert(image.to_owned(), Lookup::Pulling);
        Lookup::Pulling
    }

    /// Records the result of a pull. If the image is unavailable, the packaged program of the same name runs instead.
    pub fn answered(&self, (name, pulled): Answer) {
        let real = pulled.clone().ok();
        let lookup = match (pulled, recipe_of(&self.packaged, &name)) {
            (Ok(image), _) => Lookup::Found(Arc::new(ImageSpec::from_image(image, &self.cache))),
            (Err(Failure::Unavailable(_)), Some(recipe)) => Lookup::Found(recipe),
            (Err(failure), _) => Lookup::Failed { message: failure.to_string(), at: Instant::now() },
        };
        let runs = matches!(lookup, Lookup::Found(_));
        if self.known.lock().insert(name.clone(), lookup).is_some() && runs {
            self.late.lock().insert(name, real);
        }
    }

    /// Sets the image that new containers use for each of these names. `None` selects the packaged program instead. The
    /// results of all other pulls are forgotten, so those images are pulled again when they are needed.
    pub fn set(&self, images: BTreeMap<String, Option<Image>>) {
        self.known.lock().retain(|name, _| images.contains_key(name));
        for (name, image) in images {
            self.answered((name, image.ok_or_else(|| Failure::Unavailable("it has no packaged program".to_owned()))));
        }
        self.late.lock().clear();
    }

    /// Returns the images that were first requested after the cluster started.
    pub fn late(&self) -> LateImages {
        self.late.lock().clone()
    }
}

fn recipe_of(recipes: &[Arc<ImageSpec>], image: &str) -> Option<Arc<ImageSpec>> {
    let wanted = normalise(image);
    recipes.iter().find(|recipe| recipe.images.iter().any(|pattern| matches(&normalise(pattern), &wanted))).cloned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_image_is_requested_once_and_only_an_unavailable_one_falls_back_to_its_packaged_program() {
        let (service, mut requests) = tokio::sync::mpsc::unbounded_channel();
        let catalogue = Catalogue::new(vec![]).pulling(PathBuf::new(), Some(service));
        for (name, failure, is_found) in [
            ("redis:7", Failure::Unavailable(String::new()), true),
            ("redis:99", Failure::Missing(String::new()), false),
            ("redis:8", Failure::Unusable(String::new()), false),
            ("shop/web:1", Failure::Unavailable(String::new()), false),
        ] {
            assert!(
                [(); 2].iter().all(|()| matches!(catalogue.find_or_pull(name, Vec::new), Lookup::Pulling)),
                "{name}"
            );
            assert_eq!((requests.try_recv().unwrap().name.as_str(), requests.is_empty()), (name, true));
            catalogue.answered((name.to_owned(), Err(failure)));
            assert_eq!(matches!(catalogue.find_or_pull(name, Vec::new), Lookup::Found(_)), is_found, "{name}");
        }
        catalogue.answered(("postgres:16".to_owned(), Err(Failure::Unavailable(String::new()))));
        assert_eq!(Vec::from_iter(catalogue.late().into_keys()), ["redis:7"], "the other was known from the start");
    }
}
