//! Collects the `Warning` headers of API responses, which `kubectl` prints but the kube crate drops. They report
//! deprecated APIs, Pod Security violations and, on embedded clusters, fields that have no effect.

use futures::future::BoxFuture;
use http::{HeaderMap, Request, Response, header};
use parking_lot::Mutex;
use std::sync::Arc;
use std::task::{Context, Poll};
use tower::Service;

/// A request extension that receives the warnings of the response. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Warnings(Arc<Mutex<Vec<String>>>);

impl Warnings {
    /// The warnings received so far.
    pub fn take(&self) -> Vec<String> {
        std::mem::take(&mut *self.0.lock())
    }

    fn receive(&self, headers: &HeaderMap) {
        let values = headers.get_all(header::WARNING).into_iter();
        let texts = values.filter_map(|value| text(&String::from_utf8_lossy(value.as_bytes())));
        self.0.lock().extend(texts);
    }
}

/// Extracts `TEXT` from a header of the form `299 AGENT "TEXT"` (RFC 7234, section 5.5). Headers with other codes are
/// ignored, because they come from proxies and not from Kubernetes.
fn text(header: &str) -> Option<String> {
    let (_agent, quoted) = header.strip_prefix("299 ")?.split_once(' ')?;
    let mut characters = quoted.strip_prefix('"')?.chars();
    let mut text = String::new();
    loop {
        match characters.next()? {
            '"' => return Some(text),
            '\\' => text.push(characters.next()?),
            character => text.push(character),
        }
    }
}

/// A middleware that copies a response's warnings into the request's [`Warnings`] extension, if the request has one.
pub(crate) struct WarningService<S>(pub S);

impl<S, Sent, Received> Service<Request<Sent>> for WarningService<S>
where
    S: Service<Request<Sent>, Response = Response<Received>>,
    S::Future: Send + 'static,
{
    type Response = S::Response;
    type Error = S::Error;
    type Future = BoxFuture<'static, Result<S::Response, S::Error>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, request: Request<Sent>) -> Self::Future {
        let warnings = request.extensions().get::<Warnings>().cloned();
        let response = self.0.call(request);
        Box::pin(async move {
            let response = response.await?;
            if let Some(warnings) = warnings {
                warnings.receive(response.headers());
            }
            Ok(response)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tower::ServiceExt;

    #[test]
    fn only_well_formed_warnings_of_kubernetes_have_a_text() {
        for (header, expected) in [
            (r#"299 - "v1 Endpoints is deprecated""#, Some("v1 Endpoints is deprecated")),
            (r#"299 - "unknown field \"a\\b\"""#, Some(r#"unknown field "a\b""#)),
            (r#"299 proxy:80 "old" "Sat, 25 Aug 2012 23:34:45 GMT""#, Some("old")),
            (r#"110 - "Response is Stale""#, None),
            (r#"299 - "cut off"#, None),
            ("299", None),
        ] {
            assert_eq!(text(header).as_deref(), expected, "{header}");
        }
    }

    #[tokio::test]
    async fn a_request_receives_every_warning_of_its_response() {
        let server = tower::service_fn(|_: Request<()>| async {
            let response = Response::builder().header(header::WARNING, r#"299 - "a""#);
            response.header(header::WARNING, r#"299 - "b""#).body(())
        });
        let warnings = Warnings::default();
        let request = Request::builder().extension(warnings.clone()).body(()).unwrap();
        WarningService(server).oneshot(request).await.unwrap();
        assert_eq!(warnings.take(), ["a", "b"]);
    }
}
