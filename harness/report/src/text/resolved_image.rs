//! Describes what ran for an image: the real image, a packaged program, or nothing.

use gauntlet_manifests::resolved_image::ResolvedImage;

pub fn describe(resolved: &ResolvedImage) -> String {
    match resolved {
        ResolvedImage::Real { digest, source } => format!("{digest} from {source}"),
        ResolvedImage::Packaged { version, because } => {
            let version = version.as_ref().map(|version| format!(" ({version})")).unwrap_or_default();
            let because = because.as_ref().map(|why| format!(": {why}")).unwrap_or_default();
            format!("replaced by a packaged program of this machine{version}{because}")
        }
        ResolvedImage::Missing { message } => format!("the image does not exist: {message}"),
        ResolvedImage::Unavailable { message } | ResolvedImage::Unusable { message } => format!("not run: {message}"),
    }
}
