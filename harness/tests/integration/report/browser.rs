//! Tests the HTML report in a real browser: a recorded run with a failed promise loads without console output, its
//! links resolve, its content matches the events, and keyboard controls work.
//!
//! Chromium is installed where that is possible; elsewhere these tests are ignored.

use super::chromium::{self, Loaded, report, with_script};
use super::records;
use gauntlet_recording::event::Event;
use serde_json::Value;
use std::collections::BTreeSet;

/// Loads the HTML report of the recorded run in a browser, with `script` appended to the page.
fn load(script: &str) -> Loaded {
    chromium::load(&with_script(&report(&records()), script))
}

/// All values of an attribute in the document.
fn attributes(dom: &str, name: &str) -> Vec<String> {
    let wanted = format!(" {name}=\"");
    dom.split(&wanted).skip(1).filter_map(|rest| Some(rest.split_once('"')?.0.to_owned())).collect()
}

fn an_error_on_the_console_would_be_seen() {
    let loaded = load("throw new Error('on purpose')");
    assert!(loaded.console.iter().any(|line| line.contains("on purpose")), "{:?}", loaded.console);
}

fn links_lead_to_elements_of_the_html_report_or_files_of_the_run() {
    let loaded = load("");
    let ids: BTreeSet<String> = attributes(&loaded.dom, "id").into_iter().collect();
    let files: BTreeSet<String> = records()
        .into_iter()
        .filter_map(|record| match record.event {
            Event::DiagnosticsCollected { file, .. } => Some(file.path),
            _ => None,
        })
        .chain(["events.jsonl".to_owned(), "junit.xml".to_owned(), "data:,".to_owned()])
        .collect();
    let links = attributes(&loaded.dom, "href");
    assert!(links.len() > 20, "{links:?}");
    for link in links {
        match link.strip_prefix('#') {
            Some(id) => assert!(ids.contains(id), "#{id} is nowhere"),
            None => assert!(files.contains(&link), "{link} is no file of the run"),
        }
    }
}

fn every_citation_links_to_its_passage() {
    let script = "const cited = [...document.querySelectorAll('cite')].map((cite) => {
          const link = cite.querySelector('a'), target = link && document.querySelector(`.passage[id='${link.hash.slice(1)}']`);
          return { link: link?.hash, within: cite.closest('section')?.className, says: target?.textContent };
        });
        document.body.dataset.cited = JSON.stringify(cited)";
    let cited = load(script).json("cited");
    let cited = cited.as_array().unwrap();
    for one in cited {
        assert!(one["says"].as_str().is_some_and(|says| says.contains("Source: ")), "{one}");
    }
    for within in ["failures", "scenario failed"] {
        assert!(cited.iter().any(|one| one["within"] == *within), "no citation within {within}: {cited:?}");
    }
    let checks = records().into_iter().find_map(|record| match record.event {
        Event::ScenarioFinished { observations, .. } => Some(observations.checks.len()),
        _ => None,
    });
    let in_checks = cited.iter().filter(|one| one["within"] == *"scenario failed").count();
    assert_eq!(Some(in_checks), checks, "one for each check of the scenario's own table");
}

fn metrics_on_the_html_report_equal_those_of_the_events() {
    let loaded = load("");
    let mut metrics = Vec::new();
    for record in records() {
        if let Event::ScenarioFinished { observations, .. } = record.event {
            metrics.extend(observations.all_metrics().iter().map(|metric| metric.value));
        }
    }
    let shown: Vec<f64> =
        loaded.dom.split("<data value=\"").skip(1).filter_map(|rest| rest.split_once('"')?.0.parse().ok()).collect();
    assert!(!metrics.is_empty());
    assert_eq!(shown.len(), metrics.len());
    for (shown, metric) in shown.iter().zip(metrics) {
        assert!((shown - metric).abs() < 0.001, "{shown} is not {metric}");
    }
}

