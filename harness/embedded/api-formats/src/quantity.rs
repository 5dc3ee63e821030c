//! Resource quantities such as `100m`, `128Mi` and `20Gi`.
//!
//! An amount is stored as an integer number of billionths of its unit. Anything finer is rounded up, as in
//! `k8s.io/apimachinery/pkg/api/resource`.

use serde_json::Value;
use std::fmt;

/// Parses a quantity into a number, such as 0.1 for `100m` or 1024 for `1Ki`. Returns `None` if the text is not a
/// quantity.
pub fn parse(text: &str) -> Option<f64> {
    Quantity::parse(text).map(Quantity::as_f64)
}

/// As [`parse`], for a JSON string or number.
pub fn amount(value: &Value) -> Option<f64> {
    Quantity::from_json(value).map(Quantity::as_f64)
}

/// Whether two texts are equal quantities, regardless of notation.
pub fn is_same(one: &str, other: &str) -> bool {
    let amounts = Quantity::parse(one).zip(Quantity::parse(other));
    amounts.is_some_and(|(one, other)| one.nanos == other.nanos && one.nanos.abs() < MAX_NANOS)
}

const NANOS_PER_UNIT: i128 = 1_000_000_000;

/// As in Kubernetes, values are capped at 64 bits, so sums of quantities cannot overflow.
const MAX_NANOS: i128 = i64::MAX as i128 * NANOS_PER_UNIT;

/// An amount, together with the notation in which it was written: decimal (`1k`), binary (`1Ki`) or exponential
/// (`1e3`). It is displayed in the same notation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quantity {
    nanos: i128,
    format: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Format {
    DecimalSi,
    BinarySi,
    Exponent,
}

const BINARY: [(&str, u32); 6] = [("Ei", 60), ("Pi", 50), ("Ti", 40), ("Gi", 30), ("Mi", 20), ("Ki", 10)];
const DECIMAL: [(&str, i32); 10] =
    [("E", 18), ("P", 15), ("T", 12), ("G", 9), ("M", 6), ("k", 3), ("", 0), ("m", -3), ("u", -6), ("n", -9)];

impl Quantity {
    pub const ZERO: Self = Self { nanos: 0, format: Format::DecimalSi };

    /// Returns a quantity of whole units, in decimal notation.
    pub fn whole(units: i64) -> Self {
        Self { nanos: i128::from(units) * NANOS_PER_UNIT, format: Format::DecimalSi }
    }

    /// Parses a quantity; `None` if the text is invalid.
    ///
    /// ```
    /// use gauntlet_api_formats::quantity::Quantity;
    ///
    /// let memory = Quantity::parse("1.5Gi").unwrap();
    /// assert_eq!(memory.value(), 1536 << 20);
    /// assert_eq!(memory.to_string(), "1536Mi");
    /// ```
    pub fn parse(text: &str) -> Option<Self> {
        let split = text.find(|c: char| !(c.is_ascii_digit() || "+-.".contains(c))).unwrap_or(text.len());
        let (number, suffix) = text.split_at(split);
        if let Some((_, bits)) = BINARY.iter().find(|(s, _)| *s == suffix) {
            return Some(Self { nanos: scale(number, 9, 1_i128 << bits)?, format: Format::BinarySi });
        }
        let decimal = |exponent: i32| scale(number, 9 + exponent, 1);
        if let Some((_, exponent)) = DECIMAL.iter().find(|(s, _)| *s == suffix) {
            return Some(Self { nanos: decimal(*exponent)?, format: Format::DecimalSi });
        }
        let exponent: i32 = suffix.strip_prefix(['e', 'E'])?.parse().ok()?;
        // Reject exponents beyond that of the largest suffix, `E`.
        (exponent.unsigned_abs() <= 18).then_some(())?;
        Some(Self { nanos: decimal(exponent)?, format: Format::Exponent })
    }

    /// Parses a JSON string or number.
    pub fn from_json(value: &Value) -> Option<Self> {
        match value {
            Value::String(text) => Self::parse(text),
            Value::Number(number) => Self::parse(&number.to_string()),
            _ => None,
        }
    }

    /// Thousandths of the unit, rounded up: millicores for CPU.
    pub fn milli(&self) -> i128 {
        self.rounded_up(NANOS_PER_UNIT / 1000)
    }

    /// Whole units, rounded up: bytes for memory.
    pub fn value(&self) -> i128 {
        self.rounded_up(NANOS_PER_UNIT)
    }

    fn rounded_up(&self, step: i128) -> i128 {
        (self.nanos + step - 1).div_euclid(step)
    }

