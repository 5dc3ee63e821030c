//! Reads what the end of a log and the answer of a probe show about a failed container. This decides what may have
//! caused the failure: a missing module is no consequence of a busy machine, and a refused connection none of a wrong
//! password.
//!
//! Only the error with which a log ends counts. A program that has carried on after an error has not died of it.
//!
//! - `lines`: which lines of a log are errors, and which only continue one
//! - `phrases`: the kind of error that a line reports

mod lines;
mod phrases;
#[cfg(test)]
mod tests;

pub use lines::{exit_reason, final_error};

use gauntlet_findings::REDACTED;

/// The exit code of a program that ended with `SIGSEGV`.
const SEGMENTATION_FAULT: i32 = 139;

/// The number of lines at the end of a log that may bear on a failure whose kind is not known.
const RECENT_LINES: usize = 5;

/// The kind of an error.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Symptom {
    /// No error is stated, so any cause is possible.
    #[default]
    Silent,
    /// Something did not answer in time, or could not be used. The reason is not stated.
    Waiting,
    /// A name did not resolve, or nothing accepted a connection.
    Unreachable,
    /// A credential was refused, or a value has the wrong form.
    Rejected,
    /// A database refused a statement because of its schema or its rows.
    Schema,
    /// The system refused a file or a port.
    Forbidden,
    /// The program, its script or its command line is broken or incomplete.
    Broken,
    /// The container was killed at its memory limit.
    OutOfMemory,
    /// An error of none of these kinds.
    Other,
}

/// What has become of a failing container.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum End<'a> {
    /// It ended by itself, with this exit code if that is known.
    Exited(Option<i32>),
    OutOfMemory,
    /// It runs without being ready, or a probe has killed it. Has the kubelet's message about the probe, if any.
    Running(Option<&'a str>),
}

/// How a probe has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Answer {
    /// It got no answer, or was told to come back later, as from a program that is still starting.
    NotYet,
    /// It asks for something that does not exist, such as a path that is answered with 404.
    WrongRequest,
    /// It was answered with 401 or 403, or its command's credentials were refused.
    Denied,
    /// The program says that it is not healthy.
    Unhealthy,
}

impl Answer {
    /// Reads the kubelet's message, such as `Liveness probe failed: HTTP probe failed with statuscode: 404`.
    pub fn from_message(message: &str) -> Self {
        let output = message.split_once(" probe failed:").map_or(message, |(_, output)| output).to_lowercase();
        match phrases::http_status(&output) {
            Some(401 | 403) => Self::Denied,
            Some(status) if status >= 400 && gauntlet_histories::history::is_wrong_status(status) => Self::WrongRequest,
            Some(400..500 | 502..=504) => Self::NotYet,
            Some(_) => Self::Unhealthy,
            // The message may quote a URL or a command, whose words say nothing about the answer.
            None if phrases::has_any(&output, &["timed out", "deadline exceeded", "timeout"]) => Self::NotYet,
            None => match phrases::symptom(output.rsplit("\": ").next().unwrap_or_default()) {
                Some(Symptom::Waiting | Symptom::Unreachable) => Self::NotYet,
                Some(Symptom::Broken) => Self::WrongRequest,
                Some(Symptom::Rejected) => Self::Denied,
                _ => Self::Unhealthy,
            },
        }
    }
}

/// What is known of one container's failure. The default knows nothing, and so rules out no cause.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Symptoms {
    pub symptom: Symptom,
    /// The lines of the error with which the log ends.
    report: Vec<String>,
    /// The last lines of the log, without warnings.
    recent: Vec<String>,
    /// How a probe has failed, with the kubelet's message.
    probe: Option<(Answer, String)>,
}

