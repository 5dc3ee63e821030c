//! Reads images from archives. An archive is the output of `docker save`, which may be compressed, or an OCI layout as
//! a directory or a tar file.
//!
//! The layout is defined in github.com/opencontainers/image-spec, "Image Layout".

use std::collections::HashMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::os::fd::AsRawFd;
use std::path::{Component, Path, PathBuf};

use async_trait::async_trait;
use oci_client::Reference;
use oci_client::manifest::OciImageIndex;
use serde::Deserialize;
use tokio::io::{AsyncReadExt, BufReader};

use super::{AvailableImage, Blob, Content, Source, offer, read, resolve};
use crate::compression::{Decompressed, decompressed};
use crate::{Failure, Origin, digest};

/// The annotations in `index.json` that name an image. The first is containerd's. The second is from the OCI
/// specification, and may hold only a tag.
const NAME_ANNOTATIONS: [&str; 2] = ["io.containerd.image.name", "org.opencontainers.image.ref.name"];

const BUFFER: usize = 256 << 10;

pub struct Archive {
    origin: Origin,
    files: Files,
    images: Vec<Listed>,
}

enum Files {
    Directory(PathBuf),
    /// A tar file, with the offset and size of each file in it.
    Tar(File, HashMap<PathBuf, (u64, u64)>),
}

/// An image of an archive.
struct Listed {
    names: Vec<String>,
    parts: Parts,
}

enum Parts {
    /// The digest of its manifest or index.
    Manifest(String),
    Saved(Saved),
}

/// An entry of the `manifest.json` of `docker save`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Saved {
    config: String,
    repo_tags: Option<Vec<String>>,
    layers: Option<Vec<String>>,
}

impl Archive {
    /// Opens the archive at `path`, and reads its list of images. A compressed archive is first decompressed into the
    /// directory `scratch`, which fails if the result reaches `limit` bytes.
    pub async fn at(path: &Path, scratch: &Path, limit: u64) -> Result<Self, Failure> {
        let owned_path = path.to_owned();
        let scratch = scratch.to_owned();
        let files = move || match owned_path.is_dir() {
            true => Ok(Files::Directory(owned_path)),
            false => Files::from_tar(uncompressed(File::open(owned_path)?, &scratch, limit)?),
        };
        let files = tokio::task::spawn_blocking(files).await.map_err(io::Error::other).and_then(|files| files);
        let doing = format!("cannot read the image archive {}", path.display());
        let files = files.map_err(Failure::unusable(&doing))?;
        Self::from_files(Origin::Archive(path.to_owned()), files).await.map_err(Failure::unusable(&doing))
    }

    /// Opens the archive that `docker save` or `podman save` has written to `file`.
    pub async fn saved(origin: Origin, file: File) -> Result<Self, Failure> {
        Self::from_files(origin, Files::from_tar(file).map_err(Failure::unusable("cannot read the saved image"))?).await
    }

    async fn from_files(origin: Origin, files: Files) -> Result<Self, Failure> {
        let mut archive = Self { origin, files, images: vec![] };
        if archive.files.open("index.json").is_ok() {
            let index = serde_json::from_slice::<OciImageIndex>(&read(&archive, "index.json").await?);
            for entry in index.map_err(Failure::unusable("index.json is invalid"))?.manifests {
                let annotations = entry.annotations.unwrap_or_default();
                let names =
                    NAME_ANNOTATIONS.iter().find_map(|key| annotations.get(*key)).cloned().into_iter().collect();
                archive.images.push(Listed { names, parts: Parts::Manifest(entry.digest) });
            }
        }
        if archive.files.open("manifest.json").is_ok() {
            let all = serde_json::from_slice::<Vec<Saved>>(&read(&archive, "manifest.json").await?);
            for mut saved in all.map_err(Failure::unusable("manifest.json is invalid"))? {
                archive
                    .images
                    .push(Listed { names: saved.repo_tags.take().unwrap_or_default(), parts: Parts::Saved(saved) });
            }
        }
        match archive.images.is_empty() {
            true => Err(Failure::Unusable(
                "it lists no image in index.json or manifest.json, as `docker save` does".to_owned(),
            )),
            false => Ok(archive),
        }
    }

    /// The names of the archive's images.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.images.iter().flat_map(|image| &image.names).map(String::as_str)
    }

    /// Completes the names of images that are named only by a tag, as is usual in an OCI layout. If exactly one of the
    /// `wanted` images has that tag, the archive's image gets its full name.
    pub fn complete_names(&mut self, wanted: &[Reference]) {
        for name in self.images.iter_mut().flat_map(|image| &mut image.names) {
            if let [only] = wanted.iter().filter(|wanted| wanted.tag() == Some(name)).collect::<Vec<_>>()[..] {
                *name = only.whole();
            }
        }
    }

    pub fn has(&self, wanted: &Reference) -> bool {
        self.listed(wanted).is_some()
    }

    pub async fn find(&self, wanted: &Reference) -> Option<Result<AvailableImage, Failure>> {
        Some(self.offer(self.listed(wanted)?).await)
    }

    /// The image with this digest, or else with this name and tag.
    fn listed(&self, wanted: &Reference) -> Option<&Listed> {
        let is_wanted_image = |image: &&Listed| match (wanted.digest(), &image.parts) {
            (Some(wanted), Parts::Manifest(digest)) => wanted == digest,
            (Some(_), Parts::Saved(_)) => false,
            (None, _) => image.names.iter().any(|name| is_name_of(name, wanted)),
        };
        self.images.iter().find(is_wanted_image)
    }

    /// Returns the archive's first image. An archive is never empty.
    pub async fn first(&self) -> Result<AvailableImage, Failure> {
        self.offer(&self.images[0]).await
    }

    async fn offer(&self, image: &Listed) -> Result<AvailableImage, Failure> {
        match &image.parts {
            Parts::Manifest(digest) => resolve(self, self.origin.clone(), self.manifest(digest).await?).await,
            Parts::Saved(saved) => {
                let config = read(self, &saved.config).await?;
                let blob = |path: &String| Ok(Blob { location: path.clone(), size: self.content(path)?.1 });
                let blobs = saved.layers.iter().flatten().map(blob).collect::<Result<_, Failure>>()?;
                offer(digest::sha256(&config), self.origin.clone(), &config, blobs)
            }
        }
    }

    fn content(&self, location: &str) -> Result<(File, u64), Failure> {
        let path =
            digest::digits(location).map_or_else(|_| location.to_owned(), |digits| format!("blobs/sha256/{digits}"));
        self.files.open(&path).map_err(Failure::unusable(format!("cannot read {path} in {}", self.origin)))
    }
}

