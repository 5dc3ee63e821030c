//! Resolves the objects of Flux and Argo CD to what kustomize and Helm have to render. It renders nothing, and sees
//! files only through a [`Checkout`].
//!
//! - [`declaration`]: what the object of an application says; `flux`, `argo`: for each controller; `kinds`
//! - `resolution`: the result; `unknown`: a setting that is not understood; `shape`: finds such settings
//! - [`checkout`]: the files of the repository; [`identity`]: the URLs that mean it; `ignore`: files that Flux omits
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
