//! The result of `lint` as SARIF 2.1.0.

use super::{Gap, Located, Report};
use gauntlet_core::expectation::{ALL, COMPLETE, Expectation};
use serde_json::{Value, json};

impl Report {
    /// Gaps are results too, so that a pull request shows them. `version` is that of Gauntlet.
    pub fn sarif(&self, version: &str) -> Value {
        let gaps = self.gaps.iter().map(|gap| result(COMPLETE, "warning", &gap.file, gap.line, &gap.to_string()));
        let results: Vec<Value> = self.found.iter().map(|mistake| self.finding(mistake)).chain(gaps).collect();
        let note = |open| json!({"level": "note", "message": {"text": format!("not checked: {}", self.line(open))}});
        let invocation = json!({
            "executionSuccessful": !self.gaps.iter().any(Gap::is_inconclusive),
            "toolExecutionNotifications": self.unchecked.iter().map(note).collect::<Vec<Value>>(),
        });
        let driver = json!({"name": "gauntlet", "version": version, "rules": Vec::from(ALL.map(rule))});
        json!({"$schema": "https://json.schemastore.org/sarif-2.1.0.json", "version": "2.1.0",
            "runs": [{"tool": {"driver": driver}, "invocations": [invocation], "results": results}]})
    }

    fn finding(&self, mistake: &Located) -> Value {
        let level = if mistake.problem.is_warning { "warning" } else { "error" };
        let mut result = result(mistake.breaks, level, &mistake.file, mistake.line, &self.message(mistake));
        result["properties"] = json!({"ids": mistake.ids, "applications": mistake.applications});
        if let Some(reason) = &mistake.accepted {
            result["suppressions"] = json!([{"kind": "external", "status": "accepted", "justification": reason}]);
        }
        result
    }
}

fn rule(rule: Expectation) -> Value {
    json!({
        "id": rule.id,
        "shortDescription": {"text": rule.says},
        "help": {"text": rule.reference},
        "helpUri": rule.url(),
    })
}

fn result(rule: Expectation, level: &str, file: &str, line: usize, text: &str) -> Value {
    let place = json!({"artifactLocation": {"uri": file}, "region": {"startLine": line}});
    json!({"ruleId": rule.id, "level": level, "locations": [{"physicalLocation": place}], "message": {"text": text}})
}
