//! The phrases with which programs, runtimes and databases report each kind of error. All text here is in lower case.

use super::Symptom;

/// The first entry with a phrase of the line decides.
const PHRASES: [(Symptom, &[&str]); 8] = [
    // These contain phrases of the entries below.
    (Symptom::Rejected, &["valid json", "in json", "of json", "(publickey", "role \"", "database \""]),
    (
        Symptom::Schema,
        &[
            "already exists",
            "column \"",
            "duplicate column",
            "duplicate entry",
            "duplicate key",
            "no such column",
            "no such table",
            "permission denied for ",
            "relation \"",
            "sqlstate[42",
            "unknown column",
            "violates ",
            "' doesn't exist",
        ],
    ),
    (
        Symptom::Broken,
        &[
            "cannot find module",
            "cannot find package",
            "cannot load such file",
            "classnotfoundexception",
            "command not found",
            "could not find or load main class",
            "error in your sql syntax",
            "error while loading shared libraries",
            "exec format error",
            "executable file not found",
            "flag provided but not defined",
            "importerror",
            "indentationerror",
            "invalid option",
            "modulenotfounderror",
            "nameerror",
            "no module named",
            "noclassdeffounderror",
            "nosuchmethoderror",
            "referenceerror",
            "syntax error",
            "syntaxerror",
            "unable to access jarfile",
            "undefined symbol",
            "unknown flag",
            "unknown option",
            "unrecognized arguments",
            "unrecognized option",
            "unsupportedclassversionerror",
        ],
    ),
    (Symptom::Forbidden, &["address already in use", "eaddrinuse", "permission denied", "read-only file system"]),
    (
        Symptom::Unreachable,
        &[
            "bad address",
            "connection refused",
            "could not resolve",
            "could not translate host",
            "eai_again",
            "econnrefused",
            "enotfound",
            "is unreachable",
            "name or service not known",
            "name resolution",
            "no route to host",
            "no such host",
            "nxdomain",
            "unknown host",
            "unknownhostexception",
        ],
    ),
    (Symptom::Other, &["nil pointer", "nullpointerexception", "out of range", "segmentation fault"]),
    (
        Symptom::Rejected,
        &[
            "access denied",
            "auth",
            "base64",
            "certificate",
            "cipher",
            "credential",
            "decod",
            "decrypt",
            "forbidden",
            "invalid",
            "licen",
            "log in",
            "login",
            "malformed",
            "must be",
            "not valid",
            "numberformat",
            "padding",
            "pars",
            "passphrase",
            "passw",
            "secret",
            "signature",
            "token",
            "too long",
            "too short",
            "unknown database",
            "unmarshal",
            "valueerror",
            "wrongpass",
        ],
    ),
    (
        Symptom::Waiting,
        &[
            "broken pipe",
            "cannot connect",
            "can't connect",
            "clusterdown",
            "connection closed",
            "connection error",
            "connection failed",
            "connection reset",
            "connectionerror",
            "could not connect",
            "deadline exceeded",
            "failed to connect",
            "failed to download",
            "failed to fetch",
            "fetch failed",
            "gave up",
            "giving up",
            "is loading",
            "is starting",
            "no leader",
            "no response",
            "not ready",
            "not reachable",
            "quorum",
            "timed out",
            "timeouterror",
            "timeoutexception",
            "unable to connect",
            "unavailable",
            "waiting for",
        ],
    ),
];

/// Whole words, for those that are also parts of unrelated words or names.
const WORDS: [(Symptom, &[&str]); 2] = [
    (
        Symptom::Rejected,
        &[
            "401",
            "403",
            "bytes",
            "characters",
            "format",
            "hex",
            "jwt",
            "key",
            "keys",
            "length",
            "pem",
            "ssl",
            "tls",
            "x509",
        ],
    ),
    (Symptom::Waiting, &["connect", "connecting", "connection", "download", "eof", "reach", "timeout"]),
];

/// What comes before the status in the messages of the kubelet, `curl` and `wget`.
const BEFORE_STATUS: [&str; 5] =
    ["statuscode: ", "returned error: http/1.1 ", "returned error: http/1.0 ", "returned error: ", "error "];

/// The kind of error that the line reports, provided that it reports one.
pub(super) fn symptom(line: &str) -> Option<Symptom> {
    if line.contains("sh: ") && line.trim_end().ends_with(": not found") {
        return Some(Symptom::Broken);
    }
    if let Some((symptom, _)) = PHRASES.iter().find(|(_, phrases)| has_any(line, phrases)) {
        return Some(*symptom);
    }
    WORDS.iter().find(|(_, known)| words(line).any(|word| known.contains(&word))).map(|(symptom, _)| *symptom)
}

/// The HTTP status that a probe reports.
pub(super) fn http_status(output: &str) -> Option<u16> {
    let mut statuses =
        BEFORE_STATUS.iter().filter_map(|before| words(output.split_once(before)?.1).next()?.parse().ok());
    statuses.find(|status| (100..600).contains(status))
}

pub(super) fn has_any(line: &str, phrases: &[&str]) -> bool {
    phrases.iter().any(|phrase| line.contains(phrase))
}

pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty())
}
