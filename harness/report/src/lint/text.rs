//! The result of `lint` for a terminal.

use super::{Gap, GapKind, Located, Report};
use gauntlet_findings::words::plural;
use gauntlet_model::lint::expected_finding;
use std::fmt;

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { application, error, .. } = self;
        let error = error.message.lines().map(str::trim).collect::<Vec<_>>().join(" ");
        match self.kind {
            GapKind::NotRead => write!(f, "not read: {application}: {error}"),
            GapKind::Setting { .. } => write!(f, "not understood: {application}: {error}"),
            GapKind::Validation => write!(f, "not checked: whether Kubernetes accepts the objects: {error}"),
        }
    }
}

impl Report {
    /// The lines of output: the findings, the things that were not checked, and the totals. If there are several
    /// applications, each also gets a summary line before the totals.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for finding in &self.found {
            lines.push(self.line(finding));
            if self.fails(finding) && !finding.ids.is_empty() {
                lines.push(format!("  hint: {}", expected_finding::advice(&finding.ids)));
            }
        }
        lines.extend(self.remarks.iter().cloned());
        lines.extend(self.unchecked.iter().map(|unconfirmed| format!("not checked: {}", self.line(unconfirmed))));
        for gap in &self.gaps {
            lines.push(gap.to_string());
            lines.extend(gap.error.hints.iter().map(|hint| format!("  hint: {hint}")));
        }
        if self.applications.len() > 1 {
            lines.extend((!lines.is_empty()).then(String::new));
            lines.extend(self.table());
        }
        lines.push(self.totals());
        // Escape line breaks, so that an object's name cannot forge a line of output.
        lines.iter().map(|line| line.replace('\n', "\\n")).collect()
    }

    /// Formats a finding in the `file:line:` format of compilers, which editors recognize.
    pub(super) fn line(&self, finding: &Located) -> String {
        let level = match &finding.expected_because {
            Some(reason) => format!("expected failure ({reason}): "),
            None if finding.problem.is_warning => "warning: ".to_owned(),
            None => String::new(),
        };
        format!("{}:{}: {level}{} [{}]", finding.file, finding.line, self.message(finding), finding.breaks.id)
    }

    pub(super) fn message(&self, finding: &Located) -> String {
        let message = format!("{}: {}", finding.object, finding.problem.kind);
        if self.applications.len() > 1 {
            format!("{message} (in {})", finding.applications.join(", "))
        } else {
            message
        }
    }

    fn table(&self) -> impl Iterator<Item = String> {
        /// The maximum width of the name column, so that one long name does not widen all lines.
        const MAX_NAME_WIDTH: usize = 60;
        let width = self
            .applications
            .iter()
            .map(|application| application.name.chars().count())
            .max()
            .unwrap_or(0)
            .min(MAX_NAME_WIDTH);
        self.applications.iter().map(move |application| {
            let mut parts = self.counts(Some(&application.name));
            if parts.is_empty() && application.objects.is_some_and(|objects| objects > 0) {
                parts.push("ok".to_owned());
            }
            parts.insert(0, application.objects.map_or_else(|| "not read".to_owned(), |count| plural(count, "object")));
            format!("{:width$}  {}", application.name, parts.join(", "))
        })
    }

    fn totals(&self) -> String {
        let objects = self.applications.iter().filter_map(|application| application.objects).sum();
        let unread_count = self.applications.iter().filter(|application| application.objects.is_none()).count();
        let is_fully_read = unread_count == 0 && self.gaps.iter().all(|gap| gap.kind == GapKind::Validation);
        let mut parts = Vec::new();
        parts.extend((self.applications.len() > 1).then(|| plural(self.applications.len(), "application")));
        parts.push(plural(objects, "object"));
        parts.extend((is_fully_read && self.found.is_empty()).then(|| "no findings".to_owned()));
        parts.extend(self.counts(None));
        parts.extend((unread_count > 0).then(|| format!("{} not read", plural(unread_count, "application"))));
        parts.join(", ") + if self.is_rules_only { " (rules only)" } else { "" }
    }

    /// The non-zero counts of findings, for one application or for all.
    fn counts(&self, application: Option<&String>) -> Vec<String> {
        let is_in_application = |located: &&Located| application.is_none_or(|name| located.applications.contains(name));
        let (expected, unexpected): (Vec<_>, Vec<_>) =
            self.found.iter().filter(is_in_application).partition(|located| located.expected_because.is_some());
        let warnings = unexpected.iter().filter(|located| located.problem.is_warning).count();
        let gaps = self.gaps.iter().filter(|gap| application.is_none_or(|name| gap.application == *name));
        let counts = [
            (unexpected.len() - warnings, "error", ""),
            (warnings, "warning", ""),
            (expected.len(), "finding", " expected"),
            (self.unchecked.iter().filter(is_in_application).count(), "item", " not checked"),
            (gaps.filter(|gap| matches!(gap.kind, GapKind::Setting { .. })).count(), "setting", " not understood"),
        ];
        counts.into_iter().filter(|(n, ..)| *n > 0).map(|(n, noun, state)| plural(n, noun) + state).collect()
    }
}
