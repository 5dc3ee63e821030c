//! The steps in which Helm tests and uninstalls the installed charts.

use gauntlet_cluster::chart::command::Step;
use gauntlet_cluster::chart::{Package, hooks};
use gauntlet_cluster::images;
use gauntlet_engine::ScenarioContext;
use gauntlet_engine::startup::HELM_SUCCEEDS;
use gauntlet_findings::{Error, built_in_check, findings};
use gauntlet_recording::{CheckResult, Subject};

findings! {
    pub NoChart = "no-chart" => "it is not installed by Helm";
    TestsNeedProgram { image: String } = "tests-need-program"
        => format!("the chart's tests need the real programs, and a stub runs for {image}");
}

/// Runs `helm test` for the installed charts. Returns `false` if Helm has installed nothing.
pub async fn tests_pass(ctx: &ScenarioContext) -> Result<bool, Error> {
    let charts = ctx.deployed_release().charts();
    if charts.is_empty() {
        ctx.inapplicable(NoChart);
    }
    for chart in &charts {
        test(ctx, chart).await?;
    }
    Ok(!charts.is_empty())
}

/// Uninstalls the charts, in the reverse order of their installation. If any check has failed, the charts stay
/// installed, so that the failure can be diagnosed.
pub async fn uninstalls(ctx: &ScenarioContext) -> Result<(), Error> {
    if ctx.results().iter().any(CheckResult::is_failed) {
        return Ok(());
    }
    for chart in ctx.deployed_release().charts().iter().rev() {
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
    let replaced =
        all().flat_map(images::names).find(|image| images::has_stub(image, &ctx.overlay_contract().contract.images));
    let Some(image) = replaced else { return ctx.check_helm(Step::Test, chart).await };
    let check =
        ctx.check(HELM_SUCCEEDS, built_in_check::HELM.id).about(Subject::object(format!("helm test {}", chart.name)));
    ctx.record(check.skipped(TestsNeedProgram { image: image.to_owned() }));
    Ok(())
}
