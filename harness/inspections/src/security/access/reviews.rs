//! Queries a user's permissions with SubjectAccessReviews.
//!
//! A review covers all authorizers, roles and bindings. A list of rules would miss decisions made elsewhere.

use super::permissions::{AccessProbe, AccessResult, Request};
use futures::{StreamExt, TryStreamExt};
use gauntlet_cluster::access::{Access, error_message};
use gauntlet_core::Error;
use k8s_openapi::api::authorization::v1::{ResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec};
use kube::Api;
use kube::api::PostParams;

/// The number of concurrent reviews.
const AT_ONCE: usize = 16;

/// The subject of a review.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct User {
    name: String,
    groups: Vec<String>,
}

impl User {
    /// A ServiceAccount, as the API server knows it by its token. Reviews look up no groups,
    /// and roles may be bound to these.
    pub fn account(namespace: &str, name: &str) -> Self {
        let of_namespace = format!("system:serviceaccounts:{namespace}");
        let groups = ["system:serviceaccounts", &of_namespace, "system:authenticated"].map(str::to_owned).to_vec();
        Self { name: format!("system:serviceaccount:{namespace}:{name}"), groups }
    }

    /// A user without any granted permissions.
    pub fn stranger() -> Self {
        Self { name: "gauntlet:stranger".to_owned(), groups: vec![] }
    }
}

/// Whether the user may do that.
///
/// # Errors
/// The review failed or has no status.
pub async fn is_allowed(access: &Access, user: &User, request: &Request) -> Result<bool, Error> {
    let api: Api<SubjectAccessReview> = Api::all(access.client.clone());
    let answer = api.create(&PostParams::default(), &review(user, request)).await;
    let answer = answer.map_err(|error| {
        Error::harness(format!("cannot check the permissions of {}: {}", user.name, error_message(&error)))
    })?;
    let status = answer.status;
    status.map(|status| status.allowed).ok_or_else(|| {
        Error::harness(format!("cannot check the permissions of {}: the API server gave no answer", user.name))
    })
}

/// The answers to all of these questions, in their order.
///
/// # Errors
/// As [`is_allowed`].
pub async fn answers(access: &Access, user: &User, probes: Vec<AccessProbe>) -> Result<Vec<AccessResult>, Error> {
    futures::stream::iter(probes)
        .map(async |probe| {
            let is_allowed = is_allowed(access, user, &probe.request).await?;
            Ok::<_, Error>(AccessResult { probe, is_allowed })
        })
        .buffered(AT_ONCE)
        .try_collect()
        .await
}

fn review(user: &User, request: &Request) -> SubjectAccessReview {
    let (group, resource, subresource) = request.parts();
    let stated = |text: &str| Some(text.to_owned()).filter(|text| !text.is_empty());
    let attributes = ResourceAttributes {
        verb: Some(request.verb.clone()),
        group: Some(group.to_owned()),
        resource: Some(resource.to_owned()),
        subresource: stated(subresource),
        namespace: stated(&request.namespace),
        ..ResourceAttributes::default()
    };
    let spec = SubjectAccessReviewSpec {
        user: Some(user.name.clone()),
        groups: Some(user.groups.clone()),
        resource_attributes: Some(attributes),
        ..SubjectAccessReviewSpec::default()
    };
    SubjectAccessReview { spec, ..SubjectAccessReview::default() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_account_is_reviewed_with_its_token_groups() {
        let request = Request::new("create", "pods/exec", "bank");
        let spec = serde_json::to_value(review(&User::account("shop", "clerk"), &request)).unwrap()["spec"].clone();
        let attributes =
            json!({"verb": "create", "group": "", "resource": "pods", "subresource": "exec", "namespace": "bank"});
        assert_eq!(spec["resourceAttributes"], attributes);
        assert_eq!(spec["user"], "system:serviceaccount:shop:clerk");
        let groups = ["system:serviceaccounts", "system:serviceaccounts:shop", "system:authenticated"];
        assert_eq!(spec["groups"], json!(groups));
    }
}
