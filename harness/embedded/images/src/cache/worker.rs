//! The process that writes and removes layers. It runs as the user that is root inside the clusters, which has no
//! privileges on the host. Before it reads a layer, it calls `chroot` on the layer's directory, so that no path or link
//! in the layer can lead outside.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::unix::fs::chroot;
use std::path::Path;
use std::process::ExitCode;

use nix::sys::stat::{Mode, umask};
use rustix::process::{Resource, Rlimit, fchdir, setrlimit};

use super::unpack::unpack;
use crate::compression::decompressed;
use crate::digest;

/// The worker's memory limit, in bytes. Without it, a layer could exhaust the host's memory by declaring a huge
/// compression window or a huge list of sparse parts.
const MEMORY: u64 = 512 << 20;

pub(super) enum Job {
    /// Unpacks standard input, and prints the total size of the files. `blob` is the expected digest of the input,
    /// which may be compressed. `layer` is the expected digest of the uncompressed tar stream. `limit` is the maximum
    /// size of the layer in bytes.
    Unpack {
        layer: String,
        blob: Option<String>,
        limit: u64,
    },
    Remove {
        layer: String,
    },
}

impl Job {
    pub fn arguments(&self) -> Vec<String> {
        match self {
            Self::Unpack { layer, blob, limit } => {
                [layer.clone(), limit.to_string()].into_iter().chain(blob.clone()).collect()
            }
            Self::Remove { layer } => vec![layer.clone()],
        }
    }

    fn parse(mut arguments: impl Iterator<Item = String>) -> Option<Self> {
        let layer = arguments.next()?;
        Some(match arguments.next() {
            Some(limit) => Self::Unpack { layer, limit: limit.parse().ok()?, blob: arguments.next() },
            None => Self::Remove { layer },
        })
    }
}

/// Does the job that the arguments describe. The working directory must be the directory of the layers.
pub fn main(arguments: impl Iterator<Item = String>) -> ExitCode {
    match Job::parse(arguments).ok_or_else(|| io::Error::other("invalid arguments")).and_then(|job| run(&job)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let _ = write!(io::stderr(), "{error}");
            ExitCode::FAILURE
        }
    }
}

fn run(job: &Job) -> io::Result<()> {
    let (Job::Unpack { layer, .. } | Job::Remove { layer }) = job;
    let directory = Path::new(digest::digits(layer).map_err(io::Error::other)?);
    match fs::remove_dir_all(directory) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let Job::Unpack { blob, limit, .. } = job else { return Ok(()) };
    umask(Mode::from_bits_truncate(0o022));
    setrlimit(Resource::Data, Rlimit { current: Some(MEMORY), maximum: Some(MEMORY) })?;
    fs::create_dir(directory)?;
    let layers = File::open(".")?;
    chroot(directory)?;
    std::env::set_current_dir("/")?;
    match read_layer(layer, blob.as_deref(), *limit) {
        Ok(size) => writeln!(io::stdout(), "{size}"),
        Err(error) => {
            fchdir(layers).map_err(io::Error::from).and_then(|()| fs::remove_dir_all(directory)).and(Err(error))
        }
    }
}

fn read_layer(layer: &str, blob: Option<&str>, limit: u64) -> io::Result<u64> {
    let mut input = digest::Reader::new(io::stdin().lock());
    let mut content = digest::Reader::new(decompressed(&mut input)?.content.take(limit));
    let size = unpack(&mut content, limit)?;
    content.finish(layer)?;
    blob.map_or(Ok(()), |blob| input.finish(blob)).map(|()| size)
}
