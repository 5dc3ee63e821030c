//! Records that several workers update and delete at the same moment, each over its own connection.
//!
//! A *race* is one set of such concurrent changes. A shared record is created, waits in a pool, goes through one race,
//! and is then only read. Reads before the race fill the application's caches. Reads after the race begin once the
//! contract's `visibleWithin` has passed.

use std::collections::VecDeque;

use anyhow::Result;
use futures::future::try_join_all;
use gauntlet_histories::history::{Operation, OperationGroup, Reply, Step};
use gauntlet_model::contract::request::{Request, Values};
use tokio::time::sleep;

use super::record::{Record, any_of};
use super::{CHANGER, RecordsClient};
use crate::client::api::{ConnectionMode, Failure};
use crate::client::recorder::{Completion, Recorder};

/// A *turn* is one iteration of the client's request loop. In each cycle of this many turns, one turn creates a record
/// and one runs a race. The other turns read, so that every turn sends a request.
const TURNS_PER_RACE: usize = 5;

/// The number of records kept in reserve, so that races can go on while no new records can be created. During such an
/// outage, the pause between races doubles after each race. The reserve then lasts as long as 256 races would take at
/// the normal rate.
const RESERVE: usize = 10;

/// The HTTP statuses with which an API refuses a change that conflicts with a concurrent change.
const CONFLICTS: [u16; 2] = [409, 412];

/// The concurrent changes of one record.
#[derive(Clone, Copy)]
struct RaceShape {
    updates: usize,
    deletes: bool,
}

/// The kinds of races, which are used in rotation.
const RACES: [RaceShape; 4] = [
    RaceShape { updates: 3, deletes: false },
    RaceShape { updates: 0, deletes: true },
    RaceShape { updates: 3, deletes: false },
    RaceShape { updates: 1, deletes: true },
];

/// The records with no change in progress.
#[derive(Default)]
pub struct Pool {
    /// The records that have not had their race yet, oldest first.
    waiting: VecDeque<Shared>,
    /// The records whose race is over.
    changed: Vec<Shared>,
    /// The number of races so far.
    races: usize,
    /// The number of turns that were due to run a race since the last new record joined the pool.
    race_turns_since_add: usize,
}

#[derive(Clone)]
pub struct Shared {
    /// The record, with its initial value.
    pub record: Record,
    /// The values, such as an ETag, that the contract's `read` request saved before any change.
    pub saved: Values,
    pub may_be_deleted: bool,
}

impl Shared {
    pub fn new(record: Record) -> Self {
        Self { record, saved: Values::new(), may_be_deleted: false }
    }
}

enum Task {
    Create,
    /// Run a race on this record. The second field is the race's number.
    Race(Shared, usize),
    Read(Shared),
}

impl Pool {
    fn add(&mut self, shared: Shared) {
        self.waiting.push_back(shared);
        self.race_turns_since_add = 0;
    }

    /// Called in each turn that is due to run a race. Returns whether the race should run. Each race uses up a record,
    /// so while no new records arrive, races run at doubling intervals.
    fn may_race(&mut self) -> bool {
        let earlier = self.race_turns_since_add;
        self.race_turns_since_add += 1;
        earlier == 0 || earlier.is_power_of_two() || self.waiting.is_empty()
    }

    fn task(&mut self, turn: usize) -> Task {
        // `None` means that this turn creates a record. Turn 1 creates a second record while the reserve is low.
        let task = match turn % TURNS_PER_RACE {
            0 => None,
            1 if self.waiting.len() < RESERVE => None,
            3 if self.may_race() => self.waiting.pop_front().map(|shared| Task::Race(shared, self.races)),
            _ => any_of(&self.changed).or(self.waiting.back()).cloned().map(Task::Read),
        };
        self.races += usize::from(matches!(task, Some(Task::Race(..))));
        task.unwrap_or(Task::Create)
    }
}

