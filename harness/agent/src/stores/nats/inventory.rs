//! The inventory of a JetStream account: its streams, buckets and durable consumers.

use anyhow::{Context, Result};
use async_nats::jetstream;
use async_nats::jetstream::stream::{Info, RetentionPolicy};
use futures::TryStreamExt;
use futures::future::join_all;
use gauntlet_recording::inventory::{Inventory, Item, Kind, Retention};

use super::dataset::{CONSUMER, connect};

/// A bucket is a stream whose name has one of these prefixes.
const BUCKETS: [&str; 2] = ["KV_", "OBJ_"];

pub async fn read() -> Result<Inventory> {
    let (_, js) = connect().await?;
    let mut names: Vec<String> = js.stream_names().try_collect().await.context("the streams cannot be listed")?;
    names.retain(|name| !name.starts_with("GAUNTLET_"));
    let answers = join_all(names.iter().map(|name| items(&js, name))).await;
    let mut inventory = Inventory::default();
    for (name, answer) in names.into_iter().zip(answers) {
        match answer {
            Ok(items) => inventory.items.extend(items),
            // Only a stream's leader can describe it, and the stream may have no leader right now.
            Err(_) => drop(inventory.unlisted.insert(name)),
        }
    }
    Ok(inventory)
}

/// The inventory items of a stream and of its durable consumers.
async fn items(js: &jetstream::Context, name: &str) -> Result<Vec<Item>> {
    let stream = js.get_stream(name).await?;
    let item_of_stream = stream_item(stream.cached_info());
    let mut items = vec![item_of_stream.clone()];
    let consumers: Vec<String> = stream.consumer_names().try_collect().await?;
    for consumer in consumers.iter().filter(|consumer| !consumer.starts_with(CONSUMER)) {
        // An ephemeral consumer may have ended since it was listed.
        let Some(info) = stream.consumer_info(consumer).await.map(Some).or_else(unless_missing)? else { continue };
        if info.config.durable_name.is_some() && info.config.inactive_threshold.is_zero() {
            let replicas = Some(info.config.num_replicas as u64).filter(|replicas| *replicas > 0);
            items.push(Item {
                copies: replicas.or(item_of_stream.copies),
                retention: item_of_stream.retention.max(Retention::Consumed),
                ..Item::new(Kind::Consumer, name, consumer, info.ack_floor.stream_sequence)
            });
        }
    }
    Ok(items)
}

fn unless_missing<T>(error: jetstream::context::ConsumerInfoError) -> Result<Option<T>> {
    if error.kind() == jetstream::context::ConsumerInfoErrorKind::NotFound { Ok(None) } else { Err(error.into()) }
}

fn stream_item(Info { config, state, .. }: &Info) -> Item {
    let is_bucket = BUCKETS.iter().any(|prefix| config.name.starts_with(prefix));
    let expires = !config.max_age.is_zero();
    let retention = if is_bucket && expires {
        Retention::Cache
    } else if expires || config.max_bytes > 0 || config.retention != RetentionPolicy::Limits {
        Retention::Consumed
    } else {
        Retention::Permanent
    };
    Item {
        copies: Some(config.num_replicas as u64),
        retention,
        position: Some(state.last_sequence),
        deleted: state.last_sequence.saturating_sub(state.messages),
        ..Item::new(if is_bucket { Kind::Bucket } else { Kind::Stream }, "", &config.name, state.messages)
    }
}
