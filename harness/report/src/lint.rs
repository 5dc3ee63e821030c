//! Mistakes in manifests as text, JUnit and SARIF.

use gauntlet_core::expectation::{ALL, Expectation};
use gauntlet_lint::Problem;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fmt;

/// A mistake and where it is.
#[derive(Debug, Clone)]
pub struct Located {
    /// The expectation that the mistake breaks.
    pub breaks: Expectation,
    pub file: String,
    /// Counted from 1.
    pub line: usize,
    /// `Kind namespace/name`
    pub object: String,
    pub problem: Problem,
}

impl Located {
    /// Whether it fails the command: a warning does only with `--strict`.
    pub fn fails(&self, is_strict: bool) -> bool {
        is_strict || !self.problem.is_warning
    }
}

/// Uses the `file:line:` format of compilers, which editors recognize.
impl fmt::Display for Located {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let file = &self.file;
        let line = self.line;
        let object = &self.object;
        let breaks = self.breaks.id;
        let level = if self.problem.is_warning { "warning: " } else { "" };
        let text = format!("{file}:{line}: {level}{object}: {} [{breaks}]", self.problem.kind);
        // A name with a line break must not pass for a line of its own.
        f.write_str(&text.replace('\n', "\\n"))
    }
}

/// One test case per object with mistakes, or one passing test case if there are none. An object with warnings alone
/// passes, with them as its output, unless `is_strict`.
///
/// # Errors
/// XML serialization failed.
pub fn junit(found: &[Located], is_strict: bool) -> Result<String, String> {
    let mut suite = TestSuite::new("gauntlet.lint");
    let mut objects: BTreeMap<(&str, &str), Vec<&Located>> = BTreeMap::new();
    for located in found {
        objects.entry((&located.file, &located.object)).or_default().push(located);
    }
    for ((file, object), mistakes) in objects {
        let describe = |located: &&Located| format!("{located}\n  {}", located.breaks.url());
        let description = mistakes.iter().map(describe).collect::<Vec<String>>().join("\n");
        let mut case = TestCase::new(object, TestCaseStatus::success());
        if let Some(first) = mistakes.iter().find(|mistake| mistake.fails(is_strict)) {
            case.status = TestCaseStatus::non_success(NonSuccessKind::Failure);
            case.status
                .set_message(first.problem.kind.to_string())
                .set_type(first.breaks.id)
                .set_description(description);
        } else {
            case.set_system_out(description);
        }
        case.set_classname(file);
        suite.add_test_case(case);
    }
    if found.is_empty() {
        suite.add_test_case(TestCase::new("manifests", TestCaseStatus::success()));
    }
    let mut report = Report::new("gauntlet");
    report.add_test_suite(suite);
    report.to_string().map_err(|error| format!("cannot write JUnit: {error}"))
}

/// Renders the mistakes as SARIF 2.1.0.
pub fn sarif(found: &[Located], version: &str) -> Value {
    let rule = |rule: &Expectation| {
        json!({
            "id": rule.id,
            "shortDescription": {"text": rule.says},
            "help": {"text": rule.reference},
            "helpUri": rule.url(),
        })
    };
    let result = |located: &Located| {
        let place = json!({"artifactLocation": {"uri": located.file}, "region": {"startLine": located.line}});
        let level = if located.problem.is_warning { "warning" } else { "error" };
        json!({"ruleId": located.breaks.id, "level": level, "locations": [{"physicalLocation": place}],
            "message": {"text": format!("{}: {}", located.object, located.problem.kind)}})
    };
    let driver = json!({"name": "gauntlet", "version": version, "rules": ALL.iter().map(rule).collect::<Vec<Value>>()});
    json!({"$schema": "https://json.schemastore.org/sarif-2.1.0.json", "version": "2.1.0",
        "runs": [{"tool": {"driver": driver}, "results": found.iter().map(result).collect::<Vec<Value>>()}]})
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Finding;
    use gauntlet_core::expectation::REFERS;

    fn found() -> [Located; 1] {
        let file = "deploy/web.yaml";
        let object = "Service shop/web";
        let problem = Problem::new("", Finding::quote("it selects no pods"));
        [Located { breaks: REFERS, file: file.into(), line: 7, object: object.into(), problem }]
    }

    #[test]
    fn a_mistake_is_reported_with_its_file_and_line() {
        let line = found()[0].to_string();
        assert!(line.starts_with("deploy/web.yaml:7: Service shop/web: it selects no pods ["), "{line}");
        let sarif = sarif(&found(), "1.0.0");
        let place = &sarif["runs"][0]["results"][0]["locations"][0]["physicalLocation"];
        assert_eq!(
            (&place["region"]["startLine"], &place["artifactLocation"]["uri"]),
            (&json!(7), &json!("deploy/web.yaml"))
        );
        let rules = sarif["runs"][0]["tool"]["driver"]["rules"].as_array().unwrap();
        let is_linked = |rule: &Value| rule["helpUri"].as_str().is_some_and(|uri| uri.starts_with("https://"));
        assert!(rules.iter().all(is_linked), "{rules:?}");
    }

    #[test]
    fn a_warning_is_shown_everywhere_and_fails_only_when_strict() {
        let mut found = found();
        found[0].problem.is_warning = true;
        assert!(found[0].to_string().starts_with("deploy/web.yaml:7: warning: Service"));
        assert_eq!(sarif(&found, "1.0.0")["runs"][0]["results"][0]["level"], "warning");
        for is_strict in [false, true] {
            let xml = junit(&found, is_strict).unwrap();
            assert_eq!((xml.contains("<failure"), xml.contains("selects no pods")), (is_strict, true), "{xml}");
        }
    }

    #[test]
    fn junit_has_a_failure_for_each_object_and_is_never_empty() {
        let xml = junit(&found(), false).unwrap();
        assert!(xml.contains("failures=\"1\"") && xml.contains("Service shop/web"), "{xml}");
        assert!(xml.contains("https://kubernetes.io/docs/"), "{xml}");
        assert!(junit(&[], false).unwrap().contains("tests=\"1\""));
    }
}
