//! The event bus: one thread writes events to disk and passes them to consumers in order, and emitting never blocks.
//! Events are redacted here, before any consumer sees them.

use gauntlet_cluster::clock::now_us;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, Finding};
use gauntlet_recording::Redactor;
use gauntlet_recording::event::{self, Consumer, Event, Record, Stage};
use gauntlet_recording::migration::Format;
use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::JoinHandle;

enum Message {
    Event(Box<Record>),
    End,
}

/// The sending side of the bus. Cloning an emitter is cheap.
#[derive(Clone)]
pub struct Emitter {
    sender: Sender<Message>,
    /// The scenario to which notes and progress belong. `None` stands for the whole run.
    pub(crate) scenario: Option<String>,
}

impl Emitter {
    /// An emitter whose events go nowhere.
    pub(crate) fn muted() -> Self {
        Self { sender: channel().0, scenario: None }
    }

    pub(crate) fn for_scenario(&self, scenario: Option<String>) -> Self {
        Self { sender: self.sender.clone(), scenario }
    }

    pub(crate) fn note(&self, text: impl Into<String>) {
        self.emit(Event::Note { scenario: self.scenario.clone(), text: text.into() });
    }

    pub(crate) fn remark(&self, remark: impl Into<Finding>) {
        self.emit(Event::Remark { remark: remark.into() });
    }

    pub(crate) fn error(&self, stage: Stage, error: &Error) {
        self.emit(Event::Error { stage, message: error.message.clone(), hints: error.hints.clone() });
    }

    pub fn emit(&self, event: Event) {
        // The receiver is dropped only after `Bus::close`, when there is nothing left to report.
        let _ = self.sender.send(Message::Event(Box::new(Record::new(now_ms(), event))));
    }
}

/// Milliseconds since 1970.
pub fn now_ms() -> u64 {
    now_us() / 1000
}

/// The background thread that receives the events of all emitters.
pub struct Bus {
    emitter: Emitter,
    thread: JoinHandle<Vec<String>>,
}

impl Bus {
    /// Creates `events.jsonl` at `path` and starts the consumers. They receive events redacted by `redactor`.
    pub fn start(path: &Path, consumers: Vec<Box<dyn Consumer>>, redactor: Redactor) -> Result<Self, Error> {
        let file = File::create(path).with_context(|| format!("cannot create {}", path.display()))?;
        let (sender, receiver) = channel();
        let name = path.display().to_string();
        let thread = std::thread::Builder::new()
            .name("events".to_owned())
            .spawn(move || consume(&receiver, &redactor, file, &name, consumers))
            .with_context(|| "cannot start the event thread")?;
        Ok(Self { emitter: Emitter { sender, scenario: None }, thread })
    }

    pub fn emitter(&self) -> Emitter {
        self.emitter.clone()
    }

    /// Waits until everything emitted so far is written and the consumers have finished. Returns their errors.
    pub fn close(self) -> Vec<String> {
        let _ = self.emitter.sender.send(Message::End);
        self.thread.join().unwrap_or_else(|_| vec!["a report panicked".to_owned()])
    }
}

fn consume(
    receiver: &Receiver<Message>,
    redactor: &Redactor,
    mut file: File,
    name: &str,
    mut consumers: Vec<Box<dyn Consumer>>,
) -> Vec<String> {
    let mut problems = Vec::new();
    while let Ok(Message::Event(record)) = receiver.recv() {
        let record = redacted(*record, redactor);
        let written = record
            .to_line()
            .map_err(|e| e.to_string())
            .and_then(|line| file.write_all(format!("{line}\n").as_bytes()).map_err(|error| error.to_string()));
        if let Err(error) = written
            && problems.is_empty()
        {
            problems.push(format!("cannot write {name}: {error}"));
        }
        for consumer in &mut consumers {
            consumer.consume(&record);
        }
    }
    problems.extend(consumers.iter_mut().filter_map(|consumer| consumer.finish().err()));
    problems
}

/// Redacts a record. If the redacted form is no longer a valid event, returns a note that says so instead.
fn redacted(record: Record, redactor: &Redactor) -> Record {
    redactor.record(&record).unwrap_or_else(|error| {
        let text = format!("an event is left out, since it could not be redacted: {error}");
        Record::new(record.at_ms, Event::Note { scenario: None, text })
    })
}

/// Reads a run's recorded events.
///
/// # Errors
/// The file cannot be read, or a line is not a valid event. A last line truncated by a crash is tolerated.
pub fn read(path: &Path) -> Result<Vec<Record>, Error> {
    read_with_format(path).map(|(records, _)| records)
}

