//! Restores all dumps that may come from a given store, each into its own empty server.

use super::empty_server::Template;
use super::pairing::has_only_definitions;
use super::source::Source;
use super::trial::Trial;
use gauntlet_stores::driver::restore::{Contents, Dump, NotRestored};

/// The maximum number of dumps that are restored for one store. There is a limit because each dump needs its own pod.
const MAX_DUMPS: usize = 64;

/// The restore of one dump.
pub struct Restore {
    /// The index of the trial whose Job wrote the dump.
    pub trial: usize,
    pub dump: Dump,
    pub contents: Result<Contents, NotRestored>,
}

/// Restores each dump on its own. If a dump fails because it has rows but no table definitions, it is tried again on
/// top of a schema-only dump. `extensions` are the extensions of the store's own server.
pub async fn all(source: &Source<'_>, trials: &[Trial<'_>], extensions: &[String]) -> Vec<Restore> {
    let dumps = trials.iter().enumerate().flat_map(|(index, trial)| {
        source.restores.dumps(&trial.unpacked.files).into_iter().map(move |dump| (index, dump))
    });
    let dumps: Vec<(usize, Dump)> = dumps.collect();
    if dumps.is_empty() {
        return vec![];
    }
    let template = Template::new(source, extensions).await;
    let mut restores: Vec<Restore> = Vec::new();
    for (trial, dump) in dumps {
        let contents = match restores.iter().find(|earlier| earlier.dump.files == dump.files) {
            Some(earlier) => earlier.contents.clone(),
            None if restores.len() >= MAX_DUMPS => {
                Err(NotRestored::Unknown(format!("at most {MAX_DUMPS} dumps of a store are restored")))
            }
            None => template.restore(&trials[trial].candidate.pod, &dump).await,
        };
        restores.push(Restore { trial, dump, contents });
    }
    for index in 0..restores.len() {
        if !matches!(restores[index].contents, Err(NotRestored::NeedsDefinitions(_))) {
            continue;
        }
        for dump in with_definitions(&restores[index].dump, &restores) {
            if let Ok(contents) = template.restore(&trials[restores[index].trial].candidate.pod, &dump).await {
                restores[index].contents = Ok(contents);
                break;
            }
        }
    }
    restores
}

/// Returns the data-only dump `rows` combined with each schema-only dump in turn. The schema-only dump whose path
/// shares the most words with that of `rows` comes first.
fn with_definitions(rows: &Dump, restores: &[Restore]) -> Vec<Dump> {
    let restored = restores.iter().filter(|restore| restore.contents.as_ref().is_ok_and(has_only_definitions));
    let mut definitions: Vec<&Dump> = restored.map(|restore| &restore.dump).collect();
    let words = |dump: &Dump| dump.path.split(|letter: char| !letter.is_alphanumeric()).map(str::to_owned).collect();
    let path_words: Vec<String> = words(rows);
    definitions.sort_by_key(|dump| {
        std::cmp::Reverse(words(dump).into_iter().filter(|word| path_words.contains(word)).count())
    });
    let together = |definitions: &Dump| {
        let mut dump = rows.clone();
        dump.files.extend(definitions.files.iter().map(|(name, bytes)| (format!("definitions/{name}"), bytes.clone())));
        dump
    };
    definitions.into_iter().map(together).collect()
}
