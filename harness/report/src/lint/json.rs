//! The result of `lint` as the document of `--output json`.

use super::{Gap, Located, Report, Summary};
use serde_json::{Value, json};

impl Report {
    pub fn json(&self) -> Value {
        let application = |summary: &Summary| json!({"name": summary.name, "objects": summary.objects});
        let finding = |located: &Located| {
            let mut finding = describe(located);
            finding["severity"] = json!(if located.problem.is_warning { "warning" } else { "error" });
            finding["fails"] = self.fails(located).into();
            finding["expected_because"] = json!(located.expected_because);
            finding
        };
        json!({
            "applications": Vec::from_iter(self.applications.iter().map(application)),
            "findings": Vec::from_iter(self.found.iter().map(finding)),
            "not_checked": Vec::from_iter(self.unchecked.iter().map(describe)),
            "errors": Vec::from_iter(self.gaps.iter().map(error)),
            "notes": self.remarks,
            "rules_only": self.is_rules_only,
        })
    }
}

/// Converts a finding to JSON. The finding's structured values are left out, because credentials are redacted only from
/// its message.
fn describe(located: &Located) -> Value {
    json!({
        "check": located.breaks.id,
        "file": located.file,
        "line": located.line,
        "object": located.object,
        "message": located.problem.kind.to_string(),
        "applications": located.applications,
        "ids": located.ids,
    })
}

fn error(gap: &Gap) -> Value {
    json!({"application": gap.application, "file": gap.file, "message": gap.to_string(), "hints": gap.error.hints})
}
