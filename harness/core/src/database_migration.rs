//! The environment variables and exit code of the stub that runs a release's database migration.

/// The variable that names the release to migrate to: letters, digits and `-`. Steps that were already applied are
/// skipped.
pub const RELEASE: &str = "MIGRATION_RELEASE";

/// If this variable is set, the migration fails halfway through the middle step.
pub const FAILS: &str = "MIGRATION_FAILS";

/// The exit code of that failure. Every other failure has 1.
pub const FAILED_HALFWAY: u8 = 65;
