//! Stores client histories and the inputs of checks as files in a scenario's directory, so that the checks can be
//! evaluated again later. The files are compressed, since they are long and repetitive.

use flate2::Compression;
use flate2::read::MultiGzDecoder;
use flate2::write::GzEncoder;
use gauntlet_checks::SavedInput;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_histories::history::History;
use gauntlet_recording::Redactor;
use gauntlet_recording::migration::Format;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::fs::OpenOptions;
use std::io::{Read as _, Write as _};
use std::path::Path;

/// The file of check inputs.
const INPUTS: &str = "check-inputs.jsonl.gz";

/// Histories by client, each with its file name in the scenario's directory.
pub type ClientHistories = BTreeMap<String, (String, History)>;

/// Writes a history and returns the file name.
pub fn write(directory: &Path, client: &str, text: &str) -> Result<String, Error> {
    let name = format!("{client}.jsonl.gz");
    write_compressed(&directory.join(&name), text)?;
    Ok(name)
}

fn write_compressed(path: &Path, text: &str) -> Result<(), Error> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    let compressed = encoder.write_all(text.as_bytes()).and_then(|()| encoder.finish());
    compressed.and_then(|bytes| std::fs::write(path, bytes)).with_context(|| format!("cannot write {}", path.display()))
}

/// Reads a history, and converts its lines to the current format.
fn history_text(directory: &Path, name: &str, format: Format) -> Result<String, Error> {
    if name.contains('/') {
        return Err(unreadable_history(directory, name, "it is not in the scenario's directory"));
    }
    let text = decompressed(&directory.join(name)).map_err(|error| unreadable_history(directory, name, error))?;
    Ok(format.history(&text).into_owned())
}

fn unreadable_history(directory: &Path, name: &str, why: impl Display) -> Error {
    Error::input(format!("cannot read the history {}: {why}", directory.join(name).display()))
}

fn decompressed(path: &Path) -> std::io::Result<String> {
    let mut text = String::new();
    MultiGzDecoder::new(std::fs::File::open(path)?).read_to_string(&mut text)?;
    Ok(text)
}

/// Appends a redacted check input, as a separate gzip member.
pub fn save_input(directory: &Path, saved: &SavedInput, redactor: &Redactor) -> Result<(), Error> {
    let path = directory.join(INPUTS);
    let doing = || format!("cannot write {}", path.display());
    let line = redactor.lines(&serde_json::to_string(saved).with_context(doing)?);
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    let compressed = encoder.write_all(line.as_bytes()).and_then(|()| encoder.finish());
    let mut file = OpenOptions::new().create(true).append(true).open(&path).with_context(doing)?;
    compressed.and_then(|bytes| file.write_all(&bytes)).with_context(doing)
}

/// A scenario's check inputs, and the histories that they refer to, by file name.
pub type SavedInputs = (Vec<SavedInput>, BTreeMap<String, History>);

/// Loads a scenario's saved inputs for a recheck; `None` if there are none. `format` is that of the run's events.
pub fn saved_inputs(directory: &Path, format: Format) -> Result<Option<SavedInputs>, Error> {
    let Some(inputs) = read_inputs(directory, format)? else { return Ok(None) };
    let mut histories = BTreeMap::new();
    for name in history_files(&inputs) {
        let history = History::parse(&history_text(directory, name, format)?);
        histories.insert(name.to_owned(), history.map_err(|error| unreadable_history(directory, name, error))?);
    }
    Ok(Some((inputs, histories)))
}

/// Rewrites a scenario's inputs and their histories in the current format.
pub fn convert(directory: &Path, format: Format) -> Result<(), Error> {
    let Some(inputs) = read_inputs(directory, format)? else { return Ok(()) };
    for name in history_files(&inputs) {
        write_compressed(&directory.join(name), &history_text(directory, name, format)?)?;
    }
    let lines: String = inputs.iter().map(|saved| format!("{}\n", serde_json::json!(saved))).collect();
    write_compressed(&directory.join(INPUTS), &lines)
}

/// Reads the inputs in the current format. Those that cannot be converted are left out.
fn read_inputs(directory: &Path, format: Format) -> Result<Option<Vec<SavedInput>>, Error> {
    let path = directory.join(INPUTS);
    if !path.exists() {
        return Ok(None);
    }
    let unreadable = |error: String| Error::input(format!("cannot read {}: {error}", path.display()));
    let text = decompressed(&path).map_err(|error| unreadable(error.to_string()))?;
    let mut inputs = Vec::new();
    for (n, line) in text.lines().enumerate().filter(|(_, line)| !line.is_empty()) {
        let SavedInput { histories, input } =
            serde_json::from_str(line).map_err(|error| unreadable(format!("line {}: {error}", n + 1)))?;
        inputs.extend(format.input(input).map(|input| SavedInput { histories, input }));
    }
    Ok(Some(inputs))
}

