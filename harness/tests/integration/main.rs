//! The integration tests of the harness and the scenarios, and the tests of the repository's conventions. They form one
//! program, so that CPU-bound tests can run while other tests wait. The longest tests come first.

mod agent;
mod agent_image;
mod bad_input;
mod cleanup;
mod confinement;
mod contract;
mod defects;
mod diff;
mod documented_commands;
mod experiment_files;
mod experiments;
mod faults;
mod gitops;
mod installed;
mod kind;
mod lint;
mod live;
mod manifests;
mod output;
mod programs;
mod recheck;
mod renderers;
mod report;
mod saved_runs;
mod support;
mod systems;
mod tidy;
mod withheld;
mod workflows;

fn main() -> std::process::ExitCode {
    // The tests of experiments and faults start this same program as the server of an embedded cluster, and as the
    // agent and the stubs in pods.
    gauntlet_provider_embedded::dispatch();
    if let Some(exit) = bundled_stubs::dispatch() {
        return exit;
    }
    let _ = rustls::crypto::ring::default_provider().install_default();
    // Gauntlet asks git which files of this checkout it ignores.
    live_test::programs::ensure("git").expect("git is needed");
    live_test::run([
        systems::tests(),
        experiments::tests(),
        live::tests(),
        documented_commands::tests(),
        faults::tests(),
        cleanup::tests(),
        agent::tests(),
        kind::tests(),
        bad_input::tests(),
        report::tests(),
        programs::tests(),
        agent_image::tests(),
        defects::tests(),
        manifests::tests(),
        lint::tests(),
        confinement::tests(),
        renderers::tests(),
        gitops::tests(),
        diff::tests(),
        output::tests(),
        installed::tests(),
        recheck::tests(),
        saved_runs::tests(),
        experiment_files::tests(),
        withheld::tests(),
        workflows::tests(),
        contract::tests(),
        tidy::tests(),
    ])
}
