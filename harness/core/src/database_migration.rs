//! The environment variables and log output of the stand-in that runs a release's database migration.

/// The variable that names the release to migrate to: letters, digits and `-`. Steps that were already applied are
/// skipped.
pub const RELEASE: &str = "MIGRATION_RELEASE";

/// The variable with the milliseconds to pause halfway through the middle step.
pub const PAUSE_MS: &str = "MIGRATION_PAUSE_MS";

/// Part of the line that the stand-in logs at that pause.
pub const HALF_DONE: &str = "is half done";

/// If this variable is set, the migration fails halfway through the middle step.
pub const FAILS: &str = "MIGRATION_FAILS";

/// The exit code of that failure. Every other failure has 1.
pub const FAILED_HALFWAY: u8 = 65;
