//! Tests that the command line keeps the values of a chart out of its errors, and asks for those that a report has
//! withheld. What an error does quote is no command to CI.

use crate::support::{Place, assert_says};

fn chart(template: &str) -> Place {
    Place::with_files(&[
        ("till/Chart.yaml", "{apiVersion: v2, name: till, version: 1.0.0}"),
        ("till/templates/all.yaml", template),
        ("values.yaml", "ring: {second: nougat}"),
    ])
}

fn an_error_of_helm_names_the_key_without_its_value() {
    let place = chart(r#"{{ fail (printf "ring.first is %s and %s" .Values.ring.first .Values.ring.second) }}"#);
    let ended = place.gauntlet(&["lint", "till", "--rules-only", "--set", "ring.first=marzipan", "-f", "values.yaml"]);
    assert_says(&ended, 2, &["ring.first is REDACTED and REDACTED"]);
}

fn a_command_from_a_report_is_refused_until_it_has_its_values() {
    let ended = chart("").gauntlet(&["run", "till", "--set", "replicas=2,ring.first=REDACTED"]);
    assert_says(
        &ended,
        2,
        &["REDACTED in place of the values of ring.first", "pass the values of the first run again"],
    );
}

fn an_invalid_value_is_no_command_to_ci() {
    let ended = chart("").gauntlet(&["run", "till", "--seed", "##[group]x"]);
    ended.assert_stderr(2, &[r"#\u0023[group]x"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        an_error_of_helm_names_the_key_without_its_value,
        a_command_from_a_report_is_refused_until_it_has_its_values,
        an_invalid_value_is_no_command_to_ci,
    ]
}
