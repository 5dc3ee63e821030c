//! The configuration that the gateway caches in Redis. As Cordum's deployment guide describes, deleting the key forces
//! a reload.

use std::time::Duration;

use stub_support::redis_link::Link;
use tokio_util::sync::CancellationToken;

use crate::jobs::now_ms;

pub const KEY: &str = "cfg:system:default";

/// Loads the configuration whenever it is not cached, looking every `period` until shutdown.
/// The gateway has no settings that could change, so the cached value is only the time of the load.
pub async fn keep_loaded(mut link: Link, period: Duration, shutdown: CancellationToken) {
    loop {
        let mut load = redis::cmd("SET");
        load.arg(KEY).arg(format!("loaded at {}", now_ms())).arg("NX");
        // Redis errors are ignored here, since the health report shows them.
        if let Ok(Some(_)) = load.query_async::<Option<String>>(&mut link).await {
            tracing::info!("the configuration is loaded");
        }
        if shutdown.run_until_cancelled(tokio::time::sleep(period)).await.is_none() {
            return;
        }
    }
}
