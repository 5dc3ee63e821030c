//! Gets images into the cache, from the first source that has them: an archive, a local engine, the cache, a registry.

use std::sync::atomic::{AtomicU64, Ordering};

use embedded_transfer::Notify;
use futures::future::try_join_all;
use oci_client::Reference;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use crate::cache::{Cache, Lease};
use crate::source::archive::Archive;
use crate::source::{AvailableImage, Blob, Source, engine, registry};
use crate::{Failure, Image, Origin, Policy, Settings};

/// How many layers are downloaded and unpacked at once.
const PARALLEL_LAYERS: usize = 6;

/// Pulls images. The layers of every image that a puller has returned cannot be evicted from the cache until the puller
/// is dropped.
pub struct Puller {
    settings: Settings,
    cache: Cache,
    archives: Vec<Archive>,
    leases: Mutex<Vec<Lease>>,
    download_permits: Semaphore,
    /// The progress of fetching layers that were not in the cache: `read` of `wanted` bytes have been read.
    read: AtomicU64,
    wanted: AtomicU64,
    notify: Notify,
}

impl Puller {
    /// Creates a puller. `names` lists the images that are known to be needed. If an archive names an image only by its
    /// tag, such as `1.2`, the image's full name is taken from this list.
    ///
    /// # Errors
    /// An archive cannot be read.
    pub async fn new(settings: Settings, cache: Cache, names: &[String]) -> Result<Self, Failure> {
        let scratch = cache.scratch();
        let room = cache.room(settings.cache_limit);
        let mut archives = try_join_all(settings.archives.iter().map(|path| Archive::at(path, &scratch, room))).await?;
        let names: Vec<Reference> = names.iter().filter_map(|name| name.parse().ok()).collect();
        archives.iter_mut().for_each(|archive| archive.complete_names(&names));
        let (leases, read, wanted) = Default::default();
        Ok(Self {
            settings,
            cache,
            archives,
            leases,
            download_permits: Semaphore::new(PARALLEL_LAYERS),
            read,
            wanted,
            notify: drop,
        })
    }

    /// Sets the function that tells the user when a request is retried.
    #[must_use]
    pub fn notifying(self, notify: Notify) -> Self {
        Self { notify, ..self }
    }

    /// Returns the number of layer bytes read so far, and the number to read in total. The total grows as more layers
    /// turn out to be missing from the cache.
    pub fn progress(&self) -> (u64, u64) {
        (self.read.load(Ordering::Relaxed), self.wanted.load(Ordering::Relaxed))
    }

    /// The names of the images in the archives.
    pub fn archived(&self) -> impl Iterator<Item = &str> {
        self.archives.iter().flat_map(Archive::names)
    }

    /// Whether an archive has an image of this name.
    pub fn is_archived(&self, name: &str) -> bool {
        name.parse().is_ok_and(|reference| self.archives.iter().any(|archive| archive.has(&reference)))
    }

