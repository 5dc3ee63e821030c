//! Reads Flux and Argo CD objects, and works out what kustomize and Helm have to render for them. This crate renders
//! nothing itself, and reads files only through a [`Checkout`].
//!
//! - [`declaration`]: reads the object that declares an application; `flux`, `argo`: the details for each controller
//! - `kinds`: the kinds of these objects; `resolution`: what has to be rendered for one application
//! - `unknown`: a setting that is not understood; `shape`: finds such settings
//! - [`checkout`]: the files of the repository; [`identity`]: the repository's URLs; `ignore`: files that Flux omits
//! - `objects`: what declarations refer to; `variables`: Flux's substitution; `edits`: changes to a kustomization
//! - [`environments`]: which overlays are deployed together; [`order`]: dependencies

mod argo;
pub mod checkout;
pub mod declaration;
mod edits;
pub mod environments;
#[cfg(test)]
mod fixtures;
mod flux;
pub mod identity;
mod ignore;
mod kinds;
mod objects;
pub mod order;
mod resolution;
mod shape;
mod unknown;
mod variables;

pub use checkout::Checkout;
pub use kinds::{Tool, is_of_controller, is_source};
pub use objects::{Objects, Reference};
pub use resolution::{Chart, Context, Location, NotRead, Resolution, Source};
pub use unknown::Unknown;
