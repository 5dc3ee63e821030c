//! `release.helm`: Helm tests the installed charts, upgrades them to themselves, rolls them back and uninstalls them.

use gauntlet_cluster::chart::command::Step;
use gauntlet_cluster::chart::{Package, hooks};
use gauntlet_cluster::images;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Error, Finding, Info, Proof, Situation, Subject, expectation, findings};
use gauntlet_engine::startup::HELM_SUCCEEDS;
use gauntlet_engine::{Plan, Scenario, ScenarioContext};

findings! {
    NoChart = "no-chart" => "it is not installed by Helm";
    TestsNeedProgram { image: String } = "tests-need-program"
        => format!("the chart's tests need the real programs, and a stand-in runs for {image}");
}

const ROLLED_BACK: Situation = Situation::planned("rolled-back", "during `helm rollback`", "after `helm rollback`");

pub struct ReleaseHelm;

impl Scenario for ReleaseHelm {
    fn info(&self) -> Info {
        Info {
            name: "release.helm",
            summary: "Helm tests, upgrades, rolls back and uninstalls the chart: each command and its hooks succeed",
            deadline: HumanDuration::from_secs(1800),
            needs_contract: false,
            uninstalls: true,
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        if deployment.overlay.has_chart { Ok(vec![Plan::new(run)]) } else { Err(NoChart.into()) }
    }
}

async fn run(ctx: &ScenarioContext) -> Result<(), Error> {
    let release = ctx.deployed_release();
    let charts = release.charts();
    if charts.is_empty() {
        ctx.inapplicable(NoChart);
        return Ok(());
    }
    ctx.without_fault();
    for chart in &charts {
        test(ctx, chart).await?;
    }
    for (rollout, promise, situation) in [
        (ctx.upgrade_to(release, vec![]), expectation::UPGRADES.id, Situation::Upgraded),
        (ctx.helm_rollback(), expectation::ROLLS_BACK.id, ROLLED_BACK),
    ] {
        let check = ctx.check(STEADY_STATE, promise).when(situation);
        let mut is_up = false;
        let observe = async { ctx.check_release(release, &check).await.map(|seen| is_up = seen) };
        if let Proof::Missing(why) = ctx.with_preparation(rollout.even_if_unchanged(), observe).await? {
            ctx.record(check.unknown(why));
        }
        if !is_up {
            return Ok(());
        }
    }
    for chart in charts.iter().rev() {
        ctx.check_helm(Step::Uninstall, chart).await?;
    }
    Ok(())
}

async fn test(ctx: &ScenarioContext, chart: &Package) -> Result<(), Error> {
    let all = || chart.objects.iter().chain(&chart.later_hooks);
    if !all().any(hooks::is_test) {
        ctx.note(format!("the chart {} has no tests", chart.name));
        return Ok(());
    }
    let replaced = all().flat_map(images::names).find(|it| images::has_stand_in(it, &ctx.deployment().contract.images));
    let Some(image) = replaced else { return ctx.check_helm(Step::Test, chart).await };
    let check =
        ctx.check(HELM_SUCCEEDS, expectation::HELM.id).about(Subject::object(format!("helm test {}", chart.name)));
    ctx.record(check.not_judged(TestsNeedProgram { image: image.to_owned() }));
    Ok(())
}
