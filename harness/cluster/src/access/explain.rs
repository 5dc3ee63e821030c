//! Explains why an API server cannot be used: a message and a hint for each cause.

use gauntlet_findings::Error;
use gauntlet_findings::problem::Problem;
use gauntlet_manifests::yaml;
use gauntlet_recording::Redactor;
use kube::client::AuthError;
use kube::config::{ExecConfig, KubeconfigError};
use std::io::ErrorKind;
use std::path::Path;
use x509_parser::pem::parse_x509_pem;
use x509_parser::time::ASN1Time;

/// Known connection errors. Each entry has the library's error text, its meaning, and a hint. The caller appends "in"
/// and the kubeconfig's path to the hint, as in "there is nothing to change in ~/.kube/config".
const KNOWN_ERRORS: [(&str, &str, &str); 11] = [
    (
        "Connection refused",
        "nothing is listening there (connection refused)",
        "start the cluster, or fix the port of `server`",
    ),
    ("failed to lookup address", "there is no host of that name", "fix the address `server`"),
    (
        "certificate expired",
        "its certificate has expired",
        "renew the cluster's certificates; there is nothing to change",
    ),
    (
        "invalid peer certificate: Expired",
        "its certificate has expired",
        "renew the cluster's certificates; there is nothing to change",
    ),
    (
        "certificate not valid yet",
        "its certificate is not valid yet",
        "set this machine's clock; there is nothing to change",
    ),
    ("certificate not valid for name", "its certificate is for another name", "use one of its names as `server`"),
    ("UnknownIssuer", UNKNOWN_AUTHORITY, "set `certificate-authority-data` to the cluster's authority"),
    ("CaUsedAsEndEntity", UNKNOWN_AUTHORITY, "set `certificate-authority-data` to the cluster's authority"),
    ("InvalidContentType", "it does not speak TLS", "if the address is right, begin `server` with http://"),
    (
        "expected value at line 1",
        "the server is not a Kubernetes API server",
        "log in if a proxy asks for it, or fix the address `server`",
    ),
    (
        "EOF while parsing a value at line 1 column 0",
        "its answer is empty, as that of a proxy which redirects to a login page",
        "log in at the proxy, or set an address of the API server itself as `server`",
    ),
];

const UNKNOWN_AUTHORITY: &str = "its certificate is not signed by an authority that the kubeconfig names";

/// Errors caused by a plain HTTP request to a TLS server.
const NEEDS_TLS: [&str; 4] = [
    "Connection reset",
    "HTTP request to an HTTPS server",
    "connection closed before message completed",
    "invalid HTTP version",
];

/// Errors that indicate a rejected client certificate, from the API or from TLS.
const REFUSES_CLIENT: [&str; 2] = ["(401", "fatal alert"];

const HTML: &str = "it answers with an HTML page, as a proxy or load balancer does";

/// The `reason` that the kube crate puts in an error if the response is not a Kubernetes `Status`.
pub const NOT_KUBERNETES: &str = "Failed to parse error data";

/// Returns an explanation of why an API server cannot be used, and a hint to which the caller appends the kubeconfig's
/// path. Returns `None` for an unknown cause. `cause` is the innermost error, and `is_html` says whether the response
/// was an HTML page. `expired` is the client certificate's expiry date, if that has passed.
pub fn explain(server: &str, cause: &str, is_html: bool, expired: Option<&str>) -> Option<(String, &'static str)> {
    let mentions = |texts: &[&str]| texts.iter().any(|text| cause.contains(text));
    if let Some(date) = expired.filter(|_| mentions(&REFUSES_CLIENT)) {
        return Some((format!("the client certificate expired on {date}"), "renew `client-certificate-data`"));
    }
    if server.starts_with("http://") && mentions(&NEEDS_TLS) {
        return Some(("it seems to speak TLS only".to_owned(), "begin `server` with https://"));
    }
    if is_html {
        let hint =
            "see whether the API servers behind it run and whether it wants a login, or fix the address `server`";
        return Some((cause.to_owned(), hint));
    }
    let &(_, why, hint) = KNOWN_ERRORS.iter().find(|(library_text, ..)| cause.contains(library_text))?;
    Some((why.to_owned(), hint))
}

/// Whether the server responded with an HTML page in place of a Kubernetes status.
pub fn is_html_response(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if status.reason == NOT_KUBERNETES && is_page(&status.message))
}

fn is_page(text: &str) -> bool {
    text.trim_start().starts_with('<')
}

/// Describes an error response that did not come from Kubernetes. An HTML body is left out.
pub fn non_kubernetes_error(code: u16, text: &str) -> String {
    match text.trim() {
        "" => format!("an empty answer ({code})"),
        page if is_page(page) => format!("{HTML} ({code})"),
        text => format!("{text} ({code})"),
    }
}

