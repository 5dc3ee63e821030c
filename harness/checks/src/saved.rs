//! Defines the recorded input from which a check's results are computed, and the format in which a run saves that input
//! for `gauntlet check`.

use gauntlet_findings::Error;
use gauntlet_histories::history::History;
use gauntlet_recording::check::CheckResult;
use gauntlet_recording::verdict::Control;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// Finds the history of a client by its name.
pub type HistoryOf<'a, 'h> = &'a dyn Fn(&str) -> Option<&'h History>;

/// The recorded input of a check. The check's results are computed from this value and from client histories alone,
/// without I/O. The list in the crate's root implements the trait.
pub trait CheckInput: Serialize + DeserializeOwned + Send + Sync {
    /// The name of this kind of input in a saved run.
    const KIND: &'static str;

    /// The clients whose histories the check needs.
    fn histories(&self) -> Vec<&str>;

    fn judge(&self, histories: HistoryOf<'_, '_>) -> Checked;
}

/// A [`CheckInput`] of any kind.
pub trait AnyInput: Send + Sync {
    fn clients_read(&self) -> Vec<&str>;

    /// The saved form. `files` has the name of each client's history.
    fn saved(&self, files: BTreeMap<String, String>) -> SavedInput;

    fn checked(&self, histories: HistoryOf<'_, '_>) -> Checked;
}

impl<I: CheckInput> AnyInput for I {
    fn clients_read(&self) -> Vec<&str> {
        self.histories()
    }

    fn saved(&self, files: BTreeMap<String, String>) -> SavedInput {
        SavedInput::new(files, self)
    }

    fn checked(&self, histories: HistoryOf<'_, '_>) -> Checked {
        self.judge(histories)
    }
}

/// A function that computes the results of a saved input again. It returns `None` if the input is not of the kind that
/// the function reads.
pub(crate) type Reader = fn(&Value, HistoryOf<'_, '_>) -> Option<serde_json::Result<Checked>>;

/// The [`Reader`] of one kind of input.
pub(crate) fn read<I: CheckInput>(saved: &Value, histories: HistoryOf<'_, '_>) -> Option<serde_json::Result<Checked>> {
    saved.get(I::KIND).map(|fields| Ok(I::deserialize(fields)?.judge(histories)))
}

/// Implements [`CheckInput`] for types that have a method `check`, and declares their `READERS`. Each entry has the
/// form `Type = "kind", form;`, where `form` says which argument `check` takes:
///
/// | form | `check` takes |
/// |---|---|
/// | `alone` | nothing |
/// | `history` | the history of the client that the field `client` names |
/// | `histories` | a [`HistoryOf`] for the names that the method `clients` returns |
macro_rules! check_inputs {
    ($($input:ty = $kind:literal, $form:ident;)*) => {
        $(impl $crate::CheckInput for $input {
            const KIND: &'static str = $kind;
            $crate::saved::check_inputs!(@$form);
        })*

        /// One reader for each kind of input.
        const READERS: &[$crate::saved::Reader] = &[$($crate::saved::read::<$input>),*];
    };
    (@alone) => {
        fn histories(&self) -> Vec<&str> {
            vec![]
        }

        fn judge(&self, _: $crate::HistoryOf<'_, '_>) -> $crate::Checked {
            self.check().into()
        }
    };
    (@history) => {
        fn histories(&self) -> Vec<&str> {
            vec![&self.client]
        }

        fn judge(&self, histories: $crate::HistoryOf<'_, '_>) -> $crate::Checked {
            self.check(histories(&self.client)).into()
        }
    };
    (@histories) => {
        fn histories(&self) -> Vec<&str> {
            self.clients()
        }

        fn judge(&self, histories: $crate::HistoryOf<'_, '_>) -> $crate::Checked {
            self.check(histories).into()
        }
    };
}
pub(crate) use check_inputs;

/// A check input with the history files that it refers to: one line of a scenario's `check-inputs.jsonl.gz`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SavedInput {
    /// Names of files in the scenario's directory, by client.
    pub histories: BTreeMap<String, String>,
    /// An object whose one key is the kind of the input.
    pub input: Value,
}

impl SavedInput {
    pub fn new<I: CheckInput>(histories: BTreeMap<String, String>, input: &I) -> Self {
        Self { histories, input: serde_json::json!({I::KIND: input}) }
    }

    /// Computes the results of the saved input. `files` maps file names to histories.
    ///
    /// # Errors
    /// The input's kind is unknown, or the input's fields do not match that kind.
    pub fn judge(&self, files: &BTreeMap<String, History>) -> Result<Checked, Error> {
        let histories = |client: &str| files.get(self.histories.get(client)?);
        let checked = crate::READERS.iter().find_map(|read| read(&self.input, &histories));
        checked
            .ok_or_else(|| Error::input("the input is of a kind that this version does not know"))?
            .map_err(|error| Error::input(error.to_string()))
    }
}

/// The results of checking one input.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Checked {
    pub results: Vec<CheckResult>,
    /// The result of the control: the load without a fault.
    pub control: Option<Control>,
}

impl From<Vec<CheckResult>> for Checked {
    fn from(results: Vec<CheckResult>) -> Self {
        Self { results, control: None }
    }
}

impl From<CheckResult> for Checked {
    fn from(result: CheckResult) -> Self {
        vec![result].into()
    }
}

impl From<Option<CheckResult>> for Checked {
    fn from(result: Option<CheckResult>) -> Self {
        Vec::from_iter(result).into()
    }
}

impl From<Control> for Checked {
    fn from(control: Control) -> Self {
        Self { results: vec![], control: Some(control) }
    }
}
