//! Names by which one part of a contract refers to another.

use gauntlet_manifests::yaml::Located;

/// A name that must exist elsewhere in the contract.
pub type Ref = Located<String>;

/// Names of the overlays in which something exists; empty means in all of them.
pub type OverlayFilter = Vec<Ref>;

/// Whether an entry with the filter `only` applies to `overlay`.
pub fn exists(only: &OverlayFilter, overlay: &str) -> bool {
    only.is_empty() || only.iter().any(|name| name.value == overlay)
}