/// Explains why there are no credentials. The credential program's arguments and output may hold secrets, so only the
/// last line of its stderr is reported, redacted.
pub fn no_credentials(error: &AuthError, program: Option<&ExecConfig>) -> Error {
    let command = program.and_then(|program| program.command.as_deref());
    let name =
        command.map_or_else(|| "the credential program".to_owned(), |name| format!("the credential program `{name}`"));
    match error {
        AuthError::AuthExecStart(why) if why.kind() == ErrorKind::NotFound => {
            let advice = program.and_then(|program| program.install_hint.as_deref()).map(str::trim);
            Error::input(format!("{name} is not installed"))
                .hint(advice.unwrap_or("install it, or set its path as `command` in the kubeconfig"))
        }
        AuthError::AuthExecStart(why) => Error::input(format!("{name} does not start: {why}")),
        AuthError::AuthExecRun { out, .. } => {
            let messages = String::from_utf8_lossy(&out.stderr);
            let last = messages.lines().map(str::trim).rfind(|line| !line.is_empty());
            let why = last.map_or_else(|| out.status.to_string(), |line| Redactor::default().text(line));
            Error::input(format!("{name} failed: {why}"))
                .hint("log in with it again, and check that it works on its own")
        }
        AuthError::AuthExecParse(_) => Error::input(format!("{name} printed something other than credentials"))
            .hint("it has to print an ExecCredential as JSON, and nothing else"),
        other => Error::input(other.to_string()),
    }
}

/// Explains why a kubeconfig cannot be used, with a hint. The file holds secrets, so no part of it is quoted.
pub fn bad_kubeconfig(path: &Path, error: &KubeconfigError) -> Error {
    let file = path.display().to_string();
    let error_with_hint =
        |why: &str, hint: &str| Error::input(format!("cannot use the kubeconfig {file}: {why}")).hint(hint);
    let unusable_key = |key: &str, why: &dyn std::fmt::Display| {
        error_with_hint(
            &format!("its `{key}` cannot be used: {why}"),
            "get a new kubeconfig from the cluster's administrator",
        )
    };
    match error {
        KubeconfigError::ReadConfig(why, _) if why.kind() == ErrorKind::NotFound => {
            error_with_hint("it does not exist", "name another file with --kubeconfig")
        }
        KubeconfigError::ReadConfig(why, _) if why.kind() == ErrorKind::InvalidData => {
            error_with_hint("it is not UTF-8 text", "save it as UTF-8, or name another file with --kubeconfig")
        }
        KubeconfigError::ReadConfig(why, _) => error_with_hint(&why.to_string(), "name another file with --kubeconfig"),
        KubeconfigError::Parse(error) => {
            let problem = yaml::problem(&file, error);
            let message = Redactor::default().text(&problem.message);
            let problem = Problem { message, ..problem };
            Error::input(format!("cannot use the kubeconfig {problem}"))
                .hint("fix the file, or name another file with --kubeconfig")
        }
        KubeconfigError::MissingClusterUrl => error_with_hint(
            "the cluster of its context has no `server`",
            "set it to the URL of the API server: https://HOST:PORT",
        ),
        KubeconfigError::ParseClusterUrl(why) => {
            error_with_hint(&format!("its `server` is not a URL: {why}"), "write it as https://HOST:PORT")
        }
        KubeconfigError::ParseProxyUrl(why) => {
            error_with_hint(&format!("its `proxy-url` is not a URL: {why}"), "write it as http://HOST:PORT")
        }
        KubeconfigError::LoadClusterOfContext(name) => {
            error_with_hint(&format!("it has no cluster called `{name}`"), "fix `cluster` in the context")
        }
        KubeconfigError::LoadCertificateAuthority(why) => unusable_key("certificate-authority", why),
        KubeconfigError::LoadClientCertificate(why) => unusable_key("client-certificate", why),
        KubeconfigError::LoadClientKey(why) => unusable_key("client-key", why),
        other => error_with_hint(&other.to_string(), "check it with: kubectl config view"),
    }
}

