//! Turns the URLs of `--get` into entries of the contract's `endpoints`.

use gauntlet_engine::system::System;
use gauntlet_findings::{Error, suggest};
use gauntlet_manifests::endpoint::endpoints;
use gauntlet_manifests::yaml;
use gauntlet_model::contract::objective::Serving;
use gauntlet_recording::redact::query;
use serde_json::json;
use std::sync::Arc;

/// Makes the system's clients request these URLs. The first URL of each Service replaces the default request to its
/// probe path.
///
/// # Errors
/// A URL is not an HTTP URL of a Service.
pub fn with_urls(mut system: System, urls: &[String]) -> Result<System, Error> {
    for mut entry in entries(urls)? {
        let endpoints = &mut Arc::make_mut(&mut system.contract).endpoints;
        // If the Service already has an entry, name the new one after its URL. The existing entry then keeps its own
        // request and limits.
        if endpoints.iter().any(|known| known.service() == entry.service() && known.is_of_service()) {
            entry.name.clone_from(&entry.url);
        }
        endpoints.push(entry);
    }
    Ok(system)
}

/// Checks that each URL leads to a Service that clients can request.
///
/// # Errors
/// A URL does not lead to such a Service, or the manifests do not render.
pub async fn check(system: &System, urls: &[String]) -> Result<(), Error> {
    for (entry, url) in entries(urls)?.iter().zip(urls) {
        let known = endpoints(&system.render().await?.objects);
        let service = entry.service().unwrap_or_default();
        if !known.iter().any(|endpoint| endpoint.service == service) {
            let error = Error::input(format!("--get {url}: the manifests have no Service {service} with pods"));
            return Err(suggest::sentence(service, known.iter().map(|endpoint| endpoint.service.as_str()))
                .into_iter()
                .fold(error, Error::hint));
        }
    }
    Ok(())
}

fn entries(urls: &[String]) -> Result<Vec<Serving>, Error> {
    let entry = |url: &String| {
        if let Some(name) = query::withheld_names(url).first() {
            return Err(Error::input(format!("--get {url}: a report has withheld the value of {name}"))
                .hint("pass the value of the first run again"));
        }
        let entry = yaml::parse::<Serving>("--get", &json!({"url": url, "expect": 200}).to_string()).ok();
        let is_http = url.starts_with("http://") || url.starts_with("https://");
        entry.filter(|entry| is_http && entry.service().is_some_and(|service| !service.is_empty())).ok_or_else(|| {
            Error::input(format!("--get {url}: this is not an HTTP URL of a Service"))
                .hint("write it as http://SERVICE/PATH or http://SERVICE.NAMESPACE.svc:PORT/PATH")
        })
    };
    urls.iter().map(entry).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_http_urls_of_services_are_accepted() {
        for (url, expected) in [
            ("http://web/cart?all=1", Some("web")),
            ("https://web.shop.svc:8443/", Some("web")),
            ("http://shop.example.com/", None),
            ("redis://cache:6379", None),
            ("http:///cart", None),
            ("/cart", None),
        ] {
            let found = entries(&[url.to_owned()]).ok();
            assert_eq!(found.as_ref().and_then(|entries| entries[0].service()), expected, "{url}");
        }
    }
}
