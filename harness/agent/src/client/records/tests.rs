//! Tests the records client against a small API on loopback, together with the checker of its history.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use axum::{Json, Router};
use gauntlet_histories::checkers::earlier_records;
use gauntlet_histories::checkers::records::{self, Report};
use gauntlet_histories::checkers::shared::{self, Consistency};
use gauntlet_histories::history::{Attempt, History};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::{EarlierRecords, RecordsClient};
use crate::client::recorder::Recorder;
use crate::client::{Client, Config};

#[derive(Default)]
struct Notes {
    texts: Vec<Option<String>>,
    logins: u32,
}

type Shared = Arc<Mutex<Notes>>;

async fn log_in(State(notes): State<Shared>, form: String) -> ([(&'static str, &'static str); 1], Json<Value>) {
    assert_eq!(form, "password=a%26b");
    let mut notes = notes.lock().unwrap();
    notes.logins += 1;
    ([("set-cookie", "session=open; Path=/")], Json(json!({"token": format!("secret-{}", notes.logins)})))
}

async fn write(State(notes): State<Shared>, headers: HeaderMap, Json(note): Json<Value>) -> (StatusCode, String) {
    let mut notes = notes.lock().unwrap();
    let token = headers["x-token"].to_str().unwrap();
    match note["text"].as_str() {
        _ if token != format!("secret-{}", notes.logins) || headers["cookie"] != "session=open" => {
            (StatusCode::UNAUTHORIZED, String::new())
        }
        None => (StatusCode::BAD_REQUEST, format!("{token} sent no text")),
        Some(text) => {
            notes.texts.push(Some(text.to_owned()));
            (StatusCode::CREATED, json!({"id": notes.texts.len()}).to_string())
        }
    }
}

async fn read(State(notes): State<Shared>, Path(id): Path<usize>) -> Result<Json<Value>, StatusCode> {
    let text = notes.lock().unwrap().texts.get(id - 1).cloned().flatten();
    text.map(|text| Json(json!({"text": text}))).ok_or(StatusCode::NOT_FOUND)
}

/// Changes a note in the way that the path names.
async fn change(State(notes): State<Shared>, Path((id, how)): Path<(usize, String)>, body: String) -> StatusCode {
    let mut notes = notes.lock().unwrap();
    let Some(text) = notes.texts[id - 1].clone() else { return StatusCode::NOT_FOUND };
    let (previous, value) = body.split_once(' ').unwrap_or(("", &body));
    notes.texts[id - 1] = match how.as_str() {
        "swap" if previous != text => return StatusCode::CONFLICT,
        "swap" | "set" => Some(value.to_owned()),
        "add" => Some(text + value),
        "delete" => None,
        _ => Some(text),
    };
    StatusCode::OK
}

/// Checks that a note exists, waits 100 ms, and then writes the note. An `upsert` skips the check.
async fn save(State(notes): State<Shared>, Path((id, how)): Path<(usize, String)>, body: String) -> StatusCode {
    if how != "upsert" && notes.lock().unwrap().texts[id - 1].is_none() {
        return StatusCode::NOT_FOUND;
    }
    tokio::time::sleep(Duration::from_millis(100)).await;
    notes.lock().unwrap().texts[id - 1] = Some(body);
    StatusCode::OK
}

/// Lists the notes. The response contains each note's text twice, and echoes the search query.
async fn list(State(notes): State<Shared>, Query(query): Query<HashMap<String, String>>) -> Json<Value> {
    let notes = notes.lock().unwrap();
    let found = notes.texts.iter().flatten().filter(|text| query.get("text").is_none_or(|wanted| wanted == *text));
    let page: usize = query.get("page").map_or(1, |page| page.parse().unwrap());
    Json(
        json!({"query": query, "notes": found.skip(page * 7 - 7).take(7).map(|text| [text, text]).collect::<Vec<_>>()}),
    )
}

/// Runs the client and checks its history. `changes` overrides some of the default request templates. `meanwhile`
/// modifies the stored notes once ten notes have been written.
async fn run(changes: Value, meanwhile: fn(&mut Notes)) -> anyhow::Result<Report> {
    Ok(records::check(&history(changes, meanwhile, 40).await?, 20, false))
}

