//! Tests of the `gauntlet` binary, and of the conventions of the repository. The longest come first.

mod agent_image;
mod bad_input;
mod cleanup;
mod defects;
mod diff;
mod gitops;
mod installed;
mod kind;
mod lint;
mod live;
mod manifests;
mod programs;
mod recheck;
mod renderers;
mod support;
mod tidy;
mod workflows;

fn main() -> std::process::ExitCode {
    live_test::run([
        cleanup::tests(),
        live::tests(),
        kind::tests(),
        programs::tests(),
        agent_image::tests(),
        defects::tests(),
        manifests::tests(),
        lint::tests(),
        renderers::tests(),
        gitops::tests(),
        bad_input::tests(),
        diff::tests(),
        installed::tests(),
        recheck::tests(),
        workflows::tests(),
        tidy::tests(),
    ])
}
