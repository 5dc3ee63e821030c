//! Whether servers present a certificate that was renewed.

use gauntlet_findings::duration::micros;
use gauntlet_findings::words::{list, seconds};
use gauntlet_findings::{Finding, findings};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};
use std::time::Duration;

check_kinds! {
    pub NEW_CERTIFICATE_SERVED = "new-certificate-served", "{subject} presents the renewed certificate";
}

findings! {
    OldCertificate { secret: String, port: u16, pods: Vec<String>, after_us: u64 } = "old-certificate"
        => format!(
            "{} after the Secret {secret} was changed, port {port} of {} does not present the new certificate\n\
             hint: reload the files when they change, or restart the pods; a `subPath` mount never changes",
            seconds(*after_us),
            list(pods)
        )
        => format!("{{subject}} does not present the renewed certificate of the Secret {secret}");
}

/// What the pods of a server present, some time after its Secret has changed.
#[derive(Serialize, Deserialize)]
pub struct Presented {
    pub check: Check,
    pub secret: String,
    pub port: u16,
    /// Whether the server's own certificate is new, and not only the rest of its chain.
    pub is_reissued: bool,
    /// The pods that do not present the new chain.
    pub behind: Vec<String>,
    pub after: Duration,
}

impl Presented {
    pub fn check(&self) -> CheckResult {
        if self.behind.is_empty() {
            return self.check.passed(Finding::took(self.after, None));
        }
        let secret = self.secret.clone();
        let finding =
            OldCertificate { secret, port: self.port, pods: self.behind.clone(), after_us: micros(self.after) };
        // If only the rest of the chain has changed, just warn: some servers reload only when their own certificate
        // changes.
        if self.is_reissued { self.check.failed(finding) } else { self.check.warning(finding) }
    }
}
