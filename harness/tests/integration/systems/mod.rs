//! The bundled systems: their runs, their mutants, their rendered copies, and Cordum's scripts and stubs.

mod cordum_stubs;
mod manifests;
mod redis_init;
mod redis_spread;
mod rendered;
mod runs;

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([
        manifests::tests(),
        runs::tests(),
        redis_init::tests(),
        cordum_stubs::tests(),
        rendered::tests(),
        redis_spread::tests(),
    ])
}
