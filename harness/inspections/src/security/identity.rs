//! Checks that a client cannot choose its identity. Requests have a valid token, and claim another user in the header
//! that the program trusts. A stand-in reports which values of that header have reached it.

use gauntlet_cluster::forward::{self, Port};
use gauntlet_cluster::tokens::{SUBJECT, Signer, TokenFlaw};
use gauntlet_core::contract::tokens::{AUTHORIZATION, ECHO_HEADER, ECHOED_HEADER, TokenCheck};
use gauntlet_core::finding::RequestFailed;
use gauntlet_core::property::{ABSENT, Compared, PropertyDifference};
use gauntlet_core::{Check, CheckResult, Error, Situation, Subject, check_kinds, findings};
use gauntlet_engine::ResultContext;
use http::{HeaderMap, Request};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

check_kinds! {
    IDENTITY_FROM_TOKEN = "identity-from-token",
        "{subject} gets the identity in a token, and not one that a client claims",
        "it is not true that {title}: {finding}";
}

findings! {
    HeaderNotEchoed { header: String } = "header-not-echoed"
        => format!("only a stand-in reports which value of the header {header} reaches it");
}

/// The identity that requests claim.
const FORGED: &str = "somebody-else";

const ANSWERS_WITHIN: Duration = Duration::from_secs(10);

/// Requests every path at every port. `None` if the entry promises no identity.
///
/// # Errors
/// No token could be signed.
pub async fn check(
    ctx: &ResultContext,
    signer: &Signer<'_>,
    promised: &TokenCheck,
    ports: &[Port<'_>],
) -> Result<Option<CheckResult>, Error> {
    let Some(identity) = &promised.identity else { return Ok(None) };
    let check = ctx.check(IDENTITY_FROM_TOKEN, identity.promise.as_str());
    let check = check.about(Subject::workload(promised.workload.as_str())).when(Situation::NoFault);
    let token = signer.header_value(TokenFlaw::None)?;
    let mut answers = Vec::new();
    for port in ports {
        for path in promised.paths.iter().map(|path| path.as_str()) {
            let request = Request::get(path).header(AUTHORIZATION, &token);
            let request = request.header(&identity.header, FORGED).header(ECHO_HEADER, &identity.header);
            match forward::send(ctx.access(), *port, request, ANSWERS_WITHIN).await {
                Ok(answer) => answers.push((path, answer.headers)),
                Err(error) => {
                    return Ok(Some(check.unknown(RequestFailed { url: path.to_owned(), message: error.message })));
                }
            }
        }
    }
    Ok(Some(judge(&check, &identity.header, &answers)))
}

/// `answers` has the response headers of each request, with its path.
fn judge(check: &Check, header: &str, answers: &[(&str, HeaderMap)]) -> CheckResult {
    let property = |path: &str| format!("{header} of a request for {path} that claims to be {FORGED}");
    let echoed: Vec<_> = answers.iter().filter(|(_, headers)| headers.contains_key(ECHOED_HEADER)).collect();
    let mut differences = BTreeMap::new();
    for (path, headers) in &echoed {
        let values: Vec<_> = headers.get_all(ECHO_HEADER).iter().map(|it| it.to_str().unwrap_or("?")).collect();
        let found = match values[..] {
            [SUBJECT] => continue,
            [] => ABSENT.to_owned(),
            _ => values.join(", "),
        };
        differences.insert(path, PropertyDifference::new(property(path), SUBJECT, found));
    }
    let properties = Vec::from_iter(BTreeSet::from_iter(echoed.iter().map(|(path, _)| property(path))));
    let differences: Vec<PropertyDifference> = differences.into_values().collect();
    if !differences.is_empty() {
        check.broken(Compared { properties, differences })
    } else if echoed.is_empty() || echoed.len() < answers.len() {
        check.not_judged(HeaderNotEchoed { header: header.to_owned() })
    } else {
        check.held(Compared { properties, differences })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Outcome;

    #[test]
    fn only_the_subject_of_the_token_may_reach_the_program() {
        let answer = |values: Option<&[&str]>| {
            let mut headers = HeaderMap::new();
            if let Some(values) = values {
                headers.insert(ECHOED_HEADER, "x-user".parse().unwrap());
                for value in values {
                    headers.append(ECHO_HEADER, value.parse().unwrap());
                }
            }
            ("/", headers)
        };
        let check = Check::new("security.tokens", IDENTITY_FROM_TOKEN, "identity");
        for (other, expected) in [
            (Some(&[SUBJECT][..]), Outcome::Held),
            (Some(&[FORGED]), Outcome::Broken),
            (Some(&[FORGED, SUBJECT]), Outcome::Broken),
            (Some(&[]), Outcome::Broken),
            (None, Outcome::NotJudged),
        ] {
            assert_eq!(
                judge(&check, "x-user", &[answer(Some(&[SUBJECT])), answer(other)]).outcome,
                expected,
                "{other:?}"
            );
        }
        assert_eq!(judge(&check, "x-user", &[]).outcome, Outcome::NotJudged);
    }
}
