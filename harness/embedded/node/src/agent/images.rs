//! Looks up a container's image in the catalogue, and produces the Events and waiting states of an image pull.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use embedded_apimachinery::delays::{Delay, DelayKind};
use embedded_apimachinery::object;
use embedded_apimachinery::resource::SECRETS;
use serde_json::Value;

use super::context::Node;
use super::launch::NotStarted;
use super::slot::Slot;
use super::volumes::unsupported;
use crate::image::{ImageSpec, Lookup};

/// How often a waiting container checks whether the download of its image has finished.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Starts the download of a container's image if needed. Returns when to check again, or `None` if no download is in
/// progress.
pub fn poll_download(node: &Node, pod: &Value, container: &Value, slot: &mut Slot, now: Instant) -> Option<Instant> {
    let image = object::str_at(container, "/image");
    if name_error(image).is_some()
        || !matches!(node.machine.catalogue.find_or_pull(image, || pull_secrets(node, pod)), Lookup::Pulling)
    {
        return None;
    }
    note_pulling(node, pod, image, slot, now);
    Some(now + POLL_INTERVAL)
}

/// As [`poll_download`], for the images that the pod mounts as volumes.
pub fn poll_volume_downloads(node: &Node, pod: &Value) -> Option<Instant> {
    let mut images =
        object::list_at(pod, "/spec/volumes").iter().filter_map(|volume| volume["image"]["reference"].as_str());
    let is_pulling =
        |image| matches!(node.machine.catalogue.find_or_pull(image, || pull_secrets(node, pod)), Lookup::Pulling);
    images.any(is_pulling).then(|| Instant::now() + POLL_INTERVAL)
}

/// The layers of an image that a pod mounts as a volume. No packaged program or stub can stand in for its files.
pub fn volume_layers(node: &Node, pod: &Value, image: &str) -> Result<Vec<PathBuf>, String> {
    let why = match node.machine.catalogue.find_or_pull(image, || pull_secrets(node, pod)) {
        Lookup::Found(found) => match &found.real {
            Some(real) => return Ok(real.layers.clone()),
            None => "only a stand-in is available".to_owned(),
        },
        Lookup::Pulling => return Err(format!("the image {image} is being pulled")),
        Lookup::Failed { message, .. } => message,
    };
    Err(unsupported(&format!("a volume without its image {image}: {why}")))
}

fn note_pulling(node: &Node, pod: &Value, image: &str, slot: &mut Slot, now: Instant) {
    if slot.pulls_since.is_none() {
        slot.pulls_since = Some(now);
        node.event("Normal", pod, &slot.name, "Pulling", format!("Pulling image \"{image}\""));
    }
}

/// The contents of a pod's `imagePullSecrets`. As in a kubelet, a secret that is absent or invalid is skipped.
fn pull_secrets(node: &Node, pod: &Value) -> Vec<String> {
    let content = |reference: &Value| {
        let secret = node.machine.store.get(&SECRETS, object::namespace(pod), object::str_at(reference, "/name"))?;
        let encoded = [".dockerconfigjson", ".dockercfg"].iter().find_map(|key| secret["data"][key].as_str())?;
        String::from_utf8(BASE64.decode(encoded).ok()?).ok()
    };
    object::list_at(pod, "/spec/imagePullSecrets").iter().filter_map(content).collect()
}

/// Starts a simulated pull of the container's image if the node needs one, and returns the time at which it finishes.
/// Returns `None` if the image is present on the node, or if no pull is simulated for it.
pub fn simulated_pull_end(
    node: &Node,
    pod: &Value,
    container: &Value,
    slot: &mut Slot,
    now: Instant,
) -> Option<Instant> {
    let image = object::str_at(container, "/image");
    let may_pull = object::str_at(container, "/imagePullPolicy") != "Never";
    let recipe = node.machine.catalogue.find(image).filter(|recipe| may_pull && !recipe.is_on_nodes);
    let finishes_at =
        recipe.filter(|_| name_error(image).is_none()).and_then(|_| node.machine.pulls.request(&node.name, image, now));
    if finishes_at.is_some() {
        note_pulling(node, pod, image, slot, now);
    }
    finishes_at
}

/// Records that a pod had to wait for its image, and returns the kubelet's `Pulled` message.
fn pulled(node: &Node, pod: &Value, image: &str, took: Duration) -> String {
    let delay = Delay::new(DelayKind::ImagePull, image, took);
    node.machine.pulls.met.note(object::namespace(pod), object::name(pod), delay);
    let seconds = took.as_secs_f64();
    format!(
        "Successfully pulled image \"{image}\" in {seconds:.3}s ({seconds:.3}s including waiting). Image size: 0 bytes."
    )
}

