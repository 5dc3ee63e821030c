//! Renders an overlay of a contract, which may be a chart or a kustomization. Also rejects keys in the overlay's entry
//! that have no effect on that kind of manifests, such as `values` for a kustomization.

use crate::render::{self, Rendered, chart, is_kustomization};
use gauntlet_findings::Error;
use gauntlet_manifests::Manifest;
use gauntlet_manifests::namespace::with_default_namespace;
use gauntlet_model::contract::model::{LoadRestrictor, Overlay};
use std::path::Path;

/// Renders one overlay of a contract. `directory` is the contract's directory. If no renderer is installed, the
/// overlay's pre-rendered copy is used. `cli_restrictor` and `settings` are the load restrictor and the chart settings
/// from the command line.
///
/// # Errors
/// As [`render::render`] and [`chart::render`]; or the overlay has a key that has no effect on it.
pub async fn render(
    directory: &Path,
    overlay: &Overlay,
    cli_restrictor: LoadRestrictor,
    settings: &chart::Settings,
) -> Result<Rendered, Error> {
    let path = directory.join(&overlay.path.value);
    let copy = overlay.rendered.as_ref().map(|copy| directory.join(&copy.value));
    check_keys(&path, overlay)?;
    if !chart::is_chart(&path) {
        let restrictor = cli_restrictor.max(overlay.load_restrictor);
        let rendered = render::render(&path, copy.as_deref(), restrictor, &settings.api_versions).await?;
        return Ok(in_namespace(rendered, overlay));
    }
    if let Some(copy) = copy.filter(|copy| copy.is_file())
        && settings.values.is_empty()
        && settings.set.is_empty()
        && settings.release_name.is_none()
        && settings.api_versions.is_empty()
        && render::find_helm().await.is_err()
    {
        return render::read(&copy);
    }
    let namespace = overlay.namespace.as_ref().map(|namespace| namespace.as_str());
    Ok(chart::render(&path, &chart_settings(directory, overlay, settings), namespace).await?.into())
}

/// Checks that the overlay's entry in the contract has only keys that apply to the manifests at `path`.
///
/// # Errors
/// The entry has `values` but is not a chart, or turns `loadRestrictor` off but is not a kustomization.
pub fn check_keys(path: &Path, overlay: &Overlay) -> Result<(), Error> {
    let refused = |rule: &str| {
        Error::input(format!("{rule}, and {} is not one", path.display()))
            .hint("take it out of the overlay in the contract")
    };
    if overlay.load_restrictor == LoadRestrictor::Off && path.exists() && !is_kustomization(path) {
        return Err(refused("`loadRestrictor` is for kustomizations"));
    }
    if !overlay.values.is_empty() && path.exists() && !chart::is_chart(path) {
        return Err(refused("`values` is for Helm charts"));
    }
    Ok(())
}

/// Gives the overlay's namespace to objects that set none.
pub fn in_namespace(rendered: Rendered, overlay: &Overlay) -> Rendered {
    let Some(namespace) = &overlay.namespace else { return rendered };
    let placed = with_default_namespace(Manifest::rendered(&rendered.objects), Some(namespace));
    Rendered { objects: placed.into_iter().map(|manifest| manifest.object).collect(), ..rendered }
}

/// Returns the chart settings from the command line, with the overlay's values files added. The overlay's files come
/// first, so that the files from the command line override them.
pub fn chart_settings(directory: &Path, overlay: &Overlay, cli_settings: &chart::Settings) -> chart::Settings {
    let overlay_values = overlay.values.iter().map(|file| directory.join(file));
    chart::Settings { values: overlay_values.chain(cli_settings.values.clone()).collect(), ..cli_settings.clone() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::yaml;

    #[tokio::test]
    async fn keys_of_an_overlay_that_have_no_effect_are_invalid_input() {
        let place = tempfile::tempdir().unwrap();
        let directory = place.path().join("shop/gauntlet");
        for file in ["shop/gauntlet/web.yaml", "shop/chart/Chart.yaml"] {
            std::fs::create_dir_all(place.path().join(file).parent().unwrap()).unwrap();
            std::fs::write(place.path().join(file), "").unwrap();
        }
        let parsed = |text: &str| yaml::parse::<Overlay>("system.yaml", text).unwrap();
        for path in ["web.yaml", "../chart"] {
            let given = parsed(&format!("{{path: {path}, loadRestrictor: LoadRestrictionsNone}}"));
            let error =
                render(&directory, &given, LoadRestrictor::RootOnly, &chart::Settings::default()).await.unwrap_err();
            assert!(error.message.starts_with("`loadRestrictor` is for kustomizations"), "{error}");
        }
    }
}
