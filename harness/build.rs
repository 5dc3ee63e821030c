//! Links unoptimised programs to a fixed address. Pods start this program for every question to a client, and as a position-independent
//! executable it first writes half a million addresses into its own memory. Optimised programs have few, and stay position-independent.

fn main() {
    println!("cargo::rerun-if-changed=Cargo.toml");
    let is = |name: &str, value: &str| std::env::var(name).is_ok_and(|found| found == value);
    if is("OPT_LEVEL", "0") && is("CARGO_CFG_TARGET_OS", "linux") && is("CARGO_CFG_TARGET_ENV", "gnu") {
        println!("cargo::rustc-link-arg=-no-pie");
    }
}
