//! The integration tests of the harness and the scenarios, and the conventions of the repository. They are one program,
//! so that tests that compute run while others wait. The longest come first.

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
mod support;
mod systems;
mod tidy;
mod workflows;

fn main() -> std::process::ExitCode {
    // For the experiments and the faults, this program is the cluster's server, and the agent and the stubs in pods.
    gauntlet_provider_embedded::dispatch();
    if let Some(exit) = bundled_stubs::dispatch() {
        return exit;
    }
    let _ = rustls::crypto::ring::default_provider().install_default();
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
        experiment_files::tests(),
        workflows::tests(),
        contract::tests(),
        tidy::tests(),
    ])
}
