//! Finds the Helm values that name the new build, which the previous release must not get. It needs all other values,
//! such as passwords, as much as the new release does.
//!
//! The name of a key does not tell what it is for. So each value that occurs in an image is left out in turn, to see
//! what the previous release would run without it.

use super::given_values::Given;
use gauntlet_engine::system::difference::Field;
use gauntlet_findings::Error;
use gauntlet_manifests::image::{is_valid, program, without_tag};
use gauntlet_manifests::stores::is_store;
use serde_json::json;
use std::collections::BTreeMap;

/// The images of a release.
pub type Images = BTreeMap<Field, String>;

/// The values among `given` that name the new build. `images` are those of the previous release with all values, and
/// `without` renders it without some.
///
/// # Errors
/// The previous release has no image of its own.
pub async fn values(
    given: &[Given],
    images: &Images,
    without: impl AsyncFn(&[Given]) -> Result<Images, Error>,
) -> Result<Vec<Given>, Error> {
    // The store beside an application is not what CI has built, and both releases run the version that is given.
    let is_of_store = |image: &str| is_store(&json!({"image": image}));
    let has_application = images.values().any(|image| !is_of_store(image));
    let mut images = images.clone();
    images.retain(|_, image| !(has_application && is_of_store(image)));
    let mut of_build = Vec::new();
    let mut of_location = Vec::new();
    for value in given.iter().filter(|value| !value.value.is_empty()) {
        let Some(image) = images.values().find(|image| image.contains(&value.value)) else { continue };
        // A key may be set in several places, of which the last counts.
        let same_key: Vec<Given> = given.iter().filter(|other| other.key == value.key).cloned().collect();
        let own = without(&same_key).await.ok().filter(|own| is_usable(own, &images));
        match own.map(|own| change(&own, &images)) {
            Some(Change::Build) => of_build.extend(same_key),
            Some(Change::Location) => of_location.extend(same_key),
            None if names_version(image, &value.value) => {
                let message = format!("--from: the previous release has no image of its own without {}", value.key);
                return Err(Error::input(message).hint(format!("name it: --from-set {}=PREVIOUS", value.key)));
            }
            Some(Change::Nothing) | None => {}
        }
    }
    // The old tag is not in the new build's repository, nor on the nodes into which the new build was loaded.
    of_location.extend(given.iter().filter(|value| value.key.ends_with("ullPolicy")).cloned());
    of_location.retain(|value| of_build.iter().any(|build| build.is_beside(value)));
    Ok([of_build, of_location].concat())
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Change {
    Nothing,
    /// Only the registry or the organisation, as for a mirror.
    Location,
    Build,
}

fn change(own: &Images, given: &Images) -> Change {
    let of_image = |(field, given): (&Field, &String)| {
        let own = own.get(field).filter(|own| *own != given)?;
        let is_same_build = version(own) == version(given) && program(own) == program(given);
        Some(if is_same_build { Change::Location } else { Change::Build })
    };
    given.iter().filter_map(of_image).max().unwrap_or(Change::Nothing)
}

/// Whether each image that was valid still is. A template leaves a gap where a value has no default.
fn is_usable(own: &Images, given: &Images) -> bool {
    given.iter().all(|(field, given)| !is_valid(given) || own.get(field).is_none_or(|own| is_valid(own)))
}

/// The tag and the digest, with their separators.
fn version(image: &str) -> &str {
    &image[without_tag(image).len()..]
}

fn names_version(image: &str, value: &str) -> bool {
    let version = version(image).trim_start_matches([':', '@']);
    image == value
        || version == value
        || version.strip_prefix('v') == Some(value)
        || version.ends_with(&format!("@{value}"))
}

#[cfg(test)]
mod tests {
    use super::super::given_values::GivenValues;
    use super::*;
    use gauntlet_cluster::chart::Settings;

    /// The keys that are withheld from a chart with these defaults, or the hint of the error.
    async fn withheld(defaults: &str, set: &str) -> String {
        let given = GivenValues::read(Settings { set: vec![set.to_owned()], ..Settings::default() }).all(|_| true);
        let render = |left_out: &[Given]| {
            let mut values = BTreeMap::from_iter(defaults.split(',').filter_map(|pair| pair.split_once('=')));
            let kept = given.iter().filter(|value| !left_out.contains(value));
            values.extend(kept.map(|value| (value.key.as_str(), value.value.as_str())));
            let value = |key| values.get(key).copied().unwrap_or_default();
            let web = format!("{}/{}:{}", value("registry"), value("image.name"), value("image.tag"));
            let images = [("web", web), ("db", format!("postgres:{}", value("db.tag")))];
            Images::from(images.map(|(name, image)| ((name.to_owned(), String::new()), image)))
        };
        match values(&given, &render(&[]), async |left_out| Ok(render(left_out))).await {
            Ok(found) => Vec::from_iter(found.into_iter().map(|value| value.key)).join(" "),
            Err(error) => error.hints.concat(),
        }
    }

    #[tokio::test]
    async fn only_what_names_the_new_build_is_withheld() {
        const DEFAULTS: &str = "registry=example.com,image.name=shop/web,image.tag=1.4,db.tag=17";
        for (set, expected) in [
            ("image.tag=5f2c,password=web,replicas=2", "image.tag"),
            ("image.tag=5f2c,registry=mirror.test,db.tag=16", "image.tag"),
            ("image.name=ci/web,image.tag=5f2c,image.pullPolicy=Never", "image.tag image.name image.pullPolicy"),
            ("image.name=mirror/web", ""),
            ("image.name=shop/web-candidate", "image.name"),
        ] {
            assert_eq!(withheld(DEFAULTS, set).await, expected, "{set}");
        }
        let without_tag = "registry=example.com,image.name=web,db.tag=17";
        assert_eq!(withheld(without_tag, "image.tag=5f2c").await, "name it: --from-set image.tag=PREVIOUS");
    }
}
