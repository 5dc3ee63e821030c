//! What runs for an image.

use gauntlet_core::resolved_image::ResolvedImage;

pub fn describe(resolved: &ResolvedImage) -> String {
    match resolved {
        ResolvedImage::Real { digest, source } => format!("{digest} from {source}"),
        ResolvedImage::Packaged { version, because } => {
            let version = version.as_ref().map(|version| format!(", {version},")).unwrap_or_default();
            let because = because.as_ref().map(|why| format!(": {why}")).unwrap_or_default();
            format!("this machine's packaged program{version} in place of the image{because}")
        }
        ResolvedImage::Missing { message } => format!("it does not exist: {message}"),
        ResolvedImage::Unavailable { message } | ResolvedImage::Unusable { message } => format!("not run: {message}"),
    }
}