    fn as_f64(self) -> f64 {
        self.nanos as f64 / NANOS_PER_UNIT as f64
    }

    /// Adds two quantities. The sum keeps the format of `self`, unless `self` is zero.
    pub fn plus(self, other: Self) -> Self {
        let format = if self.nanos == 0 { other.format } else { self.format };
        Self { nanos: self.nanos + other.nanos, format }
    }
}

impl PartialOrd for Quantity {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        self.nanos.partial_cmp(&other.nanos)
    }
}

/// `number` × 10^`exponent` × `factor`, rounded away from zero.
fn scale(number: &str, exponent: i32, factor: i128) -> Option<i128> {
    let (sign, digits) = match number.as_bytes().first()? {
        b'-' => (-1, &number[1..]),
        b'+' => (1, &number[1..]),
        _ => (1, number),
    };
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let digits_only = whole.bytes().chain(fraction.bytes()).all(|b| b.is_ascii_digit());
    if !digits_only || (whole.is_empty() && fraction.is_empty()) {
        return None;
    }
    let mantissa: i128 = format!("{whole}{fraction}").parse().ok()?;
    let exponent = exponent - i32::try_from(fraction.len()).ok()?;
    let mantissa = mantissa.checked_mul(factor)?;
    let power = 10_i128.checked_pow(exponent.unsigned_abs())?;
    let scaled =
        if exponent >= 0 { mantissa.checked_mul(power)? } else { mantissa / power + i128::from(mantissa % power != 0) };
    Some(sign * scaled.min(MAX_NANOS))
}

/// Writes the canonical form, which has the largest suffix that leaves a whole number: `1.5Gi` becomes `1536Mi`.
impl fmt::Display for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.nanos == 0 {
            return f.write_str("0");
        }
        if self.format == Format::BinarySi && self.nanos % NANOS_PER_UNIT == 0 {
            let units = self.value();
            let (suffix, bits) = BINARY.into_iter().find(|(_, bits)| units % (1 << bits) == 0).unwrap_or(("", 0));
            return write!(f, "{}{suffix}", units >> bits);
        }
        let step = |exponent: i32| 10_i128.pow((9 + exponent).unsigned_abs());
        let largest = DECIMAL.into_iter().find(|(_, exponent)| self.nanos % step(*exponent) == 0);
        let (suffix, exponent) = largest.unwrap_or(("n", -9));
        let number = self.nanos / step(exponent);
        match self.format {
            Format::Exponent if exponent != 0 => write!(f, "{number}e{exponent}"),
            _ => write!(f, "{number}{suffix}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_become_canonical() {
        for (text, canonical) in [
            ("100m", "100m"),
            ("1000m", "1"),
            ("0.5", "500m"),
            ("1.5Gi", "1536Mi"),
            ("1024Mi", "1Gi"),
            ("1000", "1k"),
            ("1e3", "1e3"),
            ("0", "0"),
            ("0.0001", "100u"),
            ("0.1n", "1n"),
            ("1500k", "1500k"),
            ("123Ki", "123Ki"),
        ] {
            assert_eq!(Quantity::parse(text).unwrap().to_string(), canonical, "{text}");
        }
    }

    #[test]
    fn invalid_quantities_are_rejected() {
        for text in ["", "x", "1x", "1.2.3", "Mi", "--1", "1e99"] {
            assert_eq!(Quantity::parse(text), None, "{text}");
        }
    }

    #[test]
    fn absurd_amounts_are_capped() {
        let most = Quantity::parse("9999999E").unwrap();
        assert_eq!(most.value(), i128::from(i64::MAX));
        assert_eq!(most.plus(most).milli(), 2000 * i128::from(i64::MAX));
    }

    #[test]
    fn sums_are_exact_and_keep_the_format() {
        let sum = Quantity::parse("64Mi").unwrap().plus(Quantity::parse("64Mi").unwrap());
        assert_eq!(sum.to_string(), "128Mi");
        assert_eq!(sum.value(), 128 << 20);
    }

    #[test]
    fn quantities_are_compared_by_value() {
        for (one, other, expected) in [
            ("1000m", "1", true),
            ("1Gi", "1024Mi", true),
            ("0.5", "500m", true),
            ("1e3", "1k", true),
            ("1Gi", "1G", false),
            ("100m", "100", false),
            ("0.0001", "0.0002", false),
            ("10E", "20E", false),
            ("much", "much", false),
        ] {
            assert_eq!(is_same(one, other), expected, "{one} {other}");
        }
    }
}
