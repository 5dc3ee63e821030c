//! The step that disturbs the calls of a group of dependencies.

use crate::calls::edges::Dependency;
use crate::experiment::victims::name_of;
use crate::schedule::{Calls, CallsAre, Fault, Step};
use gauntlet_engine::ScenarioContext;

pub fn disturbing(ctx: &ScenarioContext, group: &[Dependency], are: CallsAre) -> Step {
    let calls = |dependency: &Dependency| Calls {
        from: name_of(ctx, &dependency.caller),
        to: name_of(ctx, &dependency.callee),
        ports: dependency.ports.iter().copied().collect(),
        are,
    };
    Step::new(group.iter().map(calls).map(Fault::Calls))
}
