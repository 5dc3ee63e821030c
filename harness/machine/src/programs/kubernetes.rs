//! A version of Kubernetes for embedded clusters.

use gauntlet_findings::Error;
use std::fmt;
use std::str::FromStr;

/// The `(minor, patch)` versions that Gauntlet knows, oldest first. Up to [`Kubernetes::PACKAGED`], each patch is the
/// newest that conda-forge has.
const PINNED: [(u32, u32); 9] = [(29, 4), (30, 3), (31, 4), (32, 3), (33, 4), (34, 3), (35, 12), (36, 8), (37, 4)];

/// A Kubernetes version, `1.<minor>.<patch>`.
///
/// It is parsed from `1.32.3` or `1.32`. The short form means the pinned patch, or patch 0 if the version is newer than
/// all pinned ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Kubernetes {
    minor: u32,
    patch: u32,
}

impl Kubernetes {
    /// The newest version that Gauntlet is tested with.
    pub const NEWEST: Self = Self { minor: PINNED[PINNED.len() - 1].0, patch: PINNED[PINNED.len() - 1].1 };

    /// The newest version that conda-forge has.
    pub const PACKAGED: Self = Self { minor: 34, patch: 3 };

    pub fn minor(self) -> u32 {
        self.minor
    }

    /// Maps the version that a cluster reports to the pinned patch of the same minor version, for example
    /// `v1.32.7-eks-4f2` to 1.32.3. Returns `None` if the version is too old.
    pub fn nearest(reported: &str) -> Option<Self> {
        crate::programs::version::numbers(reported).and_then(|(major, minor)| format!("{major}.{minor}").parse().ok())
    }
}

impl fmt::Display for Kubernetes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "1.{}.{}", self.minor, self.patch)
    }
}

impl FromStr for Kubernetes {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let numbers: Option<Vec<u32>> =
            text.strip_prefix('v').unwrap_or(text).split('.').map(|number| number.parse().ok()).collect();
        let (minor, patch) = match numbers.as_deref() {
            Some(&[1, minor]) => (minor, PINNED.iter().find(|pinned| pinned.0 == minor).map_or(0, |pinned| pinned.1)),
            Some(&[1, minor, patch]) => (minor, patch),
            _ => {
                return Err(Error::input(format!(
                    "`{text}` is no version of Kubernetes, such as 1.32 or {}",
                    Self::NEWEST
                )));
            }
        };
        if minor < PINNED[0].0 {
            return Err(Error::input(format!(
                "Kubernetes {text} is too old: the oldest that Gauntlet runs is 1.{}",
                PINNED[0].0
            )));
        }
        Ok(Self { minor, patch })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_minor_version_gets_its_pinned_patch() {
        for (text, expected) in [
            ("1.31", Some("1.31.4")),
            ("v1.33.2", Some("1.33.2")),
            ("1.36", Some("1.36.8")),
            ("1.99", Some("1.99.0")),
            ("1.28", None),
            ("2.0", None),
            ("1.32.", None),
            ("latest", None),
        ] {
            assert_eq!(
                text.parse::<Kubernetes>().ok().map(|version| version.to_string()).as_deref(),
                expected,
                "{text}"
            );
        }
    }
}
