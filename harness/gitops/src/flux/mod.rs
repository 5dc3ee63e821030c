//! Flux's objects. Source: <https://fluxcd.io/flux/components/>
//!
//! - [`kustomization`], [`release`]: the two kinds that deploy
//! - [`source`]: where their files are; `values`: a release's values; `patches`: what both do with kustomize

pub mod kustomization;
mod patches;
pub mod release;
pub mod source;
#[cfg(test)]
mod tests;
mod values;
