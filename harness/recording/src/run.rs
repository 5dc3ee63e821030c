//! Run ids, and the exit code that follows from a run's verdicts.

use crate::verdict::Verdict;
use gauntlet_findings::ExitCode;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The id of one invocation: its start time and four random hex digits, so that ids sort by time and do not collide.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(transparent)]
pub struct RunId(String);

impl RunId {
    /// `unix_seconds` is the start time; `entropy` distinguishes runs started in the same second.
    pub fn new(unix_seconds: i64, entropy: u16) -> Self {
        let at = time::OffsetDateTime::from_unix_timestamp(unix_seconds).unwrap_or(time::OffsetDateTime::UNIX_EPOCH);
        Self(format!(
            "{:04}{:02}{:02}-{:02}{:02}{:02}-{entropy:04x}",
            at.year(),
            u8::from(at.month()),
            at.day(),
            at.hour(),
            at.minute(),
            at.second()
        ))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for RunId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Whether every scenario was skipped, so that the run says nothing about the system.
pub fn judged_nothing<'a>(verdicts: impl IntoIterator<Item = &'a Verdict>) -> bool {
    verdicts.into_iter().all(|verdict| matches!(verdict, Verdict::Skipped { .. }))
}

/// Computes the exit code of a run. A failed scenario takes precedence over an error or an inconclusive scenario,
/// since the user must act on it. Skipped scenarios count as passed, so a caller that must reject a run in which
/// everything was skipped has to check [`judged_nothing`].
pub fn exit_code<'a>(verdicts: impl IntoIterator<Item = &'a Verdict>, has_error: bool, interrupted: bool) -> ExitCode {
    if interrupted {
        return ExitCode::Interrupted;
    }
    let mut code = if has_error { ExitCode::Inconclusive } else { ExitCode::Passed };
    for verdict in verdicts {
        match verdict {
            Verdict::Failed => return ExitCode::Failed,
            Verdict::Inconclusive { .. } => code = ExitCode::Inconclusive,
            Verdict::Passed(_) | Verdict::Skipped { .. } => {}
        }
    }
    code
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verdict::SkipReason;

    const INCONCLUSIVE: Verdict = Verdict::Inconclusive { reasons: vec![] };
    const SKIPPED: Verdict = Verdict::Skipped { reason: SkipReason::Stopped };

    #[test]
    fn a_run_is_named_after_its_start() {
        assert_eq!(RunId::new(1_763_690_400, 0xab).as_str(), "20251121-020000-00ab");
    }

    #[test]
    fn only_skips_judge_nothing() {
        for (verdicts, expected) in [
            (vec![], true),
            (vec![SKIPPED, SKIPPED], true),
            (vec![SKIPPED, INCONCLUSIVE], false),
            (vec![Verdict::Failed], false),
        ] {
            assert_eq!(judged_nothing(&verdicts), expected, "{verdicts:?}");
        }
    }

    #[test]
    fn exit_codes_follow_from_verdicts() {
        for (verdicts, has_error, interrupted, expected) in [
            (vec![], false, false, ExitCode::Passed),
            (vec![SKIPPED], false, false, ExitCode::Passed),
            (vec![Verdict::Failed], false, false, ExitCode::Failed),
            (vec![INCONCLUSIVE, Verdict::Failed], true, false, ExitCode::Failed),
            (vec![INCONCLUSIVE, SKIPPED], false, false, ExitCode::Inconclusive),
            (vec![], true, false, ExitCode::Inconclusive),
            (vec![Verdict::Failed], false, true, ExitCode::Interrupted),
        ] {
            assert_eq!(exit_code(&verdicts, has_error, interrupted), expected, "{verdicts:?}");
        }
        assert_eq!(ExitCode::Interrupted.code(), 130);
    }
}
