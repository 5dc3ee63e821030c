//! Runs the contract's restore procedure on damaged backups, which it must refuse.

use super::names as files;
use super::take::{self, Target};
use crate::backups::steps;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::procedures::truncate::TruncateFile;
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_recording::dataset::damage::Damage;
use gauntlet_recording::event::Phase;
use gauntlet_recording::{Check, CheckKind, CheckResult, Control, Proof, check_kinds};

check_kinds! {
    CORRUPTED_BACKUP_REFUSED = "corrupted-backup-refused", "a restore from a corrupted file does not report success",
        "a restore of {subject} reported success from a corrupted file";
    EMPTY_BACKUP_REFUSED = "empty-backup-refused", "a restore from an empty file does not report success",
        "a restore of {subject} reported success from an empty file";
    pub INCOMPLETE_BACKUP_REPORTED = "incomplete-backup-reported", "no incomplete backup reports success{during}",
        "a backup of {subject} could not save everything{during}, and still {finding}";
    INTACT_BACKUP_RESTORES = "intact-backup-restores", "a restore from the undamaged backup succeeds";
    TRUNCATED_BACKUP_REFUSED = "truncated-backup-refused",
        "a restore from a truncated file does not report success",
        "a restore of {subject} reported success from an incomplete backup: {finding}";
}

findings! {
    RestoredDamaged { file: String, damage: Damage } = "restored-damaged"
        => format!("it reported success {}", despite(file, *damage));
    pub BackupsRestored = "backups-restored"
        => "everything was restored from the same backups while they were undamaged";
}

/// The file extensions of formats with a checksum, in which a change of the last byte is detected.
const WITH_CHECKSUM: [&str; 4] = ["gz", "tgz", "xz", "bz2"];

/// Returns the kinds of damage that a restore can detect in files whose names match `pattern`. A changed last byte is
/// included only for formats with a checksum. In other formats, such as tar, the last byte may be padding.
pub fn detectable(pattern: &str) -> Vec<Damage> {
    let extension = pattern.rsplit('.').next().unwrap_or_default();
    let has_checksum = WITH_CHECKSUM.iter().any(|known| known.eq_ignore_ascii_case(extension));
    Damage::ALL.into_iter().filter(|damage| has_checksum || *damage != Damage::LastByte).collect()
}

/// Tries to restore the last backup once with each of these kinds of damage, and then once undamaged. The last restore
/// is needed because a procedure that always fails would also seem to refuse damaged backups.
pub(super) async fn restore_damaged(ctx: &ScenarioContext, target: Target<'_>, kinds: &[Damage]) -> Result<(), Error> {
    ctx.phase(Phase::Inject);
    let pattern = &target.backup.files;
    let entries = take::list(ctx, target).await?;
    let times = entries.iter().filter_map(|entry| files::time_in(pattern, &entry.path));
    let time = times.max().ok_or_else(|| Error::harness("the backup that was restored is gone"))?;
    let file = files::fill(pattern, time);
    let control = Control::from(Proof::Shown(BackupsRestored.into()));
    let mut attempts = Vec::new();
    for &damage in kinds {
        let fault = TruncateFile::damaged(target.pvc(ctx).await?, &file, damage);
        let name = damage.to_string();
        let restored = ctx.with_fault(fault, &control, steps::restore(ctx, target, time, &name)).await?;
        attempts.extend(restored.map(|result| (damage, result)));
    }
    let check = target.check(ctx, INTACT_BACKUP_RESTORES);
    let intact = steps::restore(ctx, target, time, "intact").await?;
    let is_restorable = intact.is_ok();
    ctx.record(match intact {
        Ok(()) => check.passed(AsExpected),
        Err(finding) => check.inconclusive(finding),
    });
    for (damage, result) in attempts {
        let accepted = Finding::from(RestoredDamaged { file: file.clone(), damage });
        ctx.record(judge_damaged_restore(&check.named(check_name(damage)), result, accepted, is_restorable));
    }
    Ok(())
}

/// The name of the check that a backup with this damage is refused.
pub(super) fn check_name(damage: Damage) -> CheckKind {
    match damage {
        Damage::Half => TRUNCATED_BACKUP_REFUSED,
        Damage::Empty => EMPTY_BACKUP_REFUSED,
        Damage::LastByte => CORRUPTED_BACKUP_REFUSED,
    }
}

/// Judges the restore of a damaged backup. If the restore succeeded, the check fails with the finding `accepted`. If
/// the restore failed, the check passes, but only if the undamaged backup `is_restorable`.
pub(super) fn judge_damaged_restore(
    check: &Check,
    restored: Result<(), Finding>,
    accepted: Finding,
    is_restorable: bool,
) -> CheckResult {
    match restored {
        Ok(()) => check.failed(accepted),
        Err(finding) if is_restorable => check.passed(finding),
        Err(finding) => check.inconclusive(finding),
    }
}

/// Describes the damage, to complete a message which says that the restore reported success.
fn despite(file: &str, damage: Damage) -> String {
    match damage {
        Damage::Half => format!("with half of {file} missing"),
        Damage::Empty => format!("although {file} was empty"),
        Damage::LastByte => format!("although the last byte of {file} was changed"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backups::documented::NoCompleteBackup;
    use gauntlet_findings::Outcome;

    #[test]
    fn the_last_byte_is_corrupted_only_in_formats_that_verify_it() {
        for (files, is_corrupted) in [
            ("base-{time}/base.tar.gz", true),
            ("{time}.sql.XZ", true),
            ("base-{time}.tar", false),
            ("{time}.gz/base", false),
        ] {
            let kinds = detectable(files);
            assert_eq!(kinds.contains(&Damage::LastByte), is_corrupted, "{files}");
            assert!(kinds.contains(&Damage::Half) && kinds.contains(&Damage::Empty), "{files}");
        }
    }

    #[test]
    fn a_refusal_counts_only_where_the_complete_backup_is_restored() {
        for (attempts, is_restorable, expected) in [
            (Ok(()), true, Outcome::Failed),
            (Ok(()), false, Outcome::Failed),
            (Err(Finding::quote("end of file")), true, Outcome::Passed),
            (Err(Finding::quote("no such role")), false, Outcome::Inconclusive),
        ] {
            let result = judge_damaged_restore(
                &Check::new("s", "refused", "p"),
                attempts,
                Finding::from(NoCompleteBackup),
                is_restorable,
            );
            assert_eq!(result.outcome, expected, "{is_restorable}");
        }
    }
}