/// The expiry date of a PEM certificate, if it has expired by `now`.
pub fn expired(pem: &[u8], now: ASN1Time) -> Option<String> {
    let (_, pem) = parse_x509_pem(pem).ok()?;
    let end = pem.parse_x509().ok()?.validity().not_after;
    (end < now).then(|| end.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io;
    use std::os::unix::process::ExitStatusExt;
    use std::process::{ExitStatus, Output};

    #[test]
    fn every_cause_has_a_message_and_a_hint() {
        let https = "https://there:6443/";
        let http = "http://there:6443/";
        let page = non_kubernetes_error(503, "<html><body>No server is available</body></html>");
        let date = Some("Jan  1 00:00:00 2020 +00:00");
        for (server, cause, expired, why, hint) in [
            (https, "EOF while parsing a value at line 1 column 0", None, "login page", "log in"),
            (https, page.as_str(), None, "load balancer does (503)", "behind it"),
            (https, "Unauthorized (401 Unauthorized)", date, "expired on Jan  1", "renew"),
            (https, "received fatal alert: CertificateExpired", date, "expired on Jan  1", "renew"),
            (https, "invalid peer certificate: Expired", None, "has expired", "renew"),
            (https, "Connection refused (os error 111)", date, "nothing is listening", "start the cluster"),
            (http, "Connection reset by peer (os error 104)", None, "TLS", "https://"),
            (http, "Client sent an HTTP request to an HTTPS server. (400)", None, "TLS", "https://"),
        ] {
            let (found, advice) = explain(server, cause, cause == page.as_str(), expired).expect(cause);
            assert!(found.contains(why) && advice.contains(hint), "{cause}: {found}; {advice}");
        }
        for cause in ["Connection reset by peer (os error 104)", "Unauthorized (401 Unauthorized)"] {
            assert_eq!(explain(https, cause, false, None), None);
        }
    }

    #[tokio::test]
    async fn unusable_kubeconfig_is_explained_without_its_secrets() {
        let config = |server: &str| {
            format!(
                "apiVersion: v1\nkind: Config\ncurrent-context: c\n\
                 users: [{{name: u, user: {{token: hunter2}}}}]\nclusters: [{{name: c, cluster: {{{server}}}}}]\n\
                 contexts: [{{name: c, context: {{cluster: c, user: u}}}}]\n"
            )
        };
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("config");
        for (text, why, hint) in [
            (None, "config: it does not exist", "--kubeconfig"),
            (Some(b"\xff\x00\xfe".to_vec()), "config: it is not UTF-8 text", "save it"),
            (Some(b"token: hunter2\nusers: 3\n".to_vec()), "config:2:8: a list is expected here", "fix the file"),
            (Some(config("server: 'https://a b'").into()), "its `server` is not a URL", "https://HOST:PORT"),
            (Some(config("").into()), "has no `server`", "https://HOST:PORT"),
        ] {
            if let Some(text) = text {
                std::fs::write(&path, text).unwrap();
            }
            let error = crate::Access::from_kubeconfig(&path).await.err().expect(why);
            assert!(error.message.contains(why) && error.hints[0].contains(hint), "{error:?}");
            assert_eq!(error.exit_code(), gauntlet_findings::ExitCode::BadInput);
            assert!(!format!("{error:?}").contains("hunter2"), "{error:?}");
        }
    }

    #[test]
    fn non_kubernetes_errors_omit_their_html() {
        for (text, expected) in [
            ("404 page not found\n", "404 page not found (500)"),
            ("", "an empty answer (500)"),
            ("<!DOCTYPE html>", "it answers with an HTML page, as a proxy or load balancer does (500)"),
        ] {
            assert_eq!(non_kubernetes_error(500, text), expected);
        }
    }

    #[test]
    fn credential_program_is_named_and_its_output_is_hidden() {
        let program = |hint: Option<&str>| ExecConfig {
            command: Some("aws".to_owned()),
            install_hint: hint.map(str::to_owned),
            ..ExecConfig::default()
        };
        let run = |stderr: &str| AuthError::AuthExecRun {
            cmd: "KEY=hunter2 aws".to_owned(),
            out: Box::new(Output {
                status: ExitStatus::from_raw(255 << 8),
                stdout: b"hunter2".into(),
                stderr: stderr.into(),
            }),
        };
        let missing = || AuthError::AuthExecStart(io::Error::from(ErrorKind::NotFound));
        for (error, install, why, hint) in [
            (missing(), None, "`aws` is not installed", "install it"),
            (missing(), Some("brew install awscli\n"), "`aws` is not installed", "brew install awscli"),
            (
                run("\nToken has expired, run aws sso login\n\n"),
                None,
                "failed: Token has expired, run aws sso login",
                "log in",
            ),
            (run(""), None, "`aws` failed: exit status: 255", "log in"),
        ] {
            let explained = no_credentials(&error, Some(&program(install)));
            assert!(explained.message.ends_with(why) && explained.hints[0].contains(hint), "{explained:?}");
            assert!(!format!("{explained:?}").contains("hunter2"), "{explained:?}");
        }
    }

    #[test]
    fn expired_certificate_is_reported_with_its_date() {
        let mut params = rcgen::CertificateParams::default();
        params.not_after = rcgen::date_time_ymd(2020, 1, 1);
        let pem = params.self_signed(&rcgen::KeyPair::generate().unwrap()).unwrap().pem();
        assert!(expired(pem.as_bytes(), ASN1Time::now()).is_some_and(|date| date.contains("2020")));
        assert_eq!(expired(pem.as_bytes(), ASN1Time::from_timestamp(0).unwrap()), None);
        assert_eq!(expired(b"no certificate", ASN1Time::now()), None);
    }
}