impl RecordsClient {
    /// Runs one turn on the shared records. Does nothing if the contract has neither `update` nor `delete`.
    pub(super) async fn share(&self, recorder: &Recorder, turn: usize) -> Result<()> {
        if self.config.update.is_none() && self.config.delete.is_none() {
            return Ok(());
        }
        let task = self.pool.lock().task(turn);
        match task {
            Task::Create => self.create(recorder).await,
            Task::Race(shared, number) => self.race(recorder, shared, number).await,
            Task::Read(shared) => self.read_and_record(recorder, &shared).await.map(drop),
        }
    }

    fn begin(&self, recorder: &Recorder, record: &Record, step: Step) -> Result<u64> {
        let operation = Operation::Shared { record: record.value.clone(), step };
        recorder.invoke(CHANGER, &OperationGroup::changes(&self.config.name), operation)
    }

    /// Creates a shared record. The record joins the pool only if a read finds it, since a fault may delay its
    /// creation.
    async fn create(&self, recorder: &Recorder) -> Result<()> {
        let record = Record::new();
        let number = self.begin(recorder, &record, Step::Create { value: record.value.clone() })?;
        let shared = match self.write(&record).await {
            Ok(record) => Shared::new(record),
            Err(failure) => return recorder.complete(number, failure.completion),
        };
        recorder.complete(number, Completion::ok(Reply::WriteRecord { id: shared.record.id.clone() }))?;
        sleep(self.visible_within).await;
        if let Some(saved) = self.read_and_record(recorder, &shared).await? {
            self.pool.lock().add(Shared { saved, ..shared });
        }
        Ok(())
    }

    /// Sends concurrent changes to one record. All changes are recorded before any is sent, so they are concurrent in
    /// the history too.
    async fn race(&self, recorder: &Recorder, mut shared: Shared, number: usize) -> Result<()> {
        if let Some(saved) = self.read_and_record(recorder, &shared).await? {
            shared.saved = saved;
        }
        let changes = self.changes(&shared.record, number);
        shared.may_be_deleted = changes.iter().any(|(_, step)| *step == Step::Delete);
        let is_contested = changes.len() > 1;
        let mut sends = Vec::new();
        for (request, step) in changes {
            let number = self.begin(recorder, &shared.record, step.clone())?;
            let shared = &shared;
            sends.push(async move {
                let sent = self.change(request, shared, step.value()).await;
                recorder.complete(number, self.completion(sent, shared, is_contested))
            });
        }
        tokio::try_join!(try_join_all(sends), self.read_and_record(recorder, &shared))?;
        sleep(self.visible_within).await;
        self.read_and_record(recorder, &shared).await?;
        self.pool.lock().changed.push(shared);
        Ok(())
    }

    fn changes(&self, record: &Record, race: usize) -> Vec<(&Request, Step)> {
        let delete = self.config.delete.as_ref().map(|request| (request, Step::Delete));
        let Some(update) = &self.config.update else { return Vec::from_iter(delete) };
        let RaceShape { updates, deletes } = RACES[if delete.is_some() { race % RACES.len() } else { 0 }];
        let is_condition = |name: &String| name == "previous" || self.config.read.save.contains_key(name);
        // A race with a delete has only one update, so that update finds either the initial value or a deleted record.
        // If the API refuses to update deleted records, a successful update must have found the initial value. It is
        // therefore recorded as a conditional `Replace`.
        let needs_first_value = deletes && self.update_needs_record.get() == Some(&true);
        let step = |value| match needs_first_value || update.placeholders().iter().any(is_condition) {
            _ if self.config.update_appends => Step::Append { value },
            true => Step::Replace { previous: record.value.clone(), value },
            false => Step::Overwrite { value },
        };
        let updates = record.versions().skip(1).take(updates).map(|value| (update, step(value)));
        updates.chain(delete.filter(|_| deletes)).collect()
    }

