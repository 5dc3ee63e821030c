//! Damage to files: the kinds for a backup, and flipped bits for a store.

use serde::{Deserialize, Serialize};
use std::str::FromStr;

/// The lowest bit of one byte of a file is flipped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BitFlip {
    /// Relative to the root of its volume.
    pub file: String,
    /// Of the byte.
    pub offset: u64,
    /// Of the bytes up to that one, after the flip.
    pub digest: String,
}

/// How a backup file is damaged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Damage {
    /// Its second half is missing.
    #[default]
    Half,
    /// The file is empty.
    Empty,
    /// Its last byte is changed.
    LastByte,
}

impl Damage {
    pub const ALL: [Self; 3] = [Self::Half, Self::Empty, Self::LastByte];
}

impl FromStr for Damage {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let known = Self::ALL.into_iter().find(|damage| damage.to_string() == text);
        known.ok_or_else(|| format!("`{text}` is none of {}", Self::ALL.map(|damage| damage.to_string()).join(", ")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damage_parses_from_its_display_form() {
        for damage in Damage::ALL {
            assert_eq!(damage.to_string().parse::<Damage>(), Ok(damage));
            assert_eq!(serde_json::to_value(damage).unwrap(), damage.to_string());
        }
        assert!("whole".parse::<Damage>().is_err());
    }
}
