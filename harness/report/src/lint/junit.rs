//! The result of `lint` as JUnit XML.

use super::{Gap, Located, Report};
use crate::junit::{serialize, without_attachments};
use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus, TestSuite};
use std::collections::BTreeMap;

const SUITE: &str = "gauntlet.lint";

impl Report {
    /// A test case for each object with findings, for each thing that was not checked, and for each application that
    /// has neither findings nor gaps.
    pub fn junit(&self) -> Result<String, String> {
        let mut suite = TestSuite::new(SUITE);
        let mut objects: BTreeMap<[&str; 2], Vec<&Located>> = BTreeMap::new();
        for located in &self.found {
            objects.entry([&located.file, &located.object]).or_default().push(located);
        }
        suite.add_test_cases(objects.into_iter().map(|(object, findings)| self.object_case(object, &findings)));
        suite.add_test_cases(self.gaps.iter().map(gap_case));
        let unchecked = self.unchecked.iter().map(|finding| format!("not checked: {}", self.message(finding)));
        suite.add_test_cases(unchecked.map(|name| case_without_file(&name, TestCaseStatus::skipped())));
        let has_no_findings_or_gaps = |name: &&String| {
            self.found.iter().all(|located| !located.applications.contains(name))
                && self.gaps.iter().all(|gap| gap.application != **name)
        };
        let clean = self.applications.iter().map(|application| &application.name).filter(has_no_findings_or_gaps);
        suite.add_test_cases(clean.map(|name| case_without_file(name, TestCaseStatus::success())));
        serialize([suite])
    }

    /// The test case for one object. If none of the object's findings fails the command, the test case passes and has
    /// the findings as its output.
    fn object_case(&self, [file, object]: [&str; 2], findings: &[&Located]) -> TestCase {
        let describe = |located: &&Located| format!("{}\n  {}", self.line(located), located.breaks.url());
        let description = findings.iter().map(describe).collect::<Vec<String>>().join("\n");
        let mut case = TestCase::new(object, TestCaseStatus::success());
        if let Some(first) = findings.iter().find(|finding| self.fails(finding)) {
            case.status = TestCaseStatus::non_success(NonSuccessKind::Failure);
            case.status
                .set_message(first.problem.kind.to_string())
                .set_type(first.breaks.id)
                .set_description(description);
        } else {
            case.set_system_out(without_attachments(&description));
        }
        case.set_classname(file);
        case
    }
}

/// A test case that belongs to no file. CI systems group test cases by class name, which is normally the file, so this
/// one uses the suite's name.
fn case_without_file(name: &str, status: TestCaseStatus) -> TestCase {
    let mut case = TestCase::new(name, status);
    case.set_classname(SUITE);
    case
}

fn gap_case(gap: &Gap) -> TestCase {
    let mut case = TestCase::new(gap.application.as_str(), TestCaseStatus::skipped());
    if gap.is_inconclusive() {
        case.status = TestCaseStatus::non_success(NonSuccessKind::Error);
    }
    case.status.set_message(gap.to_string()).set_description(gap.error.hints.join("\n"));
    case.set_classname(gap.file.as_str());
    case
}