    /// Gets an image into the cache. `secrets` are the contents of the image pull Secrets of the pods that use the
    /// image.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn pull(&self, name: &str, secrets: &[String]) -> Result<Image, Failure> {
        let reference: Reference =
            name.parse().map_err(|error| Failure::Missing(format!("its name is invalid: {error}")))?;
        for archive in &self.archives {
            if let Some(offer) = archive.find(&reference).await {
                return self.store(archive, offer?).await;
            }
        }
        if self.settings.policy != Policy::Always
            && let Some(image) = self.on_this_machine(name, &reference).await?
        {
            return Ok(image);
        }
        if self.settings.policy == Policy::Never {
            return Err(Failure::Unavailable("the image is not present, and the pull policy is `never`".to_owned()));
        }
        self.download(&reference, secrets).await
    }

    /// Protects these layers from eviction until the puller is dropped. Returns `false`, and protects none, if one of
    /// them is not in the cache.
    ///
    /// # Errors
    /// The cache cannot be used.
    pub async fn keep(&self, layers: &[String]) -> Result<bool, Failure> {
        Ok(self.cache.lease(layers).await?.map(|leases| self.leases.lock().extend(leases)).is_some())
    }

    /// Evicts unused layers until the cache is within its size limit.
    ///
    /// # Errors
    /// A layer cannot be removed.
    pub fn shrink(&self) -> std::io::Result<()> {
        self.cache.shrink(self.settings.cache_limit).map(drop)
    }

    async fn on_this_machine(&self, name: &str, reference: &Reference) -> Result<Option<Image>, Failure> {
        if !self.settings.asks_engines {
            return Ok(None);
        }
        if let Some(local) = engine::find(name).await? {
            if !self.keep(&local.image.layers).await? {
                let archive = local.save(&self.cache.scratch()).await?;
                let saved = self.store(&archive, archive.first().await?).await?;
                return Ok(Some(Image { digest: local.image.digest, ..saved }));
            }
            return Ok(Some(local.image));
        }
        let Some(mut image) = self.cache.named(&reference.whole()) else { return Ok(None) };
        if let Origin::Registry(host) = image.origin {
            image.origin = Origin::Cache(host);
        }
        Ok(self.keep(&image.layers).await?.then_some(image))
    }

    /// Downloads an image from the mirrors, or else from its registry. The image is reported as missing only if the
    /// registry itself says so, since a mirror may simply lack it. Even then it is not reported as missing if a mirror
    /// was busy or unusable, since that mirror may have it.
    async fn download(&self, reference: &Reference, secrets: &[String]) -> Result<Image, Failure> {
        let any_unusable = |all: &[Failure]| all.iter().any(|failure| matches!(failure, Failure::Unusable(_)));
        let mut failures = Vec::new();
        for location in registry::places(reference, &self.settings) {
            let stored = match registry::find(&location, &self.settings, secrets, self.notify).await {
                Ok((repository, offer)) => self.store(&repository, offer).await,
                Err(failure) => Err(failure),
            };
            match stored {
                Ok(image) => {
                    self.cache
                        .name(&reference.whole(), &image)
                        .map_err(Failure::unusable("cannot write to the cache"))?;
                    return Ok(image);
                }
                Err(missing @ Failure::Missing(_)) if location == *reference && !any_unusable(&failures) => {
                    return Err(missing);
                }
                Err(failure) => failures.push(failure),
            }
        }
        let why = failures.iter().map(Failure::to_string).collect::<Vec<_>>().join("; ");
        Err(if any_unusable(&failures) { Failure::Unusable(why) } else { Failure::Unavailable(why) })
    }

    async fn store(&self, source: &dyn Source, offer: AvailableImage) -> Result<Image, Failure> {
        let layers = offer.image.layers.iter().zip(&offer.blobs);
        // Wait for all layers even if one fails, so that every worker has removed its incomplete files before the error
        // is returned.
        let stored = futures::future::join_all(layers.map(|(layer, blob)| self.store_layer(source, layer, blob))).await;
        stored.into_iter().collect::<Result<(), Failure>>().map(|()| offer.image)
    }

    async fn store_layer(&self, source: &dyn Source, layer: &str, blob: &Blob) -> Result<(), Failure> {
        let slot = self.cache.slot(layer).await?;
        if !slot.is_filled() {
            let limit = self.settings.cache_limit;
            if blob.size > self.cache.room(limit) {
                let name = &blob.location;
                let mebibytes = blob.size >> 20;
                let room = self.cache.room(limit) >> 20;
                return Err(Failure::Unusable(format!(
                    "layer {name} has a size of {mebibytes} MiB, and there is room for {room}"
                )));
            }
            self.wanted.fetch_add(blob.size, Ordering::Relaxed);
            let _permit = self.download_permits.acquire().await;
            let advance = |bytes| _ = self.read.fetch_add(bytes, Ordering::Relaxed);
            self.cache.fill(&slot, blob, source.open(&blob.location).await?, limit, advance).await?;
        }
        self.leases.lock().push(slot.release());
        Ok(())
    }
}
