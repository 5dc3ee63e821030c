//! Streams events to other programs as JSON Lines, as in `events.jsonl`. The schema is in `reports/schema/`.

use crate::model::RunModel;
use crate::reporter::Reporter;
use gauntlet_findings::terminal::printable;
use gauntlet_recording::event::Record;
use std::io::Write;

/// Writes each event to `out` immediately. A write error, such as a closed pipe, ends the stream but not the run.
pub struct Stream<W> {
    out: Option<W>,
}

impl<W: Write> Stream<W> {
    pub fn new(out: W) -> Self {
        Self { out: Some(out) }
    }
}

impl<W: Write + Send> Reporter for Stream<W> {
    fn event(&mut self, record: &Record, _: &RunModel) {
        let Some(out) = &mut self.out else { return };
        let Ok(line) = record.to_line() else { return };
        if writeln!(out, "{}", printable(&line)).and_then(|()| out.flush()).is_err() {
            self.out = None;
        }
    }

    fn finish(&mut self, _: &RunModel) -> Result<(), String> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_recording::Event;

    #[test]
    fn the_stream_has_the_lines_of_the_file() {
        let mut out = Vec::new();
        let mut stream = Stream::new(&mut out);
        let record = Record::new(5, Event::Interrupted);
        stream.event(&record, &RunModel::default());
        stream.event(&record, &RunModel::default());
        let line = record.to_line().unwrap();
        assert_eq!(String::from_utf8(out).unwrap(), format!("{line}\n{line}\n"));
    }

    #[test]
    fn a_write_error_does_not_end_the_run() {
        let full = std::fs::OpenOptions::new().write(true).open("/dev/full").unwrap();
        let mut stream = Stream::new(full);
        stream.event(&Record::new(5, Event::Interrupted), &RunModel::default());
        assert!(stream.out.is_none());
        assert_eq!(stream.finish(&RunModel::default()), Ok(()));
    }
}
