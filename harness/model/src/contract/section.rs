//! Sections of the contract that a scenario owns: top-level keys that this crate does not define.
//!
//! The scenario implements [`Entry`] and [`SectionEntry`] for the type of the entries under its key, and passes that
//! type to [`Section::new`].

use super::candidate::Candidate;
use super::check::{Validation, problems_of};
use super::model::Contract;
use super::model::ManifestName;
use super::overlay_contract::OverlayContract;
use super::reference::{OverlayFilter, Ref, exists};
use gauntlet_findings::problem::{Problem, Problems};
use gauntlet_manifests::container::Container;
use gauntlet_manifests::yaml::Document;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::DeserializeOwned;
use std::sync::Arc;

/// The type of the entries in a top-level list of `system.yaml`. The doc comments of its fields become the reference
/// page.
pub trait SectionEntry: Entry + DeserializeOwned + JsonSchema {
    /// The top-level key.
    const KEY: &'static str;
    /// One sentence that says what the list holds.
    const DESCRIPTION: &'static str;
}

/// Something that is validated against a contract: an entry of a section, or an experiment in a file of its own.
pub trait Entry: Send + Sync + 'static {
    /// The promise under which the entry's results are reported. Validation fails if the contract lacks it.
    fn promise(&self) -> Option<&Ref>;

    /// The overlays to which the entry applies. Validation fails if the contract lacks one of them.
    fn overlays(&self) -> &OverlayFilter;

    /// The namespace in which the entry expects objects of the system, if it names one. A run creates that namespace.
    fn namespace(&self) -> Option<&Ref> {
        None
    }

    /// The names in the entry that must exist in the overlay's manifests. They are checked before a cluster starts.
    fn manifest_names(&self) -> Vec<ManifestName> {
        vec![]
    }

    /// Reports the entry's contradictions, and any dangling references besides its promise and its overlays.
    fn validate(&self, _validation: &mut Validation<'_>) {}
}

/// How to read, validate and describe one top-level key.
#[derive(Clone, Copy)]
pub struct Section {
    pub key: &'static str,
    /// Reads the key from the file, and adds it to the contract.
    pub read: fn(&Document<'_>, &mut Contract) -> Result<(), Box<Problem>>,
    pub validate: fn(&mut Validation<'_>),
    /// The key's JSON schema; `None` if the section only adds definitions to a key that this crate defines.
    pub schema: fn(&mut SchemaGenerator) -> Option<Schema>,
    /// Returns a candidate for each kind of store whose server the container may run.
    pub recognise: fn(&Container<'_>) -> Vec<Candidate>,
}

impl Section {
    /// The section whose entries have this type.
    pub const fn new<T: SectionEntry>() -> Self {
        Self { key: T::KEY, read: read::<T>, validate: validate::<T>, schema: schema::<T>, recognise: |_| vec![] }
    }
}

impl Contract {
    /// The entries of a section, in all overlays.
    pub fn entries<T: Entry>(&self) -> &[T] {
        self.sections.lists.iter().find_map(|list| list.downcast_ref::<Vec<T>>()).map_or(&[], Vec::as_slice)
    }

    /// Replaces the contract's entries of type `T` with `entries`, which were read from `file`. Afterwards,
    /// [`OverlayContract::manifest_names`] returns only the names from these entries, and problems with those names are
    /// reported against `file`.
    ///
    /// # Errors
    /// The dangling references and the contradictions in that file.
    pub fn with_entries<T: Entry>(mut self, file: &str, entries: Vec<T>) -> Result<Self, Problems> {
        self.sections.lists.retain(|list| !list.is::<Vec<T>>());
        self.sections.names.clear();
        self.origin.file = Some(file.to_owned());
        add(entries, &mut self);
        let problems = problems_of(file, &self, validate::<T>);
        if problems.is_empty() { Ok(self) } else { Err(Problems(problems)) }
    }
}

impl<'a> OverlayContract<'a> {
    /// The [`Entry::manifest_names`] of all entries that apply to this overlay.
    pub fn manifest_names(self) -> impl Iterator<Item = &'a ManifestName> {
        let all = self.contract.sections.names.iter();
        all.filter(move |(_, overlays)| exists(overlays, self.overlay_name)).map(|(name, _)| name)
    }

    /// The entries of a section that apply to this overlay.
    pub fn entries<T: Entry>(self) -> impl Iterator<Item = &'a T> + Send {
        self.contract.entries::<T>().iter().filter(move |entry| exists(entry.overlays(), self.overlay_name))
    }
}

fn read<T: SectionEntry>(document: &Document<'_>, contract: &mut Contract) -> Result<(), Box<Problem>> {
    add::<T>(document.read_list(T::KEY)?, contract);
    Ok(())
}

fn add<T: Entry>(entries: Vec<T>, contract: &mut Contract) {
    contract.sections.namespaces.extend(entries.iter().filter_map(T::namespace).cloned());
    for entry in &entries {
        contract.sections.names.extend(entry.manifest_names().into_iter().map(|name| (name, entry.overlays().clone())));
    }
    contract.sections.lists.push(Arc::new(entries));
}

fn validate<T: Entry>(validation: &mut Validation<'_>) {
    for entry in validation.contract.entries::<T>() {
        validation.overlays(entry.overlays());
        if let Some(promise) = entry.promise() {
            validation.promise(promise);
        }
        entry.validate(validation);
    }
}

fn schema<T: SectionEntry>(generator: &mut SchemaGenerator) -> Option<Schema> {
    let mut schema = generator.subschema_for::<Vec<T>>();
    schema.insert("description".to_owned(), T::DESCRIPTION.into());
    Some(schema)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::Deserialize;

    #[derive(Deserialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    struct Alarm {
        namespace: Ref,
        promise: Ref,
        #[serde(default)]
        overlays: OverlayFilter,
    }