/// Like [`read`], and also returns the format of the run's other files.
pub fn read_with_format(path: &Path) -> Result<(Vec<Record>, Format), Error> {
    parsed(path, event::parse_with_format)
}

fn parsed<T>(path: &Path, parse: impl Fn(&str) -> Result<T, Error>) -> Result<T, Error> {
    let text = std::fs::read_to_string(path).map_err(|error| Error::input(error.to_string()));
    text.and_then(|text| parse(&text)).map_err(|error| error.doing(format!("cannot read {}", path.display())))
}

/// Like [`read`], but much faster: returns only the events that say what was tested and how it ended.
pub fn read_outline(path: &Path) -> Result<Vec<Record>, Error> {
    const EVENTS: [&str; 8] = [
        "run-started",
        "contents",
        "deployment-digest",
        "images",
        "cluster-ready",
        "scenario-finished",
        "interrupted",
        "run-finished",
    ];
    let is_unwanted = |line: &str| {
        let name = line.split_once(r#""event":""#).and_then(|(_, rest)| rest.split_once('"'));
        name.is_some_and(|(name, _)| !EVENTS.contains(&name))
    };
    parsed(path, |text| event::parse(&text.split_inclusive('\n').filter(|line| !is_unwanted(line)).collect::<String>()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::{Arc, Mutex};

    struct Remember(Arc<Mutex<Vec<Event>>>);

    impl Consumer for Remember {
        fn consume(&mut self, record: &Record) {
            self.0.lock().unwrap().push(record.event.clone());
        }

        fn finish(&mut self) -> Result<(), String> {
            Err("no space left".to_owned())
        }
    }

    fn note(text: &str) -> Event {
        Event::Note { scenario: None, text: text.to_owned() }
    }

    #[test]
    fn file_and_consumers_see_the_same_events_in_the_same_order() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("events.jsonl");
        let seen = Arc::new(Mutex::new(vec![]));
        let bus = Bus::start(&path, vec![Box::new(Remember(seen.clone()))], Redactor::default()).unwrap();
        let events: Vec<Event> = (0..50).map(|n| note(&n.to_string())).collect();
        events.iter().for_each(|event| bus.emitter().emit(event.clone()));
        assert_eq!(bus.close(), ["no space left"]);
        assert_eq!(*seen.lock().unwrap(), events);
        let read: Vec<Event> = read(&path).unwrap().into_iter().map(|record| record.event).collect();
        assert_eq!(read, events);
    }

    #[test]
    fn neither_the_file_nor_consumers_see_a_secret() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("events.jsonl");
        let seen = Arc::new(Mutex::new(vec![]));
        let redactor = Redactor::default();
        let bus = Bus::start(&path, vec![Box::new(Remember(seen.clone()))], redactor.clone()).unwrap();
        redactor.learn([&serde_json::json!({"kind": "Secret", "stringData": {"a": "pl4nted-value"}})]);
        bus.emitter().emit(note("got pl4nted-value, and redis://:hunter2@redis"));
        bus.close();
        assert_eq!(*seen.lock().unwrap(), [note("got REDACTED, and redis://:REDACTED@redis")]);
        let text = std::fs::read_to_string(&path).unwrap();
        assert!(!text.contains("pl4nted") && !text.contains("hunter2"), "{text}");
    }

    #[test]
    fn event_survives_when_a_secret_is_a_schema_keyword() {
        use gauntlet_recording::Proof;
        use gauntlet_recording::verdict::FaultId;
        let redactor = Redactor::default();
        redactor.learn([&serde_json::json!({"kind": "Secret", "stringData": {"a": "migration", "b": "planted"}})]);
        let proven = |pod: &str| {
            let proof = Proof::Shown(gauntlet_findings::Finding::quote(pod));
            Record::new(1, Event::FaultProven { scenario: "s".to_owned(), fault: FaultId::new("f", 1), proof })
        };
        for secret in ["migration", "planted"] {
            assert_eq!(redacted(proven(secret), &redactor), proven("REDACTED"));
        }
    }

    #[test]
    fn a_full_disk_is_reported_once() {
        let bus = Bus::start(Path::new("/dev/full"), vec![], Redactor::default()).unwrap();
        bus.emitter().emit(note("a"));
        bus.emitter().emit(note("b"));
        let problems = bus.close();
        assert_eq!(problems.len(), 1, "{problems:?}");
        assert!(problems[0].contains("/dev/full"), "{problems:?}");
    }
}
