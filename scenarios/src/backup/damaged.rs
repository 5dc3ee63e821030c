//! Runs the contract's restore procedure on damaged backups, which it must refuse.

use super::names as files;
use super::restore;
use super::take::{self, Target};
use gauntlet_chaos::cut::CutFile;
use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::event::Phase;
use gauntlet_core::{Check, CheckResult, Control, Error, Finding, Observed, Proof, names};
use gauntlet_engine::ScenarioContext;

/// File extensions of formats that have a checksum and verify their last byte.
const WITH_CHECKSUM: [&str; 4] = ["gz", "tgz", "xz", "bz2"];

/// The kinds of damage that a restore can detect in files named by `pattern`. In other formats, such as tar, the last
/// byte may be padding.
pub(super) fn detectable(pattern: &str) -> Vec<Damage> {
    let extension = pattern.rsplit('.').next().unwrap_or_default();
    let has_checksum = WITH_CHECKSUM.iter().any(|known| known.eq_ignore_ascii_case(extension));
    Damage::ALL.into_iter().filter(|damage| has_checksum || *damage != Damage::LastByte).collect()
}

/// Restores the last backup with each of these kinds of damage, and then intact: a refusal counts only if the intact
/// one restores.
pub(super) async fn restore_damaged(ctx: &ScenarioContext, target: Target<'_>, kinds: &[Damage]) -> Result<(), Error> {
    ctx.phase(Phase::Inject);
    let (pattern, entries) = (&target.backup.files, take::list(ctx, target).await?);
    let times = entries.iter().filter_map(|entry| files::time_in(pattern, &entry.path));
    let time = times.max().ok_or_else(|| Error::harness("the backup that was restored is gone"))?;
    let file = files::fill(pattern, time);
    let control = Control::from(Proof::Shown(Observed::BackupsRestored));
    let mut tried = Vec::new();
    for &damage in kinds {
        let fault = CutFile::damaged(target.claim(ctx).await?, &file, damage);
        let name = damage.to_string();
        let restored = ctx.with_fault(fault, &control, restore::restore(ctx, target, time, &name)).await?;
        tried.extend(restored.map(|observed| (damage, observed.seen)));
    }
    let check = target.check(ctx, names::INTACT_BACKUP_RESTORES);
    let intact = restore::restore(ctx, target, time, "intact").await?;
    let is_restorable = intact.is_ok();
    ctx.record(match intact {
        Ok(()) => check.held(Finding::AsExpected),
        Err(finding) => check.unknown(finding),
    });
    for (damage, result) in tried {
        let accepted = Finding::RestoredDamaged { file: file.clone(), damage };
        ctx.record(refused(&check.named(check_name(damage)), result, accepted, is_restorable));
    }
    Ok(())
}

/// The name of the check that a backup with this damage is refused.
pub(super) fn check_name(damage: Damage) -> &'static str {
    match damage {
        Damage::Half => names::TRUNCATED_BACKUP_REFUSED,
        Damage::Empty => names::EMPTY_BACKUP_REFUSED,
        Damage::LastByte => names::CORRUPTED_BACKUP_REFUSED,
    }
}

/// Judges the restore of a damaged backup. A refusal counts only if the intact backup `is_restorable`. `accepted` is
/// the finding if it was not refused.
pub(super) fn refused(
    check: &Check,
    tried: Result<(), Finding>,
    accepted: Finding,
    is_restorable: bool,
) -> CheckResult {
    match tried {
        Ok(()) => check.broken(accepted),
        Err(finding) if is_restorable => check.held(finding),
        Err(finding) => check.unknown(finding),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Outcome;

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
        for (tried, is_restorable, expected) in [
            (Ok(()), true, Outcome::Broken),
            (Ok(()), false, Outcome::Broken),
            (Err(Finding::message("end of file")), true, Outcome::Held),
            (Err(Finding::message("no such role")), false, Outcome::Unknown),
        ] {
            let result = refused(&Check::new("s", "refused", "p"), tried, Finding::NoBackup, is_restorable);
            assert_eq!(result.outcome, expected, "{is_restorable}");
        }
    }
}
