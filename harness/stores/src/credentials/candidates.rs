//! Which credentials are tried on a server, and in which order.

use super::certificates::identities;
use super::given::{Given, Relation};
use super::settings::{self, Found};
use crate::driver::credentials::CredentialRules;
use gauntlet_model::credentials::{Candidates, Credentials};
use std::collections::BTreeSet;

const MAX_CREDENTIAL_SETS: usize = 64;

/// The maximum number of certificates, and of key prefixes, to try.
const MAX_CERTIFICATES_OR_PREFIXES: usize = 12;

/// The order in which credentials are tried. Containers that call the server come before the server's own list of
/// users, since they show which account the application uses.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// From a container that calls the server, in a setting that names this kind of store, such as `REDIS_PASSWORD`.
    NamedByCaller,
    /// No credentials at all.
    Anonymous,
    /// From any other setting of a container that calls the server.
    OfCaller,
    /// From the server's pod.
    OfServer,
    /// From an unrelated container, in a setting that names this kind of store.
    NamedByOther,
}

/// The credentials, certificates and key prefixes to try, in order. The `first` credentials precede those that are
/// found in the `containers`, which must be sorted by their [`Relation`] to the server.
pub fn find(rules: &dyn CredentialRules, first: &[Credentials], containers: &[Given]) -> Candidates {
    let mut ranked = vec![(Rank::Anonymous, Credentials { origin: "nowhere".to_owned(), ..Credentials::default() })];
    let mut certificates: Vec<_> = first.iter().filter_map(|candidate| candidate.tls.clone()?.identity).collect();
    let mut prefixes = Vec::new();
    for container in containers {
        let mut found = Vec::new();
        for (name, text) in container.texts() {
            let stated = rules.stated(&container.expanded(&text));
            let origin = format!("{} {name}", container.name);
            let credential_sets = stated
                .credential_sets
                .into_iter()
                .map(|credentials| Credentials { origin: origin.clone(), ..credentials });
            found.extend(credential_sets.map(|credentials| Found {
                credentials,
                label: rules.names().join(" "),
                is_specific: true,
            }));
            prefixes.extend(stated.prefixes);
        }
        found.extend(settings::credential_sets(container));
        ranked.extend(
            found
                .into_iter()
                .filter_map(|candidate| Some((rank(rules, container.relation, &candidate)?, candidate.credentials))),
        );
        certificates.extend(identities(container));
    }
    ranked.sort_by_key(|(rank, credentials)| (*rank, credentials.password.is_none()));
    let found: Vec<Credentials> =
        first.iter().cloned().chain(ranked.into_iter().map(|(_, credentials)| credentials)).collect();
    let credential_sets =
        found.iter().cloned().chain(recombined(&found)).flat_map(|credentials| rules.completed(credentials));
    Candidates {
        credential_sets: distinct(credential_sets, MAX_CREDENTIAL_SETS, |credentials| {
            [&credentials.user, &credentials.password, &credentials.database].map(Option::clone)
        }),
        identities: distinct(certificates, MAX_CERTIFICATES_OR_PREFIXES, |identity| {
            (identity.certificate.clone(), identity.key.clone())
        }),
        prefixes: distinct(prefixes, MAX_CERTIFICATES_OR_PREFIXES, String::clone),
    }
}

/// The rank of the credentials in `found`; `None` if they are meant for another program.
fn rank(rules: &dyn CredentialRules, relation: Relation, found: &Found) -> Option<Rank> {
    let mut words = found.label.split(|character: char| !character.is_ascii_alphanumeric());
    let names_store_kind = words.any(|word| rules.names().iter().any(|name| word.starts_with(name)));
    match relation {
        _ if found.is_specific && !names_store_kind => None,
        Relation::Server | Relation::Neighbour => Some(Rank::OfServer),
        Relation::Caller => Some(if names_store_kind { Rank::NamedByCaller } else { Rank::OfCaller }),
        Relation::Other => names_store_kind.then_some(Rank::NamedByOther),
    }
}

/// Combines every password with every user, since the two may be found in different places. For example, the server may
/// have the user name but only a hash of the password, while a caller has the password but a hard-coded user name.
fn recombined(found: &[Credentials]) -> Vec<Credentials> {
    let users = distinct(found.iter().map(|credentials| credentials.user.clone()), MAX_CREDENTIAL_SETS, Option::clone);
    let passwords = found.iter().filter(|credentials| credentials.password.is_some()).take(MAX_CREDENTIAL_SETS);
    passwords
        .flat_map(|credentials| users.iter().map(|user| Credentials { user: user.clone(), ..credentials.clone() }))
        .collect()
}

/// The first `limit` items with distinct keys.
fn distinct<T, K: Ord>(all: impl IntoIterator<Item = T>, limit: usize, key: impl Fn(&T) -> K) -> Vec<T> {
    let mut seen = BTreeSet::new();
    all.into_iter().filter(|item| seen.insert(key(item))).take(limit).collect()
}

/// Replaces the password and the certificate in `credentials` if they have changed in the settings where they were
/// first found. `now` has the current contents of these settings.
pub fn renewed(credentials: &Credentials, now: &Candidates) -> Credentials {
    let mut credentials = credentials.clone();
    let same: Vec<&Credentials> = now
        .credential_sets
        .iter()
        .filter(|other| other.origin == credentials.origin && other.user == credentials.user)
        .collect();
    if let Some(new) = same.first().filter(|_| same.iter().all(|other| other.password != credentials.password)) {
        credentials.password.clone_from(&new.password);
    }
    if let Some(identity) = credentials.tls.as_mut().and_then(|tls| tls.identity.as_mut())
        && !now.identities.contains(identity)
        && let Some(new) = now.identities.iter().find(|other| other.origin == identity.origin)
    {
        identity.clone_from(new);
    }
    credentials
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Queue;

    impl CredentialRules for Queue {
        fn names(&self) -> &'static [&'static str] {
            &["queue"]
        }
    }

    #[test]
    fn callers_come_first_and_secrets_of_other_programs_are_not_tried() {
        let all = [
            Given::from_items(Relation::Server, &["/conf=password: system"]),
            Given::from_items(Relation::Caller, &["API_TOKEN=x", "MAIL=smtp://a:x@mail", "QUEUE_PASS=app"]),
            Given::from_items(Relation::Other, &["ADMIN_PASSWORD=x", "QUEUE_TOKEN=far"]),
        ];
        let found = find(&Queue, &[], &all);
        let passwords: Vec<_> =
            found.credential_sets.iter().map(|credentials| credentials.password.as_deref()).collect();
        assert_eq!(passwords, [Some("app"), None, Some("system"), Some("far")]);
    }

    #[test]
    fn credentials_follow_the_setting_that_they_came_from() {
        let found = |item: &str| find(&Queue, &[], &[Given::from_items(Relation::Caller, &[item])]);
        let credentials = found("QUEUE_PASS=old").credential_sets.remove(0);
        assert_eq!(renewed(&credentials, &found("QUEUE_PASS=new")).password.as_deref(), Some("new"));
        assert_eq!(renewed(&credentials, &found("OTHER_PASS=new")).password.as_deref(), Some("old"));
    }
}
