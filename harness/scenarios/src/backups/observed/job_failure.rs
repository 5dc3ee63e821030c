//! Decides whether a Job's failure shows a defect. The Job may also have failed only because a new deployment has no
//! data for it to work on. Does no I/O.

use gauntlet_checks::startup::symptoms::exit_reason;
use gauntlet_checks::startup::{NotStarted, StartupCause};
use gauntlet_findings::Finding;

/// What programs write when they lack a command, an option, credentials or permissions.
const DEFECTS: [&str; 11] = [
    "command not found",
    "executable file not found",
    "authentication failed",
    "no password supplied",
    "access denied for user",
    "noauth",
    "wrongpass",
    "permission denied",
    "read-only file system",
    "unrecognized option",
    "invalid option",
];

/// Whether the Job would fail in the same way if the deployment had real data.
pub fn is_independent_of_data(failure: &Finding) -> bool {
    let Some(NotStarted { cause, log, .. }) = failure.read::<NotStarted>() else { return false };
    match cause {
        StartupCause::MissingObject { .. } | StartupCause::ContainerNotCreated { .. } => true,
        StartupCause::CrashLoop { .. } | StartupCause::JobFailed { .. } => {
            exit_reason(&log).iter().any(|line| names_defect(line))
        }
        // Gauntlet's own pods may have filled a quota.
        StartupCause::PodsRefused { .. } => !cause.is_quota(),
        _ => cause.has_invalid_image_name(),
    }
}

fn names_defect(line: &str) -> bool {
    let line = line.to_lowercase();
    let is_of_shell = line.contains("sh: ") && (line.ends_with(": not found") || line.contains(": syntax error"));
    is_of_shell || DEFECTS.iter().any(|words| line.contains(words))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_that_may_lack_input_or_time_shows_no_defect() {
        let failed = || StartupCause::JobFailed { message: String::new() };
        for (cause, line, expected) in [
            (failed(), "FATAL:  password authentication failed for user \"shop\"", true),
            (failed(), "sh: 1: pgdump: not found", true),
            (failed(), "mkdir: /out: Read-only file system", true),
            (StartupCause::ContainerNotCreated { message: String::new() }, "", true),
            (StartupCause::PodsRefused { message: "violates PodSecurity".to_owned() }, "", true),
            (StartupCause::PodsRefused { message: "exceeded quota".to_owned() }, "", false),
            (failed(), "cat: /import/today.csv: No such file or directory", false),
            (failed(), "ERROR:  relation \"visits\" does not exist", false),
            (failed(), "sh: 3: Syntax error: end of file unexpected", true),
            (failed(), "cache: Permission denied, using defaults\nERROR:  relation does not exist\nLINE 1:", false),
            (failed(), "", false),
            (StartupCause::NotReady { after_us: 1, message: String::new() }, "skipped: permission denied", false),
        ] {
            let failure =
                Finding::from(NotStarted { log: line.lines().map(str::to_owned).collect(), ..NotStarted::new(cause) });
            assert_eq!(is_independent_of_data(&failure), expected, "{failure}");
        }
    }
}
