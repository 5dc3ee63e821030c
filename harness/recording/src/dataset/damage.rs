//! Ways to damage files: the kinds of damage to a backup, and bit flips in a store's files.

use serde::{Deserialize, Serialize};

/// A change to a file, in which the lowest bit of one byte was flipped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BitFlip {
    /// The file's path, relative to the root of its volume.
    pub file: String,
    /// The offset of the changed byte.
    pub offset: u64,
    /// The digest of the file up to the changed byte, after the flip.
    pub digest: String,
}

/// How a backup file is damaged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, strum::Display, strum::EnumString)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Damage {
    /// The file's second half is missing.
    #[default]
    Half,
    /// The file is empty.
    Empty,
    /// The file's last byte is changed.
    LastByte,
}

impl Damage {
    pub const ALL: [Self; 3] = [Self::Half, Self::Empty, Self::LastByte];
}