    impl SectionEntry for Alarm {
        const KEY: &'static str = "alarms";
        const DESCRIPTION: &'static str = "Alarms.";
    }

    impl Entry for Alarm {
        fn promise(&self) -> Option<&Ref> {
            Some(&self.promise)
        }

        fn overlays(&self) -> &OverlayFilter {
            &self.overlays
        }

        fn namespace(&self) -> Option<&Ref> {
            Some(&self.namespace)
        }
    }

    fn parse(more: &str) -> Result<Contract, String> {
        let text = format!(
            "name: a\noverlays: {{b: {{path: b, default: true}}, c: {{path: c}}}}\n\
             promises: [{{id: p, says: s}}]\n{more}"
        );
        Contract::parse_with("file", &text, &[Section::new::<Alarm>()]).map_err(|problems| problems.to_string())
    }

    #[test]
    fn an_overlay_has_its_entries_and_a_run_creates_their_namespaces() {
        let contract =
            parse("alarms: [{namespace: x, promise: p, overlays: [c]}, {namespace: y, promise: p}]").unwrap();
        let count = |overlay| contract.for_overlay(Some(overlay)).unwrap().entries::<Alarm>().count();
        assert_eq!([count("b"), count("c")], [1, 2]);
        assert_eq!(contract.prerequisites.namespaces.len(), 2);
        assert!(parse("").unwrap().entries::<Alarm>().is_empty());
    }

    #[test]
    fn the_entries_of_another_file_replace_those_of_the_contract() {
        let with = |text| {
            let entries = vec![gauntlet_manifests::yaml::parse::<Alarm>("other", text).unwrap()];
            parse("alarms: [{namespace: x, promise: p}]").unwrap().with_entries("other", entries)
        };
        let contract = with("{namespace: z, promise: p}").unwrap();
        assert!(matches!(contract.entries::<Alarm>(), [only] if only.namespace.value == "z"));
        assert!(with("{namespace: z, promise: q}").unwrap_err().to_string().contains("other:1:"));
    }

    #[test]
    fn mistakes_in_a_section_are_reported_with_their_position() {
        for (more, expected) in [
            ("alarm: []", ["file:4:1", "`alarms`"]),
            ("alarms:\n  - {namespace: x, promise: q}", ["file:5:", "no promise is called `q`"]),
            ("alarms:\n  - {namespace: x, promise: p, overlays: [d]}", ["file:5:", "no overlay is called `d`"]),
            ("alarms:\n  - {namespace: x, promise: p, loud: true}", ["file:5:", "unknown key `loud`"]),
        ] {
            let problems = parse(more).unwrap_err();
            assert!(expected.iter().all(|part| problems.contains(part)), "{problems}");
        }
    }
}
