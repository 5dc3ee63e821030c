//! Recipes for the stubs of the system under test, and for Gauntlet's own pods. A *recipe* tells an embedded node which
//! local program to run in place of a container image.

use super::nearest;
use gauntlet_cluster::images::{AGENT_IMAGE, PROGRAM, listener};
use gauntlet_embedded::{ImageSpec, RecipeFile};
use gauntlet_manifests::image::without_tag;
use gauntlet_model::contract::workload::{Image, ImageSource};
use std::path::Path;

/// Recipes for the system's images and for Gauntlet's own tool images. If several recipes match an image name, the
/// first of them is used.
pub fn recipes(images: &[Image], program: &Path) -> Vec<ImageSpec> {
    let recipe_with_arguments = |name: &str, arguments: Vec<String>| ImageSpec {
        images: vec![format!("{name}:*")],
        entrypoint: std::iter::once(PROGRAM.to_owned()).chain(arguments).collect(),
        user: "65532:65532".to_owned(),
        files: vec![RecipeFile { host: program.to_owned(), container: PROGRAM.into() }],
        ..ImageSpec::default()
    };
    let agent = |name: &str| recipe_with_arguments(name, vec!["agent".to_owned()]);
    let tool_recipes = [
        // The patterns match the agent's image in any registry. So `--agent-image` can name this image when an embedded
        // cluster is used through its kubeconfig.
        ImageSpec {
            images: ["*.*/gauntlet/agent:*", "*.*/gauntlet-agent:*"].map(str::to_owned).into(),
            is_on_nodes: true,
            ..agent(without_tag(AGENT_IMAGE))
        },
        // Scripts in the nats-box image call `nats`. Here, `nats` is the Gauntlet binary under another name. The binary
        // is placed in a new directory, because the host's directories are mounted read-only.
        ImageSpec {
            entrypoint: vec![],
            cmd: vec!["sh".to_owned()],
            env: [
                ("PATH", "/nats-box:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"),
                ("XDG_DATA_HOME", "/nsc"),
                ("XDG_CONFIG_HOME", "/nsc/.config"),
            ]
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .into(),
            user: String::new(),
            working_dir: "/root".into(),
            files: vec![RecipeFile { host: program.to_owned(), container: "/nats-box/nats".into() }],
            scripts: vec![("/entrypoint.sh".into(), "#!/bin/sh\nexec \"$@\"\n".to_owned())],
            ..agent("natsio/nats-box")
        },
    ];
    let mut recipes = Vec::new();
    for image in images {
        match &image.runs {
            ImageSource::Stub(service) => {
                recipes.push(recipe_with_arguments(&image.name.value, vec!["stub".to_owned(), service.clone()]));
            }
            ImageSource::Listener(ports) => recipes.push(recipe_with_arguments(&image.name.value, listener(ports))),
            // The embedded cluster has a built-in recipe for this image.
            ImageSource::Program => {}
            ImageSource::Nearest(program) => recipes.push(nearest::recipe(*program, &image.name.value)),
            // Needs no recipe: the containers already name the replacement image.
            ImageSource::Image(_) => {}
        }
    }
    recipes.extend(tool_recipes);
    recipes
}

#[cfg(test)]
mod tests {
    use super::*;

    fn images(runs: &str) -> Vec<Image> {
        let text = include_str!("../../../../../scenarios/systems/cordum/system.yaml").replacen(
            "runs: {stub: gateway}",
            &format!("runs: {runs}"),
            1,
        );
        gauntlet_model::Contract::parse("c", &text).unwrap().images
    }

    #[test]
    fn a_stub_runs_this_program() {
        let recipes = recipes(&images("{stub: gateway}"), Path::new("/p"));
        let gateway = recipes.iter().find(|r| r.images == ["cordum-api-gateway:*"]).unwrap();
        assert_eq!(gateway.entrypoint, ["/gauntlet", "stub", "gateway"]);
        assert_eq!(gateway.files, [RecipeFile { host: "/p".into(), container: "/gauntlet".into() }]);
    }

    #[test]
    fn a_stub_comes_before_the_recipe_of_a_tool() {
        let listener = Image::new("natsio/nats-box".to_owned(), ImageSource::Listener(vec![]));
        let recipes = recipes(&[listener], Path::new("/p"));
        let first = recipes.iter().find(|recipe| recipe.images == ["natsio/nats-box:*"]).unwrap();
        assert_eq!(first.entrypoint, ["/gauntlet", "agent", "listener"]);
    }

    #[test]
    fn nats_box_has_what_charts_use_of_it() {
        let recipes = recipes(&[], Path::new("/p"));
        let nats_box = recipes.iter().find(|recipe| recipe.images == ["natsio/nats-box:*"]).unwrap();
        assert!(nats_box.env.iter().any(|(name, value)| name == "XDG_CONFIG_HOME" && !value.is_empty()));
        assert!(nats_box.scripts.iter().any(|(path, _)| path == Path::new("/entrypoint.sh")));
        assert_eq!(nats_box.files, [RecipeFile { host: "/p".into(), container: "/nats-box/nats".into() }]);
    }
}