/// Returns a container's image, or the reason why the container has to wait. Records the Events of a pull.
pub fn pull(node: &Node, pod: &Value, container: &Value, slot: &mut Slot) -> Result<Arc<ImageSpec>, NotStarted> {
    let image = object::str_at(container, "/image");
    let policy = object::str_at(container, "/imagePullPolicy");
    let event = |kind, reason, message| node.event(kind, pod, &slot.name, reason, message);
    if let Some(why) = name_error(image) {
        let message =
            format!("Failed to apply default image tag \"{image}\": couldn't parse image name \"{image}\": {why}");
        event("Warning", "InspectFailed", message.clone());
        event("Warning", "Failed", "Error: InvalidImageName".into());
        return Err(NotStarted { reason: "InvalidImageName", message });
    }
    let lookup = node.machine.catalogue.find_or_pull(image, || pull_secrets(node, pod));
    let waited = slot.pulls_since.take();
    if let Lookup::Found(found) = lookup {
        if policy == "Always" && waited.is_none() {
            event("Normal", "Pulling", format!("Pulling image \"{image}\""));
        }
        let pulled = match (waited, policy) {
            (Some(since), _) => pulled(node, pod, image, since.elapsed()),
            (None, "Always") => {
                format!("Successfully pulled image \"{image}\" in 0s (0s including waiting). Image size: 0 bytes.")
            }
            (None, _) => {
                format!("Container image \"{image}\" already present on machine and can be accessed by the pod")
            }
        };
        event("Normal", "Pulled", pulled);
        return Ok(found);
    }
    if policy == "Never" {
        let message = format!("Container image \"{image}\" is not present with pull policy of Never");
        event("Warning", "ErrImageNeverPull", message.clone());
        event("Warning", "Failed", "Error: ErrImageNeverPull".into());
        return Err(NotStarted { reason: "ErrImageNeverPull", message });
    }
    let Lookup::Failed { message: missing, .. } = lookup else {
        return Err(NotStarted { reason: "ContainerCreating", message: "the image is being pulled again".to_owned() });
    };
    if waited.is_none() {
        event("Normal", "Pulling", format!("Pulling image \"{image}\""));
    }
    event("Warning", "Failed", format!("Failed to pull image \"{image}\": {missing}"));
    event("Warning", "Failed", "Error: ErrImagePull".into());
    let now = Instant::now();
    slot.image_backoff.advance(now, now);
    Err(NotStarted { reason: "ErrImagePull", message: missing })
}

/// Returns the error for an invalid image name, in the wording of the Go library `distribution/reference`.
fn name_error(image: &str) -> Option<String> {
    let (name, digest) = image.split_once('@').map_or((image, None), |(name, digest)| (name, Some(digest)));
    let tagged = name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/'));
    let (name, tag) = tagged.map_or((name, None), |(name, tag)| (name, Some(tag)));
    // The first component is a registry host if it is `localhost`, or has a dot, a port or a capital letter. Otherwise
    // it belongs to the path.
    let is_host = |first: &str| first.contains(['.', ':']) || first == "localhost" || first != first.to_lowercase();
    let path = name.split_once('/').filter(|(first, _)| is_host(first)).map_or(name, |(_, path)| path);
    if path != path.to_lowercase() {
        return Some(format!("invalid reference format: repository name ({path}) must be lowercase"));
    }
    let is_valid_part =
        |part: &str| !part.is_empty() && part.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b));
    let is_valid = path.split('/').all(is_valid_part) && tag.is_none_or(is_tag) && digest.is_none_or(is_digest);
    (!is_valid).then(|| "invalid reference format".to_owned())
}

fn is_tag(tag: &str) -> bool {
    let is_word = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    tag.len() <= 128 && tag.bytes().next().is_some_and(is_word) && tag.bytes().all(|b| is_word(b) || b"-.".contains(&b))
}

fn is_digest(digest: &str) -> bool {
    let sum = digest.split_once(':').filter(|(algorithm, _)| !algorithm.is_empty()).map(|(_, sum)| sum);
    sum.is_some_and(|sum| sum.len() >= 32 && sum.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

/// Puts a container into `ImagePullBackOff` between two attempts to pull its image.
pub fn back_off(node: &Node, pod: &Value, container: &Value, slot: &mut Slot, cause: &str) {
    let image = object::str_at(container, "/image");
    let text = format!("Back-off pulling image \"{image}\"");
    node.event("Normal", pod, &slot.name, "BackOff", text.clone());
    node.event("Warning", pod, &slot.name, "Failed", "Error: ImagePullBackOff".into());
    slot.wait_for("ImagePullBackOff", format!("{text}: ErrImagePull: {cause}"));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_that_no_image_can_have_are_refused() {
        let upper = |name: &str| Some(format!("invalid reference format: repository name ({name}) must be lowercase"));
        let format = || Some("invalid reference format".to_owned());
        for (image, expected) in [
            ("redis", None),
            ("localhost:5000/team/web_1.2:v1-RC@sha256:0123456789abcdef0123456789abcdef", None),
            ("nginx:", format()),
            ("nginx@sha256:ab", format()),
            ("web:v1+build", format()),
            ("UPPER/Case:1", upper("Case")),
            ("Redis", upper("Redis")),
            ("web page:1", format()),
            ("shop//web", format()),
        ] {
            assert_eq!(name_error(image), expected, "{image}");
        }
    }
}
