//! The results of submitting manifests to an API server for admission.

use gauntlet_findings::error::Error;

/// For each object, the form in which an API server stores it (null if the object was skipped), or the reason for its
/// rejection. The outer error means that no API server could be asked.
pub type Answers = Result<Vec<Result<serde_json::Value, String>>, Error>;

/// The error message for an object without a name.
pub const WITHOUT_NAME: &str =
    "metadata.name is missing: `kubectl apply` needs a name, and `generateName` works with `kubectl create` only";
