//! `agent dataset`: lists, copies and damages the files of backups and volumes. This module also generates the content
//! of test datasets.
//!
//! - [`files`]: directory listings; [`truncate`], [`bit_flips`]: damaging files
//! - [`transfer`]: copies files between a pod and the harness
//! - [`bytes`]: deterministic content derived from names

mod bit_flips;
pub(crate) mod bytes;
mod files;
mod transfer;
mod truncate;

use crate::output;
use anyhow::{Context, Result};
use clap::Subcommand;
use gauntlet_recording::Seed;
use gauntlet_recording::dataset::damage::Damage;
use serde_json::json;
use std::path::PathBuf;

#[derive(Subcommand)]
pub enum DatasetCommand {
    /// List a directory recursively, with sizes.
    Files { directory: PathBuf },
    /// Damage the file at PATH below ROOT, or the largest file if PATH is a directory.
    Truncate {
        root: PathBuf,
        path: PathBuf,
        /// The kind of damage: truncate to `half`, truncate to `empty`, or change the `last-byte`.
        #[arg(long, default_value_t)]
        damage: Damage,
    },
    /// Flip a bit in each file below ROOT whose path ends as the pattern NAMED does, and print the flips.
    FlipBits {
        root: PathBuf,
        named: String,
        /// The seed that chooses the bits.
        #[arg(long)]
        seed: u64,
    },
    /// Restore the bits that `flip-bits` printed, except where the file was overwritten since.
    RestoreBits { root: PathBuf, flips: String },
    /// Print the new files of a directory, as a compressed archive in Base64.
    Pack {
        directory: PathBuf,
        /// In seconds since 1970.
        #[arg(long)]
        since: u64,
    },
    /// Read an archive of `pack` from stdin, and write its files into a directory.
    Unpack { directory: PathBuf },
    /// Rename a file or a directory.
    Rename { from: PathBuf, to: PathBuf },
    /// Repair a damaged file.
    Mend { root: PathBuf, path: PathBuf },
    /// Print the size and digest of the file that `truncate` would damage.
    Digest { root: PathBuf, path: PathBuf },
    /// Print the text of a file of a volume.
    ReadNote { directory: PathBuf, name: String },
}

/// Runs one command.
///
/// # Errors
/// An operation on the directory failed.
pub fn run(command: DatasetCommand) -> Result<()> {
    match command {
        DatasetCommand::Files { directory } => output::line(json!(files::entries(&directory)?)),
        DatasetCommand::Truncate { root, path, damage } => truncate::truncate(&root, &path, damage),
        DatasetCommand::FlipBits { root, named, seed } => bit_flips::flip(&root, &named, Seed(seed)),
        DatasetCommand::RestoreBits { root, flips } => bit_flips::restore(&root, &flips),
        DatasetCommand::Pack { directory, since } => transfer::pack(&directory, since),
        DatasetCommand::Unpack { directory } => transfer::unpack(&directory),
        DatasetCommand::Rename { from, to } => {
            std::fs::rename(&from, to).with_context(|| format!("{} could not be renamed", from.display()))
        }
        DatasetCommand::Mend { root, path } => truncate::restore(&root, &path),
        DatasetCommand::Digest { root, path } => truncate::digest(&root, &path),
        DatasetCommand::ReadNote { directory, name } => {
            let path = directory.join(name);
            output::line(
                std::fs::read_to_string(&path).with_context(|| format!("{} could not be read", path.display()))?,
            )
        }
    }
}
