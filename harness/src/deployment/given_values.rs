//! The single Helm values that `--set` and values files give, and chart settings with some of them left out.

use super::manifest_files::documents_of;
use gauntlet_cluster::chart::Settings;
use serde_json::Value;

/// One value of `--set`, or of a values file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Given {
    /// The index of the values file; `None` for `--set`.
    file: Option<usize>,
    /// The keys that lead to the value, joined with dots.
    pub key: String,
    pub value: String,
}

impl Given {
    /// Whether both are entries of one map other than the topmost, as `image.tag` and `image.repository` are.
    pub fn is_beside(&self, other: &Self) -> bool {
        let parents = self.key.rsplit_once('.').zip(other.key.rsplit_once('.'));
        parents.is_some_and(|((own, _), (others, _))| own == others)
    }
}

/// Chart settings, with the content of their values files.
pub struct GivenValues {
    settings: Settings,
    /// The documents of each values file; none if it cannot be read, which rendering reports.
    files: Vec<Vec<Value>>,
}

impl GivenValues {
    pub fn read(settings: Settings) -> Self {
        let files = settings.values.iter().map(|file| documents_of(file).unwrap_or_default()).collect();
        Self { settings, files }
    }

    /// The values of `--set`, and those of the files for whose index `includes` is true.
    pub fn all(&self, includes: impl Fn(usize) -> bool) -> Vec<Given> {
        let mut all = Vec::new();
        for (at, documents) in self.files.iter().enumerate().filter(|(at, _)| includes(*at)) {
            for mut document in documents.clone() {
                retain(&mut document, "", &mut |key, value| {
                    all.push(Given { file: Some(at), key: key.to_owned(), value });
                    true
                });
            }
        }
        all.extend(self.settings.set.iter().flat_map(|set| pairs(set)).map(of_pair));
        all
    }

    /// The settings without these values. The first file that loses a value, and all later ones, become inline values,
    /// which keeps their order.
    pub fn without(&self, left_out: &[Given]) -> Settings {
        let mut settings = self.settings.clone();
        if left_out.iter().any(|given| given.file.is_none()) {
            let pairs = self.settings.set.iter().flat_map(|set| pairs(set));
            settings.set = pairs.filter(|pair| !left_out.contains(&of_pair(pair))).map(str::to_owned).collect();
        }
        let Some(first) = left_out.iter().filter_map(|given| given.file).min() else { return settings };
        settings.values.truncate(first);
        for (at, documents) in self.files.iter().enumerate().skip(first) {
            for mut document in documents.clone() {
                retain(&mut document, "", &mut |key, value| {
                    !left_out.contains(&Given { file: Some(at), key: key.to_owned(), value })
                });
                settings.inline_values.push(document);
            }
        }
        settings
    }
}

/// Removes the strings and numbers in nested maps for whose key and text `keeps` is false. Lists stay whole, since Helm
/// does not merge them.
fn retain(value: &mut Value, path: &str, keeps: &mut dyn FnMut(&str, String) -> bool) {
    let Some(map) = value.as_object_mut() else { return };
    map.retain(|key, inner| {
        let key = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
        match inner {
            Value::String(text) => keeps(&key, text.clone()),
            Value::Number(number) => keeps(&key, number.to_string()),
            _ => {
                retain(inner, &key, keeps);
                true
            }
        }
    });
}

/// Splits one `--set` at the commas that are neither escaped nor inside a list.
fn pairs(set: &str) -> Vec<&str> {
    let mut pairs = Vec::new();
    let mut start = 0;
    let mut is_in_list = false;
    let mut letters = set.char_indices();
    while let Some((at, letter)) = letters.next() {
        match letter {
            '\\' => drop(letters.next()),
            '{' if set[..at].ends_with('=') => is_in_list = true,
            '}' => is_in_list = false,
            ',' if !is_in_list => {
                pairs.push(&set[start..at]);
                start = at + 1;
            }
            _ => {}
        }
    }
    pairs.push(&set[start..]);
    pairs
}

fn of_pair(pair: &str) -> Given {
    let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
    Given { file: None, key: key.to_owned(), value: value.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_value_is_left_out_and_its_neighbours_stay() {
        let set = vec![r"hosts={a,b},image.tag=7,word=x\,y".to_owned()];
        let settings = Settings { set, values: ["a", "b", "c"].map(Into::into).to_vec(), ..Settings::default() };
        let files = [json!({"size": 1}), json!({"image": {"tag": 6, "name": "web"}}), json!({"size": 2})];
        let values = GivenValues { settings, files: files.map(|document| vec![document]).into() };
        let mut tags = values.all(|_| true);
        tags.retain(|given| given.key == "image.tag");
        let rest = values.without(&tags);
        assert_eq!(rest.set, ["hosts={a,b}", r"word=x\,y"]);
        assert_eq!(rest.values, [std::path::Path::new("a")]);
        assert_eq!(rest.inline_values, [json!({"image": {"name": "web"}}), json!({"size": 2})]);
    }
}