/// Whether `name`, from an archive, refers to the `wanted` image. A leading `localhost/` is optional, because Podman
/// adds it to the images that it builds, whereas Kubernetes manifests omit it.
fn is_name_of(name: &str, wanted: &Reference) -> bool {
    let spellings = [name, name.strip_prefix("localhost/").unwrap_or(name)];
    spellings
        .iter()
        .any(|name| name.contains([':', '/']) && name.parse::<Reference>().is_ok_and(|reference| reference == *wanted))
}

#[async_trait]
impl Source for Archive {
    async fn manifest(&self, digest: &str) -> Result<Vec<u8>, Failure> {
        digest::digits(digest)?;
        read(self, digest).await
    }

    async fn open(&self, location: &str) -> Result<Content, Failure> {
        let (file, size) = self.content(location)?;
        Ok(Box::pin(BufReader::with_capacity(BUFFER, tokio::fs::File::from_std(file).take(size))))
    }
}

impl Files {
    fn from_tar(mut file: File) -> io::Result<Self> {
        file.rewind()?;
        let mut file_ranges = HashMap::new();
        let mut links = Vec::new();
        for entry in tar::Archive::new(&file).entries_with_seek()? {
            // The library's error quotes the bytes that it has read.
            let entry = entry.map_err(|_| {
                io::Error::other(
                    "it is truncated, or not a tar file that is plain or compressed with gzip, zstd, xz or bzip2",
                )
            })?;
            let path = plain(&entry.path()?);
            match entry.link_name()? {
                // If several images share a layer, `docker save` writes it once, and adds symbolic links to it.
                Some(target) if entry.header().entry_type().is_symlink() => {
                    links.push((plain(&path.with_file_name(&*target)), path));
                }
                Some(target) => links.push((plain(&target), path)),
                None => drop(file_ranges.insert(path, (entry.raw_file_position(), entry.size()))),
            }
        }
        for (target, path) in links {
            file_ranges.extend(file_ranges.get(&target).copied().map(|file_range| (path, file_range)));
        }
        Ok(Self::Tar(file, file_ranges))
    }

    /// Opens a file of the archive. Returns a handle that is positioned at the start of the file's content, and the
    /// content's size.
    fn open(&self, path: &str) -> io::Result<(File, u64)> {
        let path = plain(Path::new(path));
        match self {
            Self::Directory(directory) => {
                let real = directory.join(path).canonicalize()?;
                if !real.starts_with(directory.canonicalize()?) || !real.is_file() {
                    return Err(io::Error::other("it is not a regular file of the layout"));
                }
                Ok((File::open(&real)?, real.metadata()?.len()))
            }
            Self::Tar(file, file_ranges) => {
                let (offset, size) = file_ranges.get(&path).ok_or(io::ErrorKind::NotFound)?;
                // Reopen the file: a duplicated descriptor would share its position with the original.
                let mut file = File::open(format!("/proc/self/fd/{}", file.as_raw_fd()))?;
                file.seek(SeekFrom::Start(*offset))?;
                Ok((file, *size))
            }
        }
    }
}

/// Normalizes a path so that it is relative to the archive's root and has no `.` or `..`.
fn plain(path: &Path) -> PathBuf {
    path.components().fold(PathBuf::new(), |mut plain, part| {
        match part {
            Component::Normal(name) => plain.push(name),
            Component::ParentDir => drop(plain.pop()),
            _ => {}
        }
        plain
    })
}

/// Returns the file itself if it is not compressed, and otherwise an unnamed temporary file with the decompressed
/// content.
fn uncompressed(file: File, scratch: &Path, limit: u64) -> io::Result<File> {
    let Decompressed { content, is_compressed } = decompressed(&file)?;
    if !is_compressed {
        return file.try_clone();
    }
    let mut copy = tempfile::tempfile_in(scratch)?;
    match io::copy(&mut content.take(limit), &mut copy)? < limit {
        true => Ok(copy),
        false => Err(io::Error::other(format!("it expands to more than {} MiB", limit >> 20))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_match_with_the_defaults_of_docker_and_podman() {
        for (listed, wanted, expected) in [
            ("docker.io/library/redis:7", "redis:7", true),
            ("shop/web:latest", "docker.io/shop/web", true),
            ("localhost/shop/web:1", "shop/web:1", true),
            ("shop/web:1", "shop/web:2", false),
            ("registry.example/shop/web:1", "shop/web:1", false),
            // A name without `:` or `/` is only a tag, and matches no image.
            ("redis", "redis", false),
        ] {
            assert_eq!(is_name_of(listed, &wanted.parse().unwrap()), expected, "{listed} {wanted}");
        }
    }
}
