//! The defaults that all built-in image recipes share.

use super::ImageSpec;

pub(super) const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

pub(super) fn image(names: &[&str]) -> ImageSpec {
    ImageSpec {
        images: names.iter().map(|name| (*name).to_owned()).collect(),
        env: vec![("PATH".into(), PATH.into())],
        working_dir: "/".into(),
        ..ImageSpec::default()
    }
}
