//! Judges the results of the probes twice: against what the deployment's own policies and calls predict, and against
//! the rows of the contract's network table. Both always apply, so adding a row never hides a failure.

use super::plan::Planned;
use super::predictions::Prediction;
use super::probes::{MatrixProbePlan, must_listen};
use super::sweeps::Sweep;
use gauntlet_checks::suspect_connections::{Concern, Suspects};
use gauntlet_cluster::probe::Target;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Outcome;
use gauntlet_findings::built_in_check::ADMITS;
use gauntlet_model::connections::policies::Policies;
use gauntlet_model::contract::network::Expected;
use gauntlet_recording::matrix::judge::{self, ControlProbes, Enforcement, Probed};
use gauntlet_recording::matrix::probes::{MatrixProbes, ProbedCell};
use gauntlet_recording::matrix::{Cell, Matrix};
use gauntlet_recording::{Check, check_kinds};
use std::collections::BTreeMap;

check_kinds! {
    AS_DECLARED = "as-declared", "{subject} reaches what it needs, and nothing that policies deny";
    REACHABILITY = "reachability", "{subject} reaches its allowed destinations and no others";
}

pub struct Judgement<'a> {
    pub ctx: &'a ScenarioContext,
    pub probe_plan: &'a MatrixProbePlan<'a>,
    pub policies: &'a Policies,
    /// One for each cell of the plan.
    pub predictions: &'a [Prediction],
    pub sweep: Sweep,
    pub controls: BTreeMap<Target, ControlProbes>,
    pub enforcement: Enforcement,
}

impl Judgement<'_> {
    /// Records the results, and one matrix that shows them all.
    pub fn record(&self) {
        let by_contract = self.by_contract();
        let is_confirmed = !self.ctx.is_unconfirmed(self.probe_plan.network.promise.as_str());
        let mut shown = self.by_predictions();
        let mut cells_by_concern: BTreeMap<Concern, Vec<Cell>> = BTreeMap::new();
        let cells = self.probe_plan.plan.cells.iter().zip(self.predictions);
        for (((cell, prediction), by_contract), shown) in cells.zip(by_contract.cells).zip(&mut shown.cells) {
            // A warning only guesses what the policy's author intended. Drop the warning if a confirmed row of the
            // contract's network table says what is expected of this connection.
            let has_confirmed_row = is_confirmed && by_contract.outcome.is_some();
            if by_contract.outcome.is_some() {
                keep_worse(shown, by_contract);
            }
            for (concern, meant) in &prediction.meant {
                let mut judged = self.probed(cell, meant, |_| true).judged(self.enforcement);
                if judged.outcome == Some(Outcome::Failed) && !has_confirmed_row {
                    judged.outcome = Some(Outcome::Warning);
                    keep_worse(shown, judged.clone());
                }
                cells_by_concern.entry(concern.clone()).or_default().push(judged);
            }
        }
        for (concern, cells) in cells_by_concern {
            self.ctx.check_input(Suspects::new(&concern, cells, |kind, promise| self.ctx.check(kind, promise)));
        }
        self.ctx.network_matrix(shown);
    }

    /// Checks the probes against the rows of the contract's network table.
    fn by_contract(&self) -> Matrix {
        let ctx = self.ctx;
        let plan = self.probe_plan.plan;
        let cells = plan.cells.iter().map(|cell| {
            let what = &plan.destinations[cell.destination].what;
            let must_listen = must_listen(ctx.overlay_contract(), ctx.deployed_objects(), what, cell.port);
            ProbedCell { must_listen, ..self.probed(cell, &cell.expected, |_| true) }
        });
        self.check(ctx.check(REACHABILITY, self.probe_plan.network.promise.as_str()), cells.collect())
    }

    /// Checks the probes against what the deployment's policies and calls predict.
    fn by_predictions(&self) -> Matrix {
        let cells = self.probe_plan.plan.cells.iter().zip(self.predictions).map(|(cell, prediction)| {
            let is_denial = matches!(prediction.expected, Expected::Denied(_));
            self.probed(cell, &prediction.expected, |probe| !is_denial || prediction.rulings[probe].denial().is_some())
        });
        self.check(self.ctx.check(AS_DECLARED, ADMITS.id), cells.collect())
    }

    fn check(&self, check: Check, cells: Vec<ProbedCell>) -> Matrix {
        let is_unconfirmed = self.ctx.is_unconfirmed(&check.promise);
        let probes = MatrixProbes { check, enforcement: self.enforcement, cells };
        let matrix = probes.matrix();
        if matrix.cells.iter().any(|cell| cell.outcome.is_some()) {
            self.ctx.check_input(probes);
        }
        if is_unconfirmed { matrix.unconfirmed() } else { matrix }
    }

    /// The cell with the results of its probes, limited to the indexes that `includes_probe` accepts.
    fn probed(&self, cell: &Planned, expected: &Expected, includes_probe: impl Fn(usize) -> bool) -> ProbedCell {
        let no_controls = ControlProbes { before: None, after: None };
        let probes = self.probe_plan.probes(cell).into_iter().enumerate();
        let probes: Vec<_> = probes.filter(|(index, _)| includes_probe(*index)).map(|(_, probe)| probe).collect();
        let results = probes.iter().map(|(prober, member, target, _)| Probed {
            way: format!("{} → {target}", member.source.pod),
            seen: self.sweep.result(*prober, target),
            control: self.controls.get(target).copied().unwrap_or(no_controls),
        });
        let mut probed = ProbedCell {
            from: self.probe_plan.plan.sources[cell.source].name.clone(),
            to: self.probe_plan.plan.destinations[cell.destination].name.clone(),
            port: cell.port,
            protocol: cell.protocol,
            expected: expected.clone(),
            not_probed: self.probe_plan.not_probed(cell),
            must_listen: false,
            probes: results.collect(),
            policies: vec![],
        };
        if probed.judged(self.enforcement).differs()
            && let Some(place) = judge::probe_to_explain(expected, &probed.probes)
        {
            let (_, member, _, reached) = &probes[place];
            let to = self.probe_plan.end(cell, *reached);
            probed.policies = self.policies.explain(&member.end(), &to, cell.port, cell.protocol);
        }
        probed
    }
}

/// Replaces `shown` with `other` if the outcome of `other` is at least as bad.
fn keep_worse(shown: &mut Cell, other: Cell) {
    let order = [Outcome::Passed, Outcome::Warning, Outcome::Inconclusive, Outcome::Failed];
    let severity = |cell: &Cell| order.iter().position(|outcome| Some(*outcome) == cell.outcome);
    if severity(&other) >= severity(shown) {
        *shown = other;
    }
}
