//! Kubernetes resource quantities.

use serde_json::Value;

/// Suffixes with their factors, binary suffixes first.
const SUFFIXES: [(&str, f64); 13] = [
    ("Ki", 1024.0),
    ("Mi", 1_048_576.0),
    ("Gi", 1_073_741_824.0),
    ("Ti", 1_099_511_627_776.0),
    ("Pi", 1_125_899_906_842_624.0),
    ("n", 1e-9),
    ("u", 1e-6),
    ("m", 1e-3),
    ("k", 1e3),
    ("M", 1e6),
    ("G", 1e9),
    ("T", 1e12),
    ("P", 1e15),
];

/// Parses a quantity; `None` if it is invalid.
pub fn parse(text: &str) -> Option<f64> {
    let (number, scale) =
        SUFFIXES.iter().find_map(|(suffix, scale)| Some((text.strip_suffix(suffix)?, *scale))).unwrap_or((text, 1.0));
    number.parse::<f64>().ok().map(|number| number * scale)
}

/// Whether two quantities are equal, regardless of notation.
pub fn is_same(one: &str, other: &str) -> bool {
    let close = |one: f64, other: f64| (one - other).abs() <= one.abs().max(other.abs()) * 1e-9;
    parse(one).zip(parse(other)).is_some_and(|(one, other)| close(one, other))
}

/// Parses a quantity into cores, bytes or a count.
pub fn amount(value: &Value) -> Option<f64> {
    value.as_str().map_or_else(|| value.as_f64(), parse)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantities_are_compared_by_value() {
        for (one, other, expected) in [
            ("1000m", "1", true),
            ("1Gi", "1024Mi", true),
            ("0.5", "500m", true),
            ("1e3", "1k", true),
            ("1Gi", "1G", false),
            ("100m", "100", false),
            ("much", "much", false),
        ] {
            assert_eq!(is_same(one, other), expected, "{one} {other}");
        }
    }
}
