//! Which logins are tried on a server, and in which order.

use super::certificates::identities;
use super::given::{Given, Relation};
use super::settings::{self, Found};
use crate::driver::login::LoginRules;
use gauntlet_core::login::{Candidates, Login};
use std::collections::BTreeSet;

const MOST_LOGINS: usize = 64;

/// Of certificates, and of prefixes.
const MOST_OTHERS: usize = 12;

/// Callers come before the server's list of users, since they show which account the application uses.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    NamedByCaller,
    Anonymous,
    OfCaller,
    OfServer,
    NamedByOther,
}

/// The logins to try after the `first` ones. `all` is sorted by relation.
pub fn find(rules: &dyn LoginRules, first: &[Login], all: &[Given]) -> Candidates {
    let mut ranked = vec![(Rank::Anonymous, Login { origin: "nowhere".to_owned(), ..Login::default() })];
    let mut certificates: Vec<_> = first.iter().filter_map(|candidate| candidate.tls.clone()?.identity).collect();
    let mut prefixes = Vec::new();
    for given in all {
        let mut found = Vec::new();
        for (name, text) in given.texts() {
            let stated = rules.stated(&given.expanded(&text));
            let origin = format!("{} {name}", given.name);
            let logins = stated.logins.into_iter().map(|login| Login { origin: origin.clone(), ..login });
            found.extend(logins.map(|login| Found { login, label: rules.names().join(" "), is_specific: true }));
            prefixes.extend(stated.prefixes);
        }
        found.extend(settings::logins(given));
        ranked.extend(found.into_iter().filter_map(|candidate| Some((rank(rules, given.relation, &candidate)?, candidate.login))));
        certificates.extend(identities(given));
    }
    ranked.sort_by_key(|(rank, login)| (*rank, login.password.is_none()));
    let found: Vec<Login> = first.iter().cloned().chain(ranked.into_iter().map(|(_, login)| login)).collect();
    let logins = found.iter().cloned().chain(recombined(&found)).flat_map(|login| rules.completed(login));
    Candidates {
        logins: distinct(logins, MOST_LOGINS, |credentials| [&credentials.user, &credentials.password, &credentials.database].map(Option::clone)),
        identities: distinct(certificates, MOST_OTHERS, |identity| (identity.certificate.clone(), identity.key.clone())),
        prefixes: distinct(prefixes, MOST_OTHERS, String::clone),
    }
}

/// `None` if it is for something else.
fn rank(rules: &dyn LoginRules, relation: Relation, found: &Found) -> Option<Rank> {
    let mut words = found.label.split(|character: char| !character.is_ascii_alphanumeric());
    let is_named = words.any(|word| rules.names().iter().any(|name| word.starts_with(name)));
    match relation {
        _ if found.is_specific && !is_named => None,
        Relation::Server | Relation::Neighbour => Some(Rank::OfServer),
        Relation::Caller => Some(if is_named { Rank::NamedByCaller } else { Rank::OfCaller }),
        Relation::Other => is_named.then_some(Rank::NamedByOther),
    }
}

/// Every password with every user: a server may know only a hash, and a caller have the user's name in its code.
fn recombined(found: &[Login]) -> Vec<Login> {
    let users = distinct(found.iter().map(|credentials| credentials.user.clone()), MOST_LOGINS, Option::clone);
    let passwords = found.iter().filter(|credentials| credentials.password.is_some()).take(MOST_LOGINS);
    passwords.flat_map(|login| users.iter().map(|user| Login { user: user.clone(), ..login.clone() })).collect()
}

fn distinct<T, K: Ord>(all: impl IntoIterator<Item = T>, most: usize, key: impl Fn(&T) -> K) -> Vec<T> {
    let mut seen = BTreeSet::new();
    all.into_iter().filter(|item| seen.insert(key(item))).take(most).collect()
}

/// The login with the values that are `now` where its own were found.
pub fn renewed(login: &Login, now: &Candidates) -> Login {
    let mut login = login.clone();
    let same: Vec<&Login> = now.logins.iter().filter(|other| other.origin == login.origin && other.user == login.user).collect();
    if let Some(new) = same.first().filter(|_| same.iter().all(|other| other.password != login.password)) {
        login.password.clone_from(&new.password);
    }
    if let Some(identity) = login.tls.as_mut().and_then(|tls| tls.identity.as_mut())
        && !now.identities.contains(identity)
        && let Some(new) = now.identities.iter().find(|other| other.origin == identity.origin)
    {
        identity.clone_from(new);
    }
    login
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Queue;

    impl LoginRules for Queue {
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
        let passwords: Vec<_> = found.logins.iter().map(|credentials| credentials.password.as_deref()).collect();
        assert_eq!(passwords, [Some("app"), None, Some("system"), Some("far")]);
    }

    #[test]
    fn a_login_follows_the_setting_that_it_came_from() {
        let found = |item: &str| find(&Queue, &[], &[Given::from_items(Relation::Caller, &[item])]);
        let login = found("QUEUE_PASS=old").logins.remove(0);
        assert_eq!(renewed(&login, &found("QUEUE_PASS=new")).password.as_deref(), Some("new"));
        assert_eq!(renewed(&login, &found("OTHER_PASS=new")).password.as_deref(), Some("old"));
    }
}
