//! What a check answers when it is asked: its judgements, or what it still waits for.

use crate::{AnyInput, CheckInput, HistoryOf};
use gauntlet_findings::Finding;
use gauntlet_recording::CheckResult;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Why a check cannot answer yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Undecided {
    /// The recording lacks this, and will have it or show that it is late.
    Lacks(String),
    /// The wait for the recovery has not ended.
    Recovery,
    /// The clients have not ended.
    Histories,
    /// Another attempt of the step may decide the check.
    Attempt,
}

#[derive(Clone, Default)]
pub struct Answer {
    pub judgements: Vec<Judgement>,
    /// Whether the system is unfit for a further fault.
    pub ends_experiment: bool,
}

#[derive(Clone)]
pub enum Judgement {
    /// An input, which the run saves and judges.
    Input(Arc<dyn AnyInput>, Excuse),
    /// A result for which there was nothing to compute, such as a skip.
    Result(Box<CheckResult>),
    Remark(Finding),
    /// A check that has a result only if it objects has looked, and has no objection.
    NothingFound,
    /// The experiment has nothing to test in this deployment.
    Inapplicable(Finding),
}

/// How an overloaded machine could explain a failure. Only the runner knows whether the machine was overloaded.
#[derive(Clone, PartialEq, Eq)]
pub enum Excuse {
    None,
    /// The pods got too little CPU time.
    Starved,
    /// The probes of these pods timed out.
    SlowProbes {
        namespace: String,
        pods: BTreeSet<String>,
    },
}

impl Answer {
    pub fn input(&mut self, input: impl CheckInput + 'static) {
        self.excusable(input, Excuse::None);
    }

    pub fn excusable(&mut self, input: impl CheckInput + 'static, excuse: Excuse) {
        self.judgements.push(Judgement::Input(Arc::new(input), excuse));
    }

    pub fn result(&mut self, result: CheckResult) {
        self.judgements.push(Judgement::Result(Box::new(result)));
    }

    pub fn nothing_found(&mut self) {
        self.judgements.push(Judgement::NothingFound);
    }

    pub fn remark(&mut self, remark: impl Into<Finding>) {
        self.judgements.push(Judgement::Remark(remark.into()));
    }

    pub fn inapplicable(&mut self, why: impl Into<Finding>) {
        self.judgements.push(Judgement::Inapplicable(why.into()));
        self.ends_experiment = true;
    }

    /// Whether the answer says anything about the deployment. An input without a result does not.
    pub fn has_judged(&self, histories: HistoryOf<'_, '_>) -> bool {
        self.judgements.iter().any(|judgement| match judgement {
            Judgement::Input(input, _) => !input.checked(histories).results.is_empty(),
            _ => true,
        })
    }

    /// Ends the experiment unless the condition holds.
    pub fn require(&mut self, holds: bool) {
        self.ends_experiment |= !holds;
    }
}