async fn history(changes: Value, meanwhile: fn(&mut Notes), until: usize) -> anyhow::Result<History> {
    session(Default::default(), changes, meanwhile, until).await
}

/// Runs one session. The client stops once it has added `until` notes.
async fn session(
    (notes, earlier): (Shared, EarlierRecords),
    changes: Value,
    meanwhile: fn(&mut Notes),
    until: usize,
) -> anyhow::Result<History> {
    let _ = rustls::crypto::ring::default_provider().install_default();
    let before = notes.lock().unwrap().texts.len();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let router = Router::new().route("/login", post(log_in)).route("/notes", post(write).get(list));
    let router = router
        .route("/notes/{id}", get(read))
        .route("/notes/{id}/{how}", post(change).put(save))
        .with_state(notes.clone());
    let site = format!("http://web:{}/", listener.local_addr()?.port());
    let _server = tokio_util::task::AbortOnDropHandle::new(tokio::spawn(async { axum::serve(listener, router).await }));
    let mut templates = json!({"name": "notes", "writes_per_second": 200, "visible_within_ms": 0,
        "write": {"post": "SITEnotes", "json": {"text": "{value}"}, "id": "/id"},
        "read": {"get": "SITEnotes/{id}", "value": "/text"},
        "list": {"get": "SITEnotes?page={page}"}});
    templates.as_object_mut().unwrap().extend(changes.as_object().cloned().unwrap_or_default());
    let login = json!({"post": "SITElogin", "form": {"password": "a&b"}, "save": {"token": "/token"}, "login": true});
    let api = json!({"addresses": {"web": "127.0.0.1"}, "headers": {"X-Token": "{token}"}, "prepare": [login]});
    let text = json!({"op_timeout_ms": 30_000, "api": api, "records": templates}).to_string().replace("SITE", &site);
    let config: Config = serde_json::from_str(&text)?;
    let directory = tempfile::tempdir()?;
    let client = Arc::new(RecordsClient::new(&config, earlier, &[])?);
    let running = CancellationToken::new();
    let recorder = Arc::new(Recorder::create(directory.path(), "c")?);
    let workers = client.clone().start(recorder.clone(), running.clone(), Duration::from_secs(30)).await?;
    for (count, change) in [(before + 10, meanwhile), (before + until, |_| {})] {
        let enough = || async { (notes.lock().unwrap().texts.len() >= count).then_some(()).ok_or("too few notes") };
        crate::lifecycle::retry_until_reached("notes", Duration::from_secs(60), &running, enough).await?;
        change(&mut notes.lock().unwrap());
    }
    running.cancel();
    workers.join_all().await.into_iter().collect::<anyhow::Result<()>>()?;
    client.verify(&recorder).await?;
    recorder.history()
}

fn counts(report: &Report) -> [usize; 3] {
    [&report.lost, &report.wrong, &report.duplicated].map(|found| found.anomalies.len())
}

#[tokio::test]
async fn a_session_answers_for_the_earlier_records_that_were_intact_when_it_began() {
    let lasting = <(Shared, EarlierRecords)>::default();
    let harm_oldest = |notes: &mut Notes| notes.texts[..30].fill(Some("other".into()));
    let sessions: [(fn(&mut Notes), _); 3] = [(|_| {}, (0, 0)), (harm_oldest, (8, 8)), (|_| {}, (8, 0))];
    for (meanwhile, expected) in sessions {
        let history = session(lasting.clone(), json!({"list": null}), meanwhile, 40).await.unwrap();
        let report = earlier_records::check(&history);
        assert_eq!((report.read, report.wrong.len()), expected);
        assert_eq!(counts(&records::check(&history, 20, false)), [0; 3]);
    }
}

