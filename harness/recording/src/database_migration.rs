//! The environment variables and exit code of the stub that runs a release's database migration.

/// The variable that names the release to migrate to. The name consists of letters, digits and `-`. The stub skips the
/// steps that it has already applied.
pub const RELEASE: &str = "MIGRATION_RELEASE";

/// If this variable is set, the migration fails halfway through the middle step.
pub const FAILS: &str = "MIGRATION_FAILS";

/// The exit code of the failure that [`FAILS`] requests. Every other failure exits with 1.
pub const FAILED_HALFWAY: u8 = 65;
