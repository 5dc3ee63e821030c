//! Whether a Service has had a ready pod throughout.

use crate::findings::WithoutPods;
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::findings;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_recording::{Check, CheckResult};
use serde::{Deserialize, Serialize};

findings! {
    PodsNotWatched = "pods-not-watched" => "its pods were not watched";
}

/// Checks that an endpoint always has a ready pod while its pods are replaced in a planned disruption. Even a very
/// short gap fails the check: the pods may run stubs that start quickly, and the gap would be longer with the real
/// programs.
#[derive(Serialize, Deserialize)]
pub struct AlwaysAPod {
    pub check: Check,
    /// The longest time without a serving pod. `None` if the pods were not watched.
    pub gap: Option<TimeWindow>,
}

impl AlwaysAPod {
    pub fn check(&self) -> CheckResult {
        match self.gap {
            Some(gap) if gap.to_us == gap.from_us => self.check.passed(AsExpected),
            Some(gap) => self.check.failed(WithoutPods { us: gap.to_us - gap.from_us }).at(gap.from_us / 1000),
            None => self.check.inconclusive(PodsNotWatched),
        }
    }
}
