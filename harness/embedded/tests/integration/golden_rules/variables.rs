//! Tests the variables that stand for values which differ from run to run.

use crate::golden::rules::variables::*;
use serde_json::json;

fn names_are_filled_in_and_taken_out_again() {
    let mut variables = Variables::new("g-1", Some("node-1")).expect("patterns");
    variables.save("uid", "u".into());
    let request = json!({"{ns}": ["node-11 {node1}, {node1}", "{uid}", "{other}"]});
    let filled = variables.fill_value(&request);
    assert_eq!(filled, json!({"g-1": ["node-11 node-1, node-1", "u", "{other}"]}));
    assert_eq!(variables.strip(&filled), json!({"{ns}": ["node-11 {node1}, {node1}", "u", "{other}"]}));
}

fn nodes_stay_where_the_file_names_none() {
    let variables = Variables::new("g-1", None).expect("patterns");
    assert_eq!(variables.strip(&json!("node-1 in g-1")), json!("node-1 in {ns}"));
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![names_are_filled_in_and_taken_out_again, nodes_stay_where_the_file_names_none]
}