impl Symptoms {
    /// `log` has the container's last lines, without timestamps.
    pub fn new(log: &[String], end: End<'_>) -> Self {
        let report = lines::report(log);
        let is_final = final_error(log).map(|at| phrases::symptom(&log[at].to_lowercase()));
        let stated = report.iter().rev().find_map(|line| phrases::symptom(&line.to_lowercase()));
        let has_exited = matches!(end, End::Exited(_));
        let symptom = match stated {
            _ if end == End::OutOfMemory => Symptom::OutOfMemory,
            // These blame the deployment, so the program must have stopped at that very error.
            Some(own @ (Symptom::Schema | Symptom::Forbidden | Symptom::Broken)) if is_final == Some(stated) => own,
            Some(other @ (Symptom::Waiting | Symptom::Unreachable)) => other,
            Some(Symptom::Rejected) if has_exited || is_final.is_some() => Symptom::Rejected,
            _ if has_exited && !report.is_empty() => Symptom::Other,
            _ if end == End::Exited(Some(SEGMENTATION_FAULT)) => Symptom::Other,
            _ => Symptom::Silent,
        };
        let probe = match end {
            End::Running(Some(message)) => Some((Answer::from_message(message), message.trim().to_owned())),
            _ => None,
        };
        let recent = log[log.len().saturating_sub(RECENT_LINES)..].iter().filter(|line| !lines::is_warning(line));
        Self { symptom, report: report.into_iter().cloned().collect(), recent: recent.cloned().collect(), probe }
    }

    fn answer(&self) -> Option<Answer> {
        self.probe.as_ref().map(|(answer, _)| *answer)
    }

    /// What shows that the failure is the workload's own, and would happen whatever else runs. `None` if it may be a
    /// consequence of something else.
    pub fn defect(&self) -> Option<&str> {
        match (self.symptom, &self.probe) {
            (Symptom::OutOfMemory, _) => Some("OOMKilled"),
            (Symptom::Broken | Symptom::Forbidden, _) => {
                self.report.iter().rfind(|line| phrases::symptom(&line.to_lowercase()).is_some()).map(String::as_str)
            }
            // An application server also answers 404 if its application could not start. It then logs why.
            (Symptom::Silent, Some((Answer::WrongRequest, message))) => Some(message),
            _ => None,
        }
    }

    /// Whether too little CPU time, for this container or for one that it calls, can end in this way.
    pub fn may_be_slowness(&self) -> bool {
        matches!(self.symptom, Symptom::Silent | Symptom::Waiting | Symptom::Unreachable)
            && !matches!(self.answer(), Some(Answer::WrongRequest | Answer::Denied))
    }

    /// Whether a wrong value can end in this way. `names` are the variables and the directories in which the container
    /// gets the value.
    pub fn may_be_wrong_value(&self, names: &[&str]) -> bool {
        let is_named = names.iter().any(|name| self.mentions(name));
        match self.symptom {
            Symptom::OutOfMemory | Symptom::Forbidden => false,
            // A value may itself be code, such as a file that a script includes.
            Symptom::Broken => is_named,
            Symptom::Silent => self.defect().is_none(),
            Symptom::Waiting | Symptom::Rejected => true,
            Symptom::Unreachable | Symptom::Schema => is_named,
            Symptom::Other => is_named || self.mentions(REDACTED) || names.iter().any(|name| self.alludes_to(name)),
        }
    }

    /// Whether the error with which the log ends contains this text.
    pub fn mentions(&self, text: &str) -> bool {
        self.report.iter().any(|line| line.contains(text))
    }

    /// Whether the error has a word of this name, such as `stripe` of `STRIPE_ACCOUNT`.
    fn alludes_to(&self, name: &str) -> bool {
        /// Shorter words, such as `app` and `etc`, match by chance.
        const MIN_LETTERS: usize = 4;
        let name = name.to_lowercase();
        let report = self.report.join("\n").to_lowercase();
        let mut words = phrases::words(&name).filter(|word| word.len() >= MIN_LETTERS);
        words.any(|word| phrases::words(&report).any(|logged| logged == word))
    }

    /// The lines that may show why the container has failed. If its error has a reason in itself, these are the lines
    /// of that error. Otherwise the lines before may have led to it.
    pub fn relevant_lines(&self) -> &[String] {
        match self.symptom {
            Symptom::OutOfMemory => &[],
            Symptom::Broken | Symptom::Schema => {
                let at = self.report.iter().rposition(|line| phrases::symptom(&line.to_lowercase()).is_some());
                &self.report[at.unwrap_or_default()..]
            }
            Symptom::Silent if self.defect().is_some() => &[],
            _ => &self.recent,
        }
    }
}