fn every_chart_has_labels() {
    let listen = "<script>const draw = CanvasRenderingContext2D.prototype.fillText;
        CanvasRenderingContext2D.prototype.fillText = function (text, ...rest) {
          if (text) (this.canvas.labels ??= []).push(text);
          return draw.call(this, text, ...rest);
        };
        setTimeout(() => {
          const canvases = [...document.querySelectorAll('.timeline canvas')];
          document.body.dataset.labels = JSON.stringify(canvases.map((canvas) => (canvas.labels ?? []).length));
        }, 2000);</script><script>";
    let page = report(&records()).replacen("<script>", listen, 1);
    let counts = chromium::load(&page).json("labels");
    let counts: Vec<u64> = counts.as_array().unwrap().iter().filter_map(Value::as_u64).collect();
    assert!(counts.len() > 4 && counts.iter().all(|labels| *labels > 0), "labels on each chart: {counts:?}");
}

fn the_html_report_loads_without_errors_and_draws_what_the_clients_recorded() {
    let script = "const t = Gauntlet.timelines[0]; document.body.dataset.charts = JSON.stringify({
        drawn: t.charts.map((chart) => chart.data.slice(1).map((list) => list.reduce((sum, n) => sum + (n || 0), 0))),
        pods: document.querySelectorAll('.tracks rect.pod').length, faults: document.querySelectorAll('.tracks rect.fault').length,
        moments: document.querySelectorAll('.tracks .moment-line:not(.found)').length })";
    let loaded = load(script);
    assert_eq!(loaded.console, Vec::<String>::new());
    assert!(loaded.dom.contains("data-ready=\"yes\""), "the script did not finish");
    let seen = loaded.json("charts");
    let succeeded = |wanted: &str| {
        let series = records().into_iter().filter_map(move |record| match record.event {
            Event::ClientSeries { series, .. } if series.group.is_none() => Some(series),
            _ => None,
        });
        series.filter(|series| series.client == wanted).flat_map(|series| series.ok).sum::<u32>()
    };
    let drawn: Vec<f64> = seen["drawn"].as_array().unwrap().iter().filter_map(|chart| chart[0].as_f64()).collect();
    for client in ["redis", "nats", "jobs"] {
        assert!(succeeded(client) > 100);
        assert!(drawn.contains(&f64::from(succeeded(client))), "{client}: {} in {drawn:?}", succeeded(client));
    }
    assert_eq!((seen["faults"].as_u64(), seen["moments"].as_u64()), (Some(1), Some(1)), "{seen}");
    assert!(seen["pods"].as_u64().unwrap() > 5, "{seen}");
}

fn keys_move_and_zoom_the_timeline() {
    let script = "const t = Gauntlet.timelines[0];
        const press = (key, shiftKey) => t.stage.dispatchEvent(new KeyboardEvent('keydown', { key, shiftKey, bubbles: true }));
        const length = () => t.view.to - t.view.from;
        const seen = { whole: length() };
        press('b'); seen.moment = t.cursor; seen.readout = t.readout.textContent; seen.near = length();
        press('+'); seen.closer = length();
        press('ArrowRight'); seen.moved = t.cursor;
        press('0'); seen.again = length();
        document.body.dataset.keys = JSON.stringify(seen);";
    let loaded = load(script);
    assert_eq!(loaded.console, Vec::<String>::new());
    let seen = loaded.json("keys");
    let number = |name: &str| seen[name].as_f64().unwrap();
    let mut zero_ms = 0;
    let mut moment_ms = 0;
    for record in records() {
        match record.event {
            Event::FaultInjecting { .. } => zero_ms = record.at_ms,
            Event::Checked { result, .. } => moment_ms = result.moment.map_or(moment_ms, |moment| moment.at_ms),
            _ => {}
        }
    }
    assert!((number("moment") - (moment_ms - zero_ms) as f64).abs() < 1.0, "{seen}");
    assert!(seen["readout"].as_str().unwrap().starts_with("+12.0 s"), "{seen}");
    assert!(number("near") < number("whole") && number("closer") < number("near"), "{seen}");
    assert!(number("moved") > number("moment"), "{seen}");
    assert!((number("again") - number("whole")).abs() < 1.0, "{seen}");
}

