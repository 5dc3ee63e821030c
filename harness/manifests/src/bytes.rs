//! Decodes the base64 in Kubernetes objects and kubeconfigs, which may be folded over several lines.

use base64::engine::{GeneralPurpose, GeneralPurposeConfig};
use base64::{DecodeError, Engine as _, alphabet};

/// Like Go's decoder, this one ignores the unused bits of the last symbol.
const DECODER: GeneralPurpose =
    GeneralPurpose::new(&alphabet::STANDARD, GeneralPurposeConfig::new().with_decode_allow_trailing_bits(true));

/// Decodes base64 as leniently as Kubernetes does.
///
/// # Errors
/// The text is not standard base64, even after its line breaks are removed.
pub fn decode(text: &str) -> Result<Vec<u8>, DecodeError> {
    DECODER.decode(text.replace(['\r', '\n'], ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_breaks_are_ignored_and_other_mistakes_are_errors() {
        for text in ["aGlkZGVuIQ==", "aGlkZG\nVuIQ==\n", "aGlk\r\nZGVuIQ=\r\n=", "aGlkZGVuIR=="] {
            assert_eq!(decode(text).unwrap(), b"hidden!", "{text:?}");
        }
        for text in ["aGlk ZGVu", "aGlkZGVuIQ", "hidden!"] {
            assert!(decode(text).is_err(), "{text:?}");
        }
    }
}
