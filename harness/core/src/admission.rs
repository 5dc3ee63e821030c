//! What an API server makes of manifests.

use crate::error::Error;

/// Each object as an API server stores it or the reason for refusing it, or why none could be asked.
/// A skipped one is null.
pub type Answers = Result<Vec<Result<serde_json::Value, String>>, Error>;

/// Why an object without a name cannot be applied.
pub const WITHOUT_NAME: &str =
    "metadata.name is missing: `kubectl apply` needs a name, and `generateName` works with `kubectl create` only";
