//! Flux's objects. Source: <https://fluxcd.io/flux/components/>
//!
//! - [`kustomization`], [`release`]: Kustomization and HelmRelease, the two kinds that deploy applications
//! - [`source`]: finds the files of a source, such as a GitRepository
//! - `values`: the values of a HelmRelease
//! - `patches`: the kustomize settings that both kinds support

pub mod kustomization;
mod patches;
pub mod release;
pub mod source;
#[cfg(test)]
mod tests;
mod values;
