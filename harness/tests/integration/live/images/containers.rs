//! Tests that a container gets the files and the configuration of its image, and nothing from the host.

use super::build::{Image, Layer};
use super::{assert_says, deployment, manifests};
use crate::support::{Place, finish, releases};
use live_test::ordinary_user::OrdinaryUser;
use serde_json::json;
use std::path::Path;
use std::process::Command;

/// The container's entrypoint. It checks its environment and then starts an HTTP server. A failed check ends the
/// script, so the pod never becomes ready.
const SCRIPT: &str = r#"set -ex
test "$1 $FROM_IMAGE $OVERRIDDEN $PWD" = "argument image pod /srv"
test "$(id -u) $(id -G) $HOME" = "1234 4321 29 /home/app"
test ! -e /usr -a ! -e /removed -a ! -e /emptied/old -a -e /emptied/new
test "$(cat /changed)" = upper
grep -q '^CapBnd:.*a80425fb$' /proc/self/status
test -z "$(cat /proc/keys)"
touch /shared/file 2>&1 | grep -q Read-only
touch /data/file
test -z "$LIMIT" || cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes | grep -x "$LIMIT"
exec httpd -f -p 8080
"#;

/// Writes an image and its manifests into `directory`, and runs them with `gauntlet`.
fn judge(directory: &Path, mut gauntlet: Command, memory_limit: Option<&str>) {
    let as_directory = |header: &mut tar::Header| {
        header.set_entry_type(tar::EntryType::Directory);
        header.set_mode(0o777);
    };
    let lower = Layer::busybox().file("removed", b"").file("emptied/old", b"").file("changed", b"lower");
    let upper = Layer::default().file(".wh.removed", b"").file("emptied/.wh..wh..opq", b"").file("emptied/new", b"");
    let upper = upper.file("changed", b"upper").file("start", SCRIPT.as_bytes()).file("srv/index.html", b"");
    let config = json!({"Entrypoint": ["sh", "/start"], "Cmd": ["argument"], "User": "app", "WorkingDir": "/srv",
        "Env": ["FROM_IMAGE=image", "OVERRIDDEN=image"], "Volumes": {"/data": {}}});
    let image =
        Image::from_layers(&[lower, upper.entry("shared", b"", as_directory).entry("data", b"", as_directory)], config);
    image.save("shop/web:1", &directory.join("layout"));
    let mut container = json!({
        "image": "shop/web:1",
        "env": [{"name": "OVERRIDDEN", "value": "pod"}],
        "readinessProbe": {"httpGet": {"port": 8080}, "periodSeconds": 1},
        "securityContext": {"readOnlyRootFilesystem": true},
    });
    if let Some(bytes) = memory_limit {
        container["resources"] = json!({"limits": {"memory": bytes}});
        container["env"].as_array_mut().unwrap().push(json!({"name": "LIMIT", "value": bytes}));
    }
    std::fs::write(directory.join("web.yaml"), manifests(&[deployment("web", container)])).unwrap();
    gauntlet.args(["run", "web.yaml", "--smoke", "--nodes", "1", "--image-archive", "layout", "--pull", "never"]);
    let ended = finish(&mut gauntlet);
    assert_says(&ended, 0, &["2 passed,", &format!("shop/web:1: {} from the archive layout", image.digest())]);
}

fn a_container_is_what_its_image_says() {
    live_test::require_root();
    let place = Place::new();
    judge(place.directory.path(), place.command(&[]), Some("67108864"));
}

fn an_ordinary_user_runs_an_image() {
    releases::install_for_ordinary_users();
    let place = Place::new();
    let user = OrdinaryUser::with_home(&place.path("home")).unwrap();
    let mut command = user.command(env!("CARGO_BIN_EXE_gauntlet").as_ref()).unwrap();
    command.env("GAUNTLET_STATE_DIR", user.home().join("state"));
    judge(user.home(), command, None);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_container_is_what_its_image_says,
        #[slow]
        an_ordinary_user_runs_an_image,
    ]
}
