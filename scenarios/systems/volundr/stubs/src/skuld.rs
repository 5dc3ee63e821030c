//! The stub for Skuld, the broker of one session. Each message is stored as a file on the session's volume. So losing
//! the volume loses the messages, and the stub accepts no message while it cannot write to the volume.
//!
//! | request, on 8081 | does |
//! |---|---|
//! | `POST /messages` | accepts a message once its file is synced |
//! | `GET /messages/{id}` | reports it as stored, or responds with 404 |
//! | anything else | as the general listener |

use axum::body::Bytes;
use axum::extract::Path as UrlPath;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use axum::{Json, Router};
use gauntlet_agent::jobs;
use serde_json::{Value, json};
use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;

/// The name of the stub in a contract.
pub const SKULD: &str = "volundr-skuld";

/// Where the session's volume is mounted.
const VOLUME: &str = "/session";

type Answer = Result<Json<Value>, (StatusCode, String)>;

/// Runs the broker until TERM.
pub fn run_skuld() -> ExitCode {
    stub_support::serve(SKULD, &[8081], |_| {
        Ok(Router::new().route("/messages", post(accept)).route("/messages/{id}", get(show)))
    })
}

async fn accept(headers: HeaderMap, message: Bytes) -> Answer {
    let id = jobs::id_of(&headers).map_err(|why| (StatusCode::BAD_REQUEST, why.to_string()))?;
    let answer = Json(json!({"id": id}));
    let stored = tokio::task::spawn_blocking(move || store(Path::new(VOLUME), &id, &message)).await;
    stored.map_err(io::Error::from).flatten().map_err(unavailable)?;
    Ok(answer)
}

async fn show(UrlPath(id): UrlPath<String>) -> Answer {
    match is_stored(Path::new(VOLUME), &id).map_err(unavailable)? {
        true => Ok(Json(json!({"id": id, "state": "stored", "ends": 1}))),
        false => Err((StatusCode::NOT_FOUND, "there is no such message".to_owned())),
    }
}

fn unavailable(error: io::Error) -> (StatusCode, String) {
    (StatusCode::SERVICE_UNAVAILABLE, format!("cannot use {VOLUME}: {error}"))
}

/// Writes the file of a message, and syncs it and its directory entry.
fn store(volume: &Path, id: &str, message: &[u8]) -> io::Result<()> {
    let mut file = File::create(volume.join(id))?;
    file.write_all(message)?;
    file.sync_all()?;
    File::open(volume)?.sync_all()
}

fn is_stored(volume: &Path, id: &str) -> io::Result<bool> {
    Ok(jobs::is_word(id) && volume.join(id).try_exists()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_found_on_the_volume_that_it_was_stored_on() {
        let volume = tempfile::tempdir().unwrap();
        let other = tempfile::tempdir().unwrap();
        store(volume.path(), "m-1", b"hello").unwrap();
        for (directory, id, expected) in [(&volume, "m-1", true), (&volume, "..", false), (&other, "m-1", false)] {
            assert_eq!(is_stored(directory.path(), id).unwrap(), expected, "{id}");
        }
        assert!(store(&volume.path().join("not-mounted"), "m-2", b"").is_err());
    }
}
