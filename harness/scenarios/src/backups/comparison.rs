//! Compares restored data with the store that was backed up. The application's data is compared by its inventory (the
//! names and sizes of tables, streams and so on), and Gauntlet's test data by its content.

use gauntlet_checks::input::{Dataset, Read};
use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::not_yet;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Finding, Outcome, findings};
use gauntlet_model::contract::store::Store;
use gauntlet_recording::inventory::Inventory;
use gauntlet_recording::inventory::backed_up::{BACKUP_COMPLETE, BackupComplete, OtherBackup};
use gauntlet_recording::inventory::kept::InventoryNotRead;
use gauntlet_recording::{Check, CheckResult, check_kinds};
use gauntlet_stores::inventory::section::{self, Declared};
use gauntlet_stores::inventory::{self, READ_WITHIN};
use parking_lot::Mutex;
use std::time::Duration;

check_kinds! {
    pub DATA_RESTORED = "data-restored", "all data acknowledged before the backup is restored{after}",
        "{subject} was not restored completely{after}: {finding}";
}

findings! {
    BackupCompared { store: String, compared: Finding } = "backup-compared"
        => format!("the backup of {store} was restored; {compared}");
}

/// How long to watch the live store if the backup lacks some data. Data such as a queue shrinks by itself, so it may
/// have been absent just when the backup was taken. If the live store shows such shrinking, the gap in the backup
/// proves no defect.
const WATCHED_FOR: Duration = Duration::from_secs(10);

/// The result of restoring all backups of one store.
pub struct Restored<'a> {
    pub store: &'a Store,
    /// The check from which the comparison's results take their promise, subject and situation.
    pub check: Check,
    /// The application's data in the restore, or why it could not be listed.
    pub inventory: Result<Inventory, Unanswered>,
    /// Whether the store has another backup, which may hold what this one lacks.
    pub other_backup: OtherBackup,
    /// `false` if a check has found that the test data was not restored correctly.
    pub has_test_data: bool,
}

/// Checks that the restore contains the data that the store had both before and after the backup Jobs ran. `source`
/// holds the store's inventories from those two times. Returns `false` if the check has failed, and `true` otherwise,
/// even if the check could not be made.
pub async fn is_complete(
    ctx: &ScenarioContext,
    source: Result<Vec<Inventory>, Unanswered>,
    restored: &Restored<'_>,
) -> bool {
    let store = restored.store;
    let check = restored.check.named(BACKUP_COMPLETE);
    let input = match (source, restored.inventory.clone()) {
        (Ok(source), Ok(inventory)) => Mutex::new(BackupComplete {
            check,
            workload: store.workload.value.clone(),
            excluded: section::patterns(ctx.overlay_contract(), store, &[Declared::Transient, Declared::NotBackedUp]),
            other_backup: restored.other_backup,
            source,
            restored: inventory,
            later: vec![],
        }),
        (Err(why), _) => {
            ctx.record(check.skipped(InventoryNotRead { why: why.to_string() }));
            return true;
        }
        (_, Err(why)) => {
            ctx.record(check.inconclusive(InventoryNotRead { why: why.to_string() }));
            return true;
        }
    };
    input.lock().keep_needed_samples();
    let poll = async || {
        if !input.lock().check().is_failed() {
            return Ok(());
        }
        let inventory = inventory::read(ctx, store, READ_WITHIN).await?;
        input.lock().later.push(inventory);
        Err(not_yet!("none so far"))
    };
    // A timeout needs no handling: the check below then fails.
    let _ = ctx.poll_until("signs that what the backup lacks also shrinks by itself", WATCHED_FOR, poll).await;
    let results = ctx.check_input(input.into_inner()).results;
    let passed = results.iter().find(|result| result.outcome == Outcome::Passed);
    let completeness_results = ctx.results().into_iter().filter(|result| result.check.is(BACKUP_COMPLETE));
    let is_first = completeness_results.filter(|result| result.check.subject == restored.check.subject).count() == 1;
    // The backup procedure has two rounds. Add the remark only in the first, so that it appears once for each store.
    if let Some(result) = passed.filter(|_| is_first && restored.has_test_data) {
        ctx.remark(BackupCompared { store: store.name.value.clone(), compared: result.finding.clone() });
    }
    !results.iter().any(CheckResult::is_failed)
}

/// Checks that the restored test data equals the test data before the backup, and returns whether it does.
pub fn is_restored(ctx: &ScenarioContext, check: Check, read: Read) -> bool {
    let checked = ctx.check_input(Dataset { check, read });
    checked.results.iter().all(|result| result.outcome == Outcome::Passed)
}
