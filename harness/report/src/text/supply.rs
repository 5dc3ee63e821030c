//! What runs for an image.

use gauntlet_core::supply::Supply;

pub fn supply(supply: &Supply) -> String {
    match supply {
        Supply::Real { digest, source } => format!("{digest} from {source}"),
        Supply::Packaged { version, because } => {
            let version = version.as_ref().map(|version| format!(", {version},")).unwrap_or_default();
            let because = because.as_ref().map(|why| format!(": {why}")).unwrap_or_default();
            format!("this machine's packaged program{version} in place of the image{because}")
        }
        Supply::Missing { message } => format!("it does not exist: {message}"),
        Supply::Unavailable { message } | Supply::Unusable { message } => format!("not run: {message}"),
    }
}
