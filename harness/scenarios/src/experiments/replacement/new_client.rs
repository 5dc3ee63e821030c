//! Tests stores with a client that starts after a release, and therefore reads the current credentials, as a new pod
//! would. Clients that were already running keep the old credentials, which may still work when the new ones do not.

use crate::clients::{Fleet, SERVED_WITHIN};
use gauntlet_checks::experiment::releases::DATA_KEPT;
use gauntlet_checks::input::Model;
use gauntlet_cluster::poll::NotYet;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::words::list;
use gauntlet_findings::{Error, built_in_check, findings};
use gauntlet_model::Situation;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::Subject;
use gauntlet_stores::dataset::TestDataset;
use gauntlet_stores::driver;
use std::time::Duration;

findings! {
    pub OldClientsRefused { changed: Vec<String> } = "old-clients-refused"
        => format!("{} changed and only new clients are served, so earlier writes cannot be read back", list(changed));
}

/// How long a store whose pods are ready may take to serve a client.
const SERVES_WITHIN: Duration = Duration::from_secs(60);

const RECONNECTS_WITHIN: Duration = Duration::from_secs(10);

/// Whether test data can be written to the store separately from the application's data. That is not so for a message
/// broker, where test messages would go into the application's own streams.
pub fn has_own_dataset(store: &Store) -> bool {
    !matches!(driver::for_store(store).model(), Model::Messages | Model::Deliveries)
}

/// Starts a client, and waits until the store serves it. The inner error is the client's last message.
pub async fn connect<'a>(ctx: &'a ScenarioContext, store: &'a Store) -> Result<Result<TestDataset<'a>, NotYet>, Error> {
    let client = TestDataset::open(ctx, store).await?;
    let look =
        async || if has_own_dataset(store) { Ok(client.dump().await.map(drop)?) } else { client.takes_data().await };
    let served = ctx.poll_until(&format!("{} to serve a new client", store.name.value), SERVES_WITHIN, look).await;
    Ok(served.map(|()| client).map_err(|late| NotYet(late.last_seen.to_string())))
}

/// Removes each running client that its store no longer serves, provided that the store serves a new client. Running
/// clients keep their old credentials, which a store may rightly refuse once Secrets have `changed`. After an
/// upgrade, the store's data then counts as not tested.
pub async fn dismiss_refused(
    ctx: &ScenarioContext,
    fleet: &Fleet<'_>,
    situation: Situation,
    changed: &[String],
    is_upgrade: bool,
) -> Result<(), Error> {
    let stores: Vec<&Store> = ctx.overlay_contract().stores().filter(|_| !changed.is_empty()).collect();
    for store in stores {
        let name = store.name.as_str();
        if fleet.progress_of(|client| client == name, 1, SERVED_WITHIN).await? || connect(ctx, store).await?.is_err() {
            continue;
        }
        // If the store was merely starting, it serves the old client too by now.
        if !fleet.progress_of(|client| client == name, 1, RECONNECTS_WITHIN).await? {
            let check = ctx.check(DATA_KEPT, built_in_check::KEEPS_DATA.id).when(situation.clone());
            let why = check.about(Subject::store(name)).skipped(OldClientsRefused { changed: changed.to_vec() });
            let finding = why.finding.clone();
            fleet.dismiss(name, why).await?;
            if is_upgrade {
                ctx.cannot_test(Subject::store(name), finding);
            }
        }
    }
    Ok(())
}