fn history_files(inputs: &[SavedInput]) -> BTreeSet<&str> {
    inputs.iter().flat_map(|saved| saved.histories.values()).map(String::as_str).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_checks::disruption::{Drain, DrainResult};
    use gauntlet_checks::new_jobs::NewJobs;
    use gauntlet_recording::Check;

    const LINE: &str = r#"{"kind":"observe","client":"c","at":{"mono_us":1,"wall_us":2},"seen":{"type":"job_state","job":"j","state":null,"terminal":false,"ends":0}}"#;

    fn input(promise: &str) -> NewJobs {
        NewJobs { check: Check::new("s", "jobs", promise), client: "jobs".into(), done_state: "done".into() }
    }

    fn saved(file: &str) -> SavedInput {
        SavedInput::new([("jobs".to_owned(), file.to_owned())].into(), &input("p"))
    }

    fn inputs(directory: &Path) -> Vec<SavedInput> {
        saved_inputs(directory, Format::Current).unwrap().unwrap().0
    }

    #[test]
    fn history_is_compressed_and_read_back() {
        let directory = tempfile::tempdir().unwrap();
        let text = format!("{LINE}\n").repeat(1000);
        let name = write(directory.path(), "jobs", &text).unwrap();
        assert!(std::fs::metadata(directory.path().join(&name)).unwrap().len() * 20 < text.len() as u64);
        let redactor = Redactor::default();
        save_input(directory.path(), &saved(&name), &redactor).unwrap();
        save_input(directory.path(), &saved(&name), &redactor).unwrap();
        let (inputs, histories) = saved_inputs(directory.path(), Format::Current).unwrap().unwrap();
        assert_eq!(inputs, [saved(&name), saved(&name)]);
        assert_eq!(histories[&name], History::parse(&text).unwrap());
    }

    #[test]
    fn an_input_keeps_no_secret() {
        let directory = tempfile::tempdir().unwrap();
        let redactor = Redactor::default();
        redactor.learn([&serde_json::json!({"kind": "Secret", "stringData": {"a": "pl4nted-value"}})]);
        let secret = SavedInput::new(BTreeMap::new(), &input("pl4nted-value"));
        save_input(directory.path(), &secret, &redactor).unwrap();
        let inputs = inputs(directory.path());
        assert!(!format!("{inputs:?}").contains("pl4nted-value"), "{inputs:?}");
    }

    #[test]
    fn an_input_can_be_read_whatever_a_secret_is() {
        let directory = tempfile::tempdir().unwrap();
        let redactor = Redactor::default();
        redactor.learn([&serde_json::json!({"kind": "Secret", "stringData": {"a": "120000000", "b": "promise"}})]);
        let drain = Drain {
            check: Check::new("s", "drain", "p"),
            limit_us: 120_000_000,
            from_us: 0,
            to_us: 1,
            result: DrainResult::NotEmpty { left: "120000000".into() },
        };
        let saved = SavedInput::new(BTreeMap::new(), &drain);
        save_input(directory.path(), &saved, &redactor).unwrap();
        let drain: Drain = serde_json::from_value(inputs(directory.path())[0].input["drain"].clone()).unwrap();
        assert_eq!(drain.limit_us, 120_000_000);
        assert_eq!(drain.result, DrainResult::NotEmpty { left: "REDACTED".into() });
    }

    #[test]
    fn missing_or_damaged_files_are_named() {
        let directory = tempfile::tempdir().unwrap();
        assert!(saved_inputs(directory.path(), Format::Current).unwrap().is_none());
        let redactor = Redactor::default();
        save_input(directory.path(), &saved("gone.jsonl.gz"), &redactor).unwrap();
        let says = |directory: &Path| saved_inputs(directory, Format::Current).unwrap_err().message;
        assert!(says(directory.path()).contains("gone.jsonl.gz"), "{}", says(directory.path()));
        std::fs::write(directory.path().join("gone.jsonl.gz"), "no gzip").unwrap();
        assert!(says(directory.path()).contains("cannot read the history"), "{}", says(directory.path()));
        write(directory.path(), "check-inputs", "{}\n").unwrap();
        assert!(says(directory.path()).contains("line 1"), "{}", says(directory.path()));
        let outside = tempfile::tempdir().unwrap();
        save_input(outside.path(), &saved("../../etc/passwd"), &redactor).unwrap();
        assert!(says(outside.path()).contains("not in the scenario's directory"), "{}", says(outside.path()));
    }
}
