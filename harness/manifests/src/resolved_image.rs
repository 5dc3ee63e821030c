//! Records how each image of a deployment was resolved on this machine: to the real image, to a packaged program, or to
//! an error. Images that a stub replaces are not included.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The resolution of each image, keyed by the image's name in the manifests.
pub type ResolvedImages = BTreeMap<String, ResolvedImage>;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum ResolvedImage {
    /// The image itself, and where it came from.
    Real { digest: String, source: String },
    /// The program of the same name from this machine's packages.
    Packaged {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        version: Option<String>,
        /// Why the image is unavailable; `None` if the contract asks for packaged programs.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        because: Option<String>,
    },
    /// The image does not exist. `message` is the registry's response.
    Missing { message: String },
    /// The image may exist, but cannot be obtained on this machine.
    Unavailable { message: String },
    /// The image that was obtained is damaged or unsafe.
    Unusable { message: String },
}

/// Returns a single digest that covers the name and digest of every [`ResolvedImage::Real`] image, or `None` if there
/// is no such image.
pub fn digest(resolved_images: &ResolvedImages) -> Option<String> {
    let real = resolved_images.iter().filter_map(|(name, resolved)| match resolved {
        ResolvedImage::Real { digest, .. } => Some((name.clone(), digest.clone())),
        _ => None,
    });
    let listing = crate::digest::listing(&real.collect());
    (!listing.is_empty()).then(|| crate::digest::hash_bytes(listing.as_bytes()))
}
