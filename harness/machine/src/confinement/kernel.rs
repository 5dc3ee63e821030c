//! Handles kernels that cannot confine programs. Gauntlet prints one warning, or fails if the user requires
//! confinement.

pub use embedded_sandbox::Network;

use crate::programs::notice::notice;
use embedded_sandbox::{connections, lacking};
use gauntlet_findings::Error;
use std::sync::Once;

/// The network access of a program that may reach only an API server. It is used only to ask whether the kernel can
/// enforce such a rule, so the port number does not matter.
pub const ONE_PORT: Network = Network::Port(0);

const NO_SUPERVISION: &str = "does not let Gauntlet supervise connections (seccomp, Linux 5.7), \
                              so it cannot keep programs from private addresses";

/// What the kernel lacks to confine a program whose connections are supervised.
fn lacking_for_connections() -> Option<&'static str> {
    if connections::can_supervise() { lacking(Network::None) } else { lacking(Network::None).or(Some(NO_SUPERVISION)) }
}

/// Checks that the kernel can confine every program that Gauntlet runs on the user's input, such as Helm.
///
/// # Errors
/// The kernel cannot confine them. This is reported as invalid input.
pub fn require() -> Result<(), Error> {
    let Some(missing_feature) = lacking(ONE_PORT).or_else(lacking_for_connections) else { return Ok(()) };
    Err(Error::input(format!("--require-confinement: this kernel {missing_feature}"))
        .hint("use Linux 6.7 or later with Landlock enabled, or leave the option out for input that you trust"))
}

/// Prints a warning if the kernel cannot confine a program with this network access. The warning is printed only once.
pub fn warn_if_unconfined(network: Network) {
    warn(lacking(network));
}

/// As [`warn_if_unconfined`], for a program whose connections are supervised.
pub(crate) fn warn_if_unsupervised() {
    warn(lacking_for_connections());
}

fn warn(missing_feature: Option<&str>) {
    static WARNED: Once = Once::new();
    if let Some(missing_feature) = missing_feature {
        WARNED.call_once(|| {
            notice(format!("warning: this kernel {missing_feature}; --require-confinement makes that an error"))
        });
    }
}
