//! Compares PromQL expressions. Two expressions are the same if they differ only in white space, in their quotes, or in
//! how the final threshold is written, such as `2 * 1024^2` and `2097152`.

pub fn is_same(one: &str, other: &str) -> bool {
    normalize(one) == normalize(other)
}

fn normalize(expression: &str) -> String {
    let parts = expression.split(['"', '\'']).enumerate();
    let parts = parts.map(|(at, part)| if at % 2 == 0 { part.split_whitespace().collect() } else { part.to_owned() });
    let text = parts.collect::<Vec<String>>().join("\"");
    let (compared, threshold) = text.split_at(text.rfind(['<', '>', '=']).map_or(0, |at| at + 1));
    let power = |factor: &str| {
        let (base, exponent) = factor.split_once('^').unwrap_or((factor, "1"));
        Some(base.parse::<f64>().ok()?.powf(exponent.parse().ok()?))
    };
    match threshold.split('*').map(power).product::<Option<f64>>() {
        Some(number) => format!("{compared}{number}"),
        None => text,
    }
}