#[tokio::test]
async fn races_fail_no_request_and_show_stale_reads_lost_updates_and_deleted_records() {
    for (update, body, appends, delete, expected) in [
        ("set", "{value}", false, "delete", [false; 3]),
        ("add", "{value}", true, "delete", [false; 3]),
        ("swap", "{previous} {value}", false, "delete", [false; 3]),
        ("set", "{previous} {value}", false, "delete", [false, true, false]),
        ("ignore", "{value}", false, "ignore", [true, false, true]),
    ] {
        let changes = json!({"update_appends": appends, "list": null,
            "update": {"post": format!("SITEnotes/{{id}}/{update}"), "body": body},
            "delete": {"post": format!("SITEnotes/{{id}}/{delete}")}});
        let history = history(changes, |_| {}, 120).await.unwrap();
        let report = shared::check(&history, Consistency::Linearizable);
        let found = [&report.stale, &report.lost_updates, &report.undeleted].map(|check| !check.anomalies.is_empty());
        assert_eq!((found, report.anomalies().is_empty()), (expected, expected == [false; 3]), "{update}: {report:?}");
        assert!(history.attempts.iter().all(Attempt::is_ok) && report.deleted > 0 && report.insufficient.is_empty());
    }
}

#[tokio::test]
async fn an_update_beside_a_delete_may_create_the_record_again_only_if_one_after_a_delete_does() {
    for (update, is_correct) in [("upsert", true), ("existing", false)] {
        let changes = json!({"list": null, "delete": {"post": "SITEnotes/{id}/delete"},
            "update": {"put": format!("SITEnotes/{{id}}/{update}"), "body": "{value}"}});
        let report = shared::check(&history(changes, |_| {}, 300).await.unwrap(), Consistency::Current);
        assert_eq!(report.anomalies(), report.undeleted.anomalies, "{update}");
        assert_eq!(report.anomalies().is_empty(), is_correct, "{update}");
    }
}

#[tokio::test]
async fn a_correct_api_is_clean_also_if_its_session_ends() {
    let report = run(json!({}), |notes| notes.logins += 1).await.unwrap();
    assert_eq!(
        (report.conclude(), report.insufficient_list),
        (gauntlet_histories::checkers::Conclusion::Clean, vec![])
    );
}

#[tokio::test]
async fn lost_wrong_and_duplicated_records_are_found_with_pages_and_with_a_search() {
    let damage = |notes: &mut Notes| {
        (notes.texts[2], notes.texts[3]) = (None, Some("other".to_owned()));
        notes.texts.push(notes.texts[4].clone());
    };
    let search = json!({"list": {"get": "SITEnotes?text={value}"}});
    let (paged, searched) = tokio::join!(run(json!({}), damage), run(search, damage));
    assert_eq!([counts(&paged.unwrap()), counts(&searched.unwrap())], [[1, 1, 1]; 2]);
}

#[tokio::test]
async fn a_template_that_does_not_work_is_named_with_its_request_and_response_and_without_secrets() {
    let write = |json: Value, id: &str| json!({"write": {"post": "SITEnotes", "json": json, "id": id}});
    for (changes, expected) in [
        (
            write(json!({"txt": "{value}"}), "/id"),
            ["`write` does not work: POST", r#"{"txt":"gauntlet-"#, "400 `{token} sent"],
        ),
        (write(json!({"text": "{value}"}), "/key"), ["`write`", r#"201 `{"id":1}`"#, "nothing at `/key`"]),
        (
            json!({"read": {"get": "SITEnotes/{id}", "value": "/txt"}}),
            ["`read` does not find", "/notes/1", "at `/txt`"],
        ),
        (json!({"read": {"get": "SITEnotes?text={value}"}}), ["never written", "?text=gauntlet-", "200"]),
    ] {
        let error = format!("{:#}", run(changes, |_| {}).await.unwrap_err());
        assert!(expected.iter().all(|part| error.contains(part)) && !error.contains("secret-"), "{error}");
    }
}

#[tokio::test]
async fn a_write_that_is_refused_with_401_is_a_wrong_answer() {
    let history = history(json!({"list": null}), |notes| notes.logins += 1, 40).await.unwrap();
    let failed: Vec<&Attempt> = history.attempts.iter().filter(|attempt| !attempt.is_ok()).collect();
    assert!(!failed.is_empty() && failed.iter().all(|attempt| attempt.is_wrong_answer()), "{failed:?}");
}
