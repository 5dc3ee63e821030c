//! Tests how a response is reduced to the fields that were recorded.

use serde_json::{Value, json};

use crate::golden::rules::shape::*;

fn answer() -> Value {
    json!({
        "metadata": {"name": "p", "managedFields": [1]},
        "items": [{"n": 1, "x": 1}, {"n": 2, "x": 2}, {"n": 3}]
    })
}

fn answers_are_cut_down_as_the_step_says() {
    for (step, expected) in [
        (json!({"pick": ["/metadata/name"]}), json!({"metadata": {"name": "p"}})),
        (json!({"pick": ["/items/*/x"]}), json!({"items": [{"x": 1}, {"x": 2}]})),
        (json!({"pick": ["/items/[n=2]/x"]}), json!({"items": [{"x": 2}]})),
        (json!({"pick": ["/nothing"]}), json!({})),
        (json!({"pick": ["/metadata/name"], "mask": ["/metadata/name"]}), json!({"metadata": {"name": "<any>"}})),
        (json!({"pick": ["/metadata/managedFields"]}), json!({})),
    ] {
        assert_eq!(shape(&step, &answer()), expected, "{step}");
    }
}

fn an_empty_list_is_kept_where_it_is_picked_from() {
    assert_eq!(shape(&json!({"pick": ["/items/*/x"]}), &json!({"items": []})), json!({"items": []}));
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![answers_are_cut_down_as_the_step_says, an_empty_list_is_kept_where_it_is_picked_from]
}
