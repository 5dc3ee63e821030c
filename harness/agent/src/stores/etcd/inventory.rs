//! Lists the application's data in etcd by *key space*, which is a group of keys with a common prefix. Keys with a
//! lease count as expiring.

use anyhow::Result;
use gauntlet_recording::inventory::key_space::{self, KeySpaces, is_of_gauntlet};
use gauntlet_recording::inventory::{Inventory, Kind};

use super::dataset::connect;
use super::link::{EVERYTHING, EtcdLink, Name, prefix_end};
use crate::stores::credentials;

/// The maximum number of keys that are listed individually. Beyond that, the server only counts the keys in each key
/// space.
const MAX_LISTED_KEYS: usize = 20_000;

/// The maximum number of pages to request. This limit matters if the keys have no common prefixes: they cannot be
/// counted by key space then, and all of them would be listed.
const MAX_PAGES: usize = 300;

pub async fn read() -> Result<Inventory> {
    let client = connect().await?;
    let allowed_prefix = credentials::client()?.prefix;
    let end = if allowed_prefix.is_empty() { EVERYTHING.to_vec() } else { prefix_end(&allowed_prefix) };
    let mut from = if allowed_prefix.is_empty() { EVERYTHING.to_vec() } else { allowed_prefix.into_bytes() };
    let mut spaces = KeySpaces::default();
    let mut listed = 0;
    for page in 1.. {
        let (names, in_range) = client.names(&from, &end).await?;
        for name in names.iter().filter(|name| !is_of_gauntlet(&name.text())) {
            spaces.item(&name.text(), kind(name)).size += 1;
        }
        listed += names.len();
        let Some(last) = names.last().filter(|_| in_range > names.len() as u64) else { break };
        if page == MAX_PAGES {
            let rest = spaces.item("", Kind::Keys);
            rest.size += in_range - names.len() as u64;
            rest.is_estimate = true;
            break;
        }
        from = [&last.key[..], &[0]].concat();
        if listed >= MAX_LISTED_KEYS {
            from = count_rest_of_space(&client, &names, from, &mut spaces).await?;
        }
    }
    let mut inventory = Inventory::default();
    spaces.add_to(&mut inventory, "");
    Ok(inventory)
}

fn kind(name: &Name) -> Kind {
    if name.has_lease { Kind::ExpiringKeys } else { Kind::Keys }
}

/// Skips the rest of the key space in which `page` ends, and has the server count the skipped keys. The share of them
/// that has a lease is estimated from `page`. Returns the key at which the next page begins.
async fn count_rest_of_space(
    client: &EtcdLink,
    page: &[Name],
    from: Vec<u8>,
    spaces: &mut KeySpaces,
) -> Result<Vec<u8>> {
    let last = page.last().map(Name::text).unwrap_or_default();
    let Some(prefix) = key_space::prefix(&last).filter(|prefix| *prefix != last) else { return Ok(from) };
    let end = prefix_end(prefix);
    if is_of_gauntlet(prefix) {
        return Ok(end);
    }
    let (_, rest) = client.names(&from, &end).await?;
    let sample: Vec<&Name> = page.iter().filter(|name| name.key.starts_with(prefix.as_bytes())).collect();
    for wanted in [Kind::Keys, Kind::ExpiringKeys] {
        let share = sample.iter().filter(|name| kind(name) == wanted).count();
        if share > 0 {
            let item = spaces.item(&last, wanted);
            item.size += rest * share as u64 / sample.len() as u64;
            item.is_estimate |= share < sample.len();
        }
    }
    Ok(end)
}
