//! Which version of Kubernetes runs when the user names none: the newest, or the packaged one where only that can be
//! had. It is decided once in a process, so that charts are rendered for the version that runs them.

use crate::programs::notice::notice;
use crate::programs::{Finder, Kubernetes, releases};
use std::sync::Once;
use tokio::sync::OnceCell;

/// Why the newest version cannot be had, if so.
static OBSTACLE: OnceCell<Option<String>> = OnceCell::const_new();

impl Kubernetes {
    /// Decides the default version, without fetching it.
    pub async fn settle_default(no_install: bool) -> Self {
        let obstacle = || async { Finder::default().obstacle(&releases::kubernetes(Self::NEWEST), no_install).await };
        OBSTACLE.get_or_init(obstacle).await;
        Self::default()
    }

    /// Whether the default is older than the newest version, which cannot be had.
    pub fn has_fallen_back() -> bool {
        matches!(OBSTACLE.get(), Some(Some(_)))
    }

    /// Tells the user, once, if the default is older than it should be.
    pub fn announce_fallback() {
        static ANNOUNCED: Once = Once::new();
        if let Some(Some(why)) = OBSTACLE.get() {
            let packaged = Self::PACKAGED;
            let newest = Self::NEWEST;
            ANNOUNCED.call_once(|| notice(format!("using Kubernetes {packaged}, since {newest} cannot be had: {why}")));
        }
    }
}

/// The newest version, until [`Kubernetes::settle_default`] has found that it cannot be had.
impl Default for Kubernetes {
    fn default() -> Self {
        if Self::has_fallen_back() { Self::PACKAGED } else { Self::NEWEST }
    }
}
