//! How much the steps without faults, such as `scale` or `patch`, may disrupt the deployment and its clients.

use serde::{Deserialize, Serialize};

/// The worst impact that steps without faults may have. Faults always have their own limits.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "ExperimentImpact")]
pub enum Impact {
    /// The steps change nothing. No clients run, and the next scenario keeps the deployment.
    ReadOnly,
    /// All clients have the limits of a rolling restart.
    ZeroDowntime,
    /// Requests may fail, unless `services` has limits for them. No data may be lost, and clients must recover.
    #[default]
    Downtime,
    /// The steps may delete or restore data, so no clients run. The steps and the recovery of pods are judged.
    DataLoss,
}

impl Impact {
    pub fn has_clients(self) -> bool {
        matches!(self, Self::ZeroDowntime | Self::Downtime)
    }
}
