//! `gauntlet clean`: cleans up after runs that were killed. Heals the faults that are still active, and then removes
//! the runs' clusters. On an existing cluster, removes only the objects that the runs created.

use super::providers;
use crate::cli::CleanArgs;
use crate::console::{self, print_line};
use gauntlet_findings::{Error, ExitCode};
use gauntlet_provider_embedded::Embedded;

/// # Errors
/// The cluster cannot be reached, or the user did not confirm. Cleanup failures are printed and set the exit code.
pub async fn clean(CleanArgs { cluster: arguments, images }: &CleanArgs) -> Result<ExitCode, Error> {
    let mut cleaned = providers::choose(arguments, None)?.clean(arguments.yes).await?;
    if *images {
        let (bytes_removed, bytes_in_use) = Embedded::default().clean_images()?;
        cleaned
            .done
            .extend((bytes_removed > 0).then(|| format!("removed {} MiB of images", bytes_removed.div_ceil(1 << 20))));
        cleaned.remarks.extend(
            (bytes_in_use > 0)
                .then(|| format!("{} MiB of images are in use, and stay", bytes_in_use.div_ceil(1 << 20))),
        );
    }
    cleaned.done.iter().for_each(print_line);
    cleaned.elsewhere.iter().for_each(|run| print_line(format!("{run}: clean up there with --cluster")));
    cleaned.errors.iter().for_each(console::report);
    cleaned.remarks.iter().for_each(print_line);
    let lines = [&cleaned.done, &cleaned.elsewhere, &cleaned.remarks];
    if lines.iter().all(|lines| lines.is_empty()) && cleaned.errors.is_empty() {
        print_line("nothing to clean");
    }
    Ok(if cleaned.errors.is_empty() { ExitCode::Passed } else { ExitCode::Inconclusive })
}
