//! What a cluster of this machine runs for each image of a deployment, apart from stubs.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// By the names of the images in the manifests.
pub type ResolvedImages = BTreeMap<String, ResolvedImage>;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum ResolvedImage {
    /// The image itself, and where it came from.
    Real { digest: String, source: String },
    /// The program of the same name from this machine's packages.
    Packaged {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        version: Option<String>,
        /// Why the image cannot be had; none if the contract asks for packaged programs.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        because: Option<String>,
    },
    /// It does not exist, in the words of its registry.
    Missing { message: String },
    /// It may exist, but cannot be had on this machine.
    Unavailable { message: String },
    /// What its source delivered is damaged or unsafe.
    Unusable { message: String },
}

/// One digest of the names and digests of all real images; `None` if there are none.
pub fn digest(resolved_images: &ResolvedImages) -> Option<String> {
    let real = resolved_images.iter().filter_map(|(name, resolved)| match resolved {
        ResolvedImage::Real { digest, .. } => Some((name.clone(), digest.clone())),
        _ => None,
    });
    let listing = crate::digest::listing(&real.collect());
    (!listing.is_empty()).then(|| crate::digest::hash_bytes(listing.as_bytes()))
}