fn diagnostics_can_be_searched() {
    let script = "const field = document.querySelector('.search input'); field.value = 'redis';
        field.dispatchEvent(new Event('input'));
        document.body.dataset.search = JSON.stringify({ output: document.querySelector('.search output').textContent,
            hits: document.querySelectorAll('.hits li').length, marks: document.querySelectorAll('.hits mark').length });";
    let seen = load(script).json("search");
    let mut lines = 0;
    for record in records() {
        if let Event::DiagnosticsCollected { file, .. } = record.event {
            lines += file.excerpt.split('\n').filter(|line| line.to_lowercase().contains("redis")).count();
        }
    }
    assert!(lines > 0);
    assert!(seen["output"].as_str().unwrap().starts_with(&format!("{lines} lines in ")), "{lines}: {seen}");
    assert_eq!(seen["hits"], seen["marks"]);
}

fn a_search_says_how_much_was_searched_and_where_the_rest_is() {
    let script = "const field = document.querySelector('.scenario .search input'), searched = document.querySelector('.scenario .searched');
        const say = (text) => { field.value = text; field.dispatchEvent(new Event('input')); return { open: searched.open, hidden: searched.hidden }; };
        const seen = { idle: searched.hidden, found: say('redis'), none: say('nowhere to be found') };
        seen.output = document.querySelector('.scenario .search output').textContent;
        seen.parts = [...searched.querySelectorAll('li')].map((part) => [part.textContent, part.querySelector('a').getAttribute('href')]);
        document.body.dataset.searched = JSON.stringify(seen);";
    let seen = load(script).json("searched");
    assert_eq!(seen["output"], "0 lines in 0 files (some files are shortened)");
    let states = serde_json::json!([true, { "open": false, "hidden": false }, { "open": true, "hidden": false }]);
    assert_eq!(serde_json::json!([seen["idle"], seen["found"], seen["none"]]), states);
    let parts = seen["parts"].as_array().unwrap();
    let truncated = records().into_iter().filter_map(|record| match record.event {
        Event::DiagnosticsCollected { scenario: Some(_), file } if file.truncated => Some(file.path),
        _ => None,
    });
    assert_eq!(parts.iter().filter_map(|part| part[1].as_str()).collect::<Vec<_>>(), truncated.collect::<Vec<_>>());
    let pods = parts.iter().find(|part| part[1].as_str().unwrap().ends_with("cordum.pods.json")).unwrap();
    let text = pods[0].as_str().unwrap();
    assert!(text.starts_with("searched ") && text.contains(" of 195.7 KiB of cordum.pods.json"), "{text}");
}

/// Nothing is wider than a phone screen, so there is no horizontal scrolling.
fn the_html_report_fits_a_phone() {
    let seen = chromium::load_at_width(&report(&records()), 390).json("width");
    assert!(seen["page"].as_f64().unwrap() <= 390.0, "{seen}");
    assert!(
        seen["pods"].as_f64().unwrap() > 5.0 && seen["charts"].as_f64().unwrap() > 4.0,
        "nothing was drawn: {seen}"
    );
    let drawn = seen["drawn"].as_f64().unwrap();
    assert!(drawn > 300.0 && drawn <= 390.0, "{seen}");
}

pub fn tests() -> Vec<live_test::Test> {
    let tests = live_test::tests![
        #[slow]
        an_error_on_the_console_would_be_seen,
        #[slow]
        links_lead_to_elements_of_the_html_report_or_files_of_the_run,
        #[slow]
        every_citation_links_to_its_passage,
        #[slow]
        metrics_on_the_html_report_equal_those_of_the_events,
        #[slow]
        every_chart_has_labels,
        the_html_report_loads_without_errors_and_draws_what_the_clients_recorded,
        #[slow]
        keys_move_and_zoom_the_timeline,
        #[slow]
        diagnostics_can_be_searched,
        #[slow]
        a_search_says_how_much_was_searched_and_where_the_rest_is,
        #[slow]
        the_html_report_fits_a_phone,
    ];
    // A browser keeps a processor busy.
    tests.into_iter().map(live_test::Test::busy).collect()
}