    /// Sends a request that updates the record to `value`, or that deletes it if `value` is `None`.
    pub(super) async fn change(
        &self,
        request: &Request,
        shared: &Shared,
        value: Option<&String>,
    ) -> Result<(), Failure> {
        let record_values =
            [("id", Some(&shared.record.id)), ("previous", Some(&shared.record.value)), ("value", value)];
        let mut values = shared.saved.clone();
        values.extend(record_values.into_iter().filter_map(|(name, text)| Some((name.to_owned(), text?.clone()))));
        let response = self.api.send(request, &values, ConnectionMode::New).await?;
        if request.is_success(response.status) {
            Ok(())
        } else {
            Err(self.api.failure(request, &values, &response, ""))
        }
    }

    /// Maps the result of a change to its completion. If the change raced with another (`is_contested`), a conflict
    /// counts as a success. So does "not found", if the race included a delete.
    fn completion(&self, sent: Result<(), Failure>, shared: &Shared, is_contested: bool) -> Completion {
        let Err(failure) = sent else { return Completion::ok(Reply::Committed) };
        match failure.status {
            _ if !is_contested => failure.completion,
            Some(status) if shared.may_be_deleted && self.config.read.is_missing(status) => Completion::ok(Reply::Gone),
            Some(status) if CONFLICTS.contains(&status) => Completion::ok(Reply::Conflict),
            _ => failure.completion,
        }
    }

    /// Reads the record and adds the read to the history. If the record was found, returns the values, such as an ETag,
    /// that the contract's `read` request saves.
    async fn read_and_record(&self, recorder: &Recorder, shared: &Shared) -> Result<Option<Values>> {
        let number = self.begin(recorder, &shared.record, Step::Read)?;
        let (completion, saved) = match self.read_shared(shared).await {
            Ok((values, saved)) => (Completion::ok(Reply::Values { values }), saved),
            Err(failure) => (failure.completion, None),
        };
        recorder.complete(number, completion).map(|()| saved)
    }

    /// Reads a shared record. Returns the versions of its value that the response contains, and the values that the
    /// contract's `read` request saves.
    ///
    /// If the response contains no version, whatever text it has instead is returned in place of the versions. That
    /// text is left out if the record may have been deleted, since it may just say so.
    pub(super) async fn read_shared(&self, shared: &Shared) -> Result<(Vec<String>, Option<Values>), Failure> {
        let read = &self.config.read;
        let record_values = shared.record.values();
        let response = self.api.send(read, &record_values, ConnectionMode::New).await?;
        let values = shared.record.versions_in(read, &response);
        if values.is_empty() {
            let other = shared.record.found_in(read, &response).filter(|_| !shared.may_be_deleted);
            return Ok((other.iter().map(|text| self.api.quoted(text)).collect(), None));
        }
        let mut saved = Values::new();
        for (name, part) in &read.save {
            saved.insert(name.clone(), self.api.part(read, &record_values, &response, part)?);
        }
        Ok((values, Some(saved)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates `rounds` cycles of turns, and returns the numbers of the cycles in which a race runs.
    fn races(pool: &mut Pool, rounds: usize, can_create: bool) -> Vec<usize> {
        let mut races = Vec::new();
        for turn in 0..rounds * TURNS_PER_RACE {
            match pool.task(turn) {
                Task::Create if can_create => pool.add(Shared::new(Record::new())),
                Task::Race(..) => races.push(turn / TURNS_PER_RACE),
                _ => {}
            }
        }
        races
    }

    #[test]
    fn races_go_on_through_a_long_outage_and_regain_their_rate_after_it() {
        let mut pool = Pool::default();
        assert_eq!(races(&mut pool, 20, true).len(), 20);
        assert_eq!(races(&mut pool, 300, false), [0, 1, 3, 7, 15, 31, 63, 127, 255]);
        assert_eq!(races(&mut pool, 3, true), [0, 1, 2]);
    }
}
