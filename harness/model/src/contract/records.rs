//! Records: what clients write and read through the application's own HTTP API.

use super::reference::{OverlayFilter, Ref};
use super::request::Request;
use super::store::SecretKey;
use gauntlet_findings::built_in_check;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::yaml::Located;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// The allowed range of `writesPerSecond`. At a lower rate, the control (the period before the first fault) would not
/// collect enough operations in time.
pub const WRITES_PER_SECOND: RangeInclusive<u32> = 1..=200;

/// The maximum of `visibleWithin`. A client has only one minute to read its records back during the control.
pub const VISIBLE_AT_THE_LATEST: HumanDuration = HumanDuration::from_secs(30);

/// One kind of records that a client writes through an HTTP API, and reads back.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Records {
    /// The name in reports.
    pub name: Located<String>,
    /// Writes one record. It contains `{value}`, which is unique, and may contain `{id}`, a new UUID.
    pub write: Located<Request>,
    /// Reads one record by its `{id}`, or by its `{value}`.
    pub read: Located<Request>,
    /// Gives the record with this `{id}` a new `{value}`. Several workers send this request for the same record at
    /// once. The request is a conditional write if it contains `{previous}`, which is the value that was read, or a
    /// placeholder that `read` saves.
    pub update: Option<Located<Request>>,
    /// Whether `update` appends its value to the record's existing values, all of which `read` returns.
    #[serde(default)]
    pub update_appends: bool,
    /// Deletes the record with this `{id}`.
    pub delete: Option<Located<Request>>,
    /// Promises that every operation on a record takes effect at one moment between its request and its response.
    /// It needs `update` or `delete`.
    #[serde(default)]
    pub linearizable: bool,
    /// Lists records, so that duplicates are found. The request may list all records at once, the records with one
    /// `{value}`, or one `{page}` at a time, starting at page 1.
    pub list: Option<Located<Request>>,
    /// Requests that each client sends first, in order. Cookies are kept.
    /// `{client}` is a name that no other client has.
    #[serde(default)]
    pub prepare: Vec<Located<Request>>,
    /// Headers of all requests. A header with a placeholder that `prepare` has not yet saved is left out.
    #[serde(default)]
    pub headers: BTreeMap<String, String>,
    /// `USER:PASSWORD` for HTTP's basic authentication of all requests.
    pub basic_auth: Option<String>,
    /// Placeholders whose values are in Secrets, in the namespace of the Service that `write` goes to.
    #[serde(default)]
    pub secrets: BTreeMap<String, SecretKey>,
    /// How long after its acknowledgement a record or a change may become visible, up to 30 s. If a delay is allowed, a
    /// fault may delay a record for even longer, provided that the record is visible after the recovery.
    #[serde(default)]
    pub visible_within: HumanDuration,
    /// The rate of writes, from 1 to 200. Each is followed by a read.
    #[serde(default = "ten")]
    pub writes_per_second: u32,
    /// The id of the promise that checks of the records count for. Without it, they count for a built-in check.
    pub promise: Option<Ref>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

const fn ten() -> u32 {
    10
}

impl Records {
    /// The id of the entry's promise, or else of the built-in check for records.
    pub fn promise(&self) -> &str {
        self.promise.as_ref().map_or(built_in_check::KEEPS_RECORDS.id, |promise| promise.as_str())
    }

    /// All requests of the entry, `write` first.
    pub fn requests(&self) -> impl Iterator<Item = &Located<Request>> {
        [&self.write, &self.read]
            .into_iter()
            .chain(&self.update)
            .chain(&self.delete)
            .chain(&self.list)
            .chain(&self.prepare)
    }
}
