//! Standard base64, the text form of bytes in the API.

use base64::engine::{GeneralPurpose, GeneralPurposeConfig};
use base64::{Engine as _, alphabet};

/// Like Go's decoder, it ignores the unused bits of the last symbol.
const ENGINE: GeneralPurpose =
    GeneralPurpose::new(&alphabet::STANDARD, GeneralPurposeConfig::new().with_decode_allow_trailing_bits(true));

pub fn encode(bytes: &[u8]) -> String {
    ENGINE.encode(bytes)
}

/// The same bytes as the API writes them, without line breaks; `None` if the text is not base64.
pub fn canonical(text: &str) -> Option<String> {
    ENGINE.decode(text.replace(['\r', '\n'], "")).ok().map(|bytes| encode(&bytes))
}
