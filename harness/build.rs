//! Links unoptimised builds as non-PIE. Pods start this program for every request to a client, and a
//! position-independent executable first applies half a million relocations. Optimised builds have few, and stay
//! position-independent.

fn main() {
    println!("cargo::rerun-if-changed=Cargo.toml");
    let is = |name: &str, value: &str| std::env::var(name).is_ok_and(|found| found == value);
    if is("OPT_LEVEL", "0") && is("CARGO_CFG_TARGET_OS", "linux") && is("CARGO_CFG_TARGET_ENV", "gnu") {
        println!("cargo::rustc-link-arg=-no-pie");
    }
}
