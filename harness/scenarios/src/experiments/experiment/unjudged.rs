//! Adds a note to the log when a check that an experiment file names has produced no result.

use crate::experiments::schedule::name_of_check;
use gauntlet_engine::ResultContext;
use serde::Serialize;

/// Runs a check, and adds a note if it has recorded no result.
pub(super) async fn noted<T>(ctx: &ResultContext, check: impl Serialize, judgement: impl Future<Output = T>) -> T {
    let before = ctx.results().len();
    let outcome = judgement.await;
    if ctx.results().len() == before {
        ctx.note(format!("`{}` is not checked, since it applies to nothing in this deployment", name_of_check(check)));
    }
    outcome
}
