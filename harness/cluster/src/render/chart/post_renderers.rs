//! Applies kustomizations to Helm's output, as Flux's `postRenderers` do. The kustomizations are not applied to hooks
//! or to the objects in `crds/`.

use super::{Document, hooks};
use crate::render::{self, KUSTOMIZATIONS};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::grants::Scratch;
use gauntlet_model::contract::model::LoadRestrictor;
use serde_json::{Value, json};

/// Applies the kustomizations to the objects, one after the other. The kustomizations list no `resources` themselves.
pub(super) async fn changed(objects: Vec<Value>, kustomizations: &[Value]) -> Result<Vec<Value>, Error> {
    if kustomizations.is_empty() {
        return Ok(objects);
    }
    let (hooks, mut objects): (Vec<Value>, Vec<Value>) = objects.into_iter().partition(hooks::is_hook);
    for mut kustomization in kustomizations.iter().cloned() {
        let directory = Scratch::new()?;
        let write = |name: &str, text: String| {
            std::fs::write(directory.path().join(name), text).with_context(|| format!("cannot write {name}"))
        };
        let documents: Vec<String> = objects.iter().map(|object| format!("---\n{object}\n")).collect();
        write("all.yaml", documents.concat())?;
        kustomization["resources"] = json!(["all.yaml"]);
        write(KUSTOMIZATIONS[0], kustomization.to_string())?;
        let shown = directory.path().display().to_string();
        let failed = |error: Error| Error::input(error.message.replace(&shown, "its post-renderer"));
        let rendered = render::render(directory.path(), None, LoadRestrictor::RootOnly, &[]).await;
        objects = rendered.map_err(|why| failed(why.into()))?.objects;
    }
    Ok([hooks, objects].concat())
}

/// Like [`changed`], for documents. Each object stays attributed to the template that produced it, unless a
/// kustomization renames the object.
pub(super) async fn changed_documents(all: Vec<Document>, kustomizations: &[Value]) -> Result<Vec<Document>, Error> {
    if kustomizations.is_empty() {
        return Ok(all);
    }
    let (templates, mut documents): (Vec<Document>, Vec<Document>) = all.into_iter().partition(Document::is_template);
    let objects = templates.iter().flat_map(|template| template.objects.clone()).collect();
    for object in changed(objects, kustomizations).await? {
        let is_same_object = |rendered: &Value| {
            rendered["kind"] == object["kind"] && rendered["metadata"]["name"] == object["metadata"]["name"]
        };
        let template = templates
            .iter()
            .find(|template| template.objects.iter().any(is_same_object))
            .map(|template| template.template.clone());
        documents.push(Document { template: template.unwrap_or_default(), objects: vec![object] });
    }
    Ok(documents)
}
