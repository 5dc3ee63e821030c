//! The environment of a container.

use std::collections::BTreeMap;

use embedded_apimachinery::Store;
use embedded_apimachinery::object::{self, Object};
use embedded_apimachinery::resource::{CONFIG_MAPS, SECRETS, SERVICES};
use serde_json::Value;

use super::env_file;
use super::fields::{self, NodeFacts};

/// Reads a file, given the name of a volume and a path in it.
pub type ReadFile<'a> = &'a dyn Fn(&str, &str) -> std::io::Result<String>;

/// The variables of a container: those of Services, then `envFrom`, then `env`. Later ones override earlier ones. The
/// error is the text of `CreateContainerConfigError`.
pub fn resolve(
    pod: &Value,
    container: &Value,
    facts: &NodeFacts,
    store: &Store,
    read_file: ReadFile<'_>,
) -> Result<Vec<(String, String)>, String> {
    let namespace = object::namespace(pod);
    let mut visible = store.list(&SERVICES, Some(namespace));
    if namespace != "default" {
        visible.extend(store.get(&SERVICES, "default", "kubernetes"));
    }
    let mut services = BTreeMap::new();
    let has_service_links = pod.pointer("/spec/enableServiceLinks").and_then(Value::as_bool).unwrap_or(true);
    for service in visible {
        if has_service_links || object::name(&service) == "kubernetes" {
            service_variables(&service, &mut services);
        }
    }
    let mut env: Vec<(String, String)> = Vec::new();
    for source in object::list_at(container, "/envFrom") {
        let prefix = object::str_at(source, "/prefix");
        for (key, value) in whole_source(source, store, namespace)? {
            set(&mut env, format!("{prefix}{key}"), value);
        }
    }
    let mut explicit: Vec<(String, String)> = Vec::new();
    for variable in object::list_at(container, "/env") {
        let name = object::str_at(variable, "/name").to_owned();
        let value = match variable.get("valueFrom") {
            Some(from) if from["fileKeyRef"].is_object() => of_file(&from["fileKeyRef"], read_file)?,
            Some(from) => reference(pod, container, from, facts, store)?,
            None => {
                let known = |name: &str| {
                    let find = |list: &[(String, String)]| list.iter().find(|(k, _)| k == name).map(|(_, v)| v.clone());
                    find(&explicit).or_else(|| find(&env)).or_else(|| services.get(name).cloned())
                };
                Some(expand(object::str_at(variable, "/value"), known))
            }
        };
        if let Some(value) = value {
            set(&mut explicit, name, value);
        }
    }
    for (name, value) in explicit {
        set(&mut env, name, value);
    }
    services.retain(|name, _| env.iter().all(|(known, _)| known != name));
    Ok(services.into_iter().chain(env).collect())
}

fn set(env: &mut Vec<(String, String)>, name: String, value: String) {
    env.retain(|(existing, _)| *existing != name);
    env.push((name, value));
}

/// A ConfigMap or Secret as a whole, for `envFrom`.
fn whole_source(source: &Value, store: &Store, namespace: &str) -> Result<BTreeMap<String, String>, String> {
    let (kind, reference) = match (source.get("configMapRef"), source.get("secretRef")) {
        (Some(reference), _) => (Kind::ConfigMap, reference),
        (None, Some(reference)) => (Kind::Secret, reference),
        (None, None) => return Ok(BTreeMap::new()),
    };
    match kind.find(store, namespace, object::str_at(reference, "/name")) {
        Ok(found) => {
            let text = |(key, value): (String, Vec<u8>)| (key, String::from_utf8_lossy(&value).into_owned());
            Ok(kind.data(&found)?.into_iter().map(text).collect())
        }
        Err(_) if object::bool_at(reference, "/optional") => Ok(BTreeMap::new()),
        Err(message) => Err(message),
    }
}

/// The value of a `valueFrom`. `None` if its source is optional and does not exist.
fn reference(
    pod: &Value,
    container: &Value,
    from: &Value,
    facts: &NodeFacts,
    store: &Store,
) -> Result<Option<String>, String> {
    if let Some(field) = from.get("fieldRef") {
        let path = object::str_at(field, "/fieldPath");
        return fields::field(pod, path, facts).map(Some).ok_or_else(|| format!("unsupported fieldPath: {path}"));
    }
    if let Some(resource) = from.get("resourceFieldRef") {
        let text = fields::resource(container, resource, facts);
        let name = object::str_at(resource, "/resource");
        return text.map(Some).ok_or_else(|| format!("unsupported container resource : {name}"));
    }
    let (kind, reference) = match (from.get("configMapKeyRef"), from.get("secretKeyRef")) {
        (Some(reference), _) => (Kind::ConfigMap, reference),
        (None, Some(reference)) => (Kind::Secret, reference),
        (None, None) => return Ok(None),
    };
    let name = object::str_at(reference, "/name");
    let key = object::str_at(reference, "/key");
    let namespace = object::namespace(pod);
    let value = match kind.find(store, namespace, name) {
        Ok(found) => kind
            .data(&found)?
            .remove(key)
            .ok_or_else(|| format!("couldn't find key {key} in {kind} {namespace}/{name}")),
        Err(message) => Err(message),
    };
    match value {
        Ok(value) => Ok(Some(String::from_utf8_lossy(&value).into_owned())),
        Err(_) if object::bool_at(reference, "/optional") => Ok(None),
        Err(message) => Err(message),
    }
}

/// The value of a `fileKeyRef`. `None` if it is optional, and the file lacks the key or leaves it empty.
fn of_file(reference: &Value, read_file: ReadFile<'_>) -> Result<Option<String>, String> {
    let [volume, path, key] = ["/volumeName", "/path", "/key"].map(|field| object::str_at(reference, field));
    let text = read_file(volume, path)
        .map_err(|error| format!("failed to open environment variable file {path:?}: {error}"))?;
    let value = env_file::value(&text, key).map_err(|why| format!("couldn't parse env file {path:?}: {why}"))?;
    match value.filter(|value| !value.is_empty()) {
        None if !object::bool_at(reference, "/optional") => {
            Err(format!("environment variable key {key:?} not found in file {path:?}"))
        }
        value => Ok(value),
    }
}

/// The container with `$(NAME)` expanded in the commands of its probes. Only the literal values of `env` count, so a
/// variable from a Secret is empty.
pub fn with_expanded_probes(container: &Value) -> Value {
    let literal = |name: &str| {
        let variable = object::list_at(container, "/env").iter().rfind(|variable| variable["name"] == name)?;
        Some(object::str_at(variable, "/value").to_owned())
    };
    let mut expanded = container.clone();
    for probe in ["startupProbe", "readinessProbe", "livenessProbe"] {
        let command = expanded.pointer_mut(&format!("/{probe}/exec/command")).and_then(Value::as_array_mut);
        for word in command.into_iter().flatten() {
            *word = expand(word.as_str().unwrap_or_default(), literal).into();
        }
    }
    expanded
}

/// The two kinds of objects that carry configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
pub enum Kind {
    ConfigMap,
    Secret,
}

impl Kind {
    pub fn find(self, store: &Store, namespace: &str, name: &str) -> Result<Object, String> {
        let (found, noun) = match self {
            Self::ConfigMap => (store.get(&CONFIG_MAPS, namespace, name), "configmap"),
            Self::Secret => (store.get(&SECRETS, namespace, name), "secret"),
        };
        found.ok_or_else(|| format!("{noun} \"{name}\" not found"))
    }

    /// The object's keys and values. Binary values are decoded from base64.
    pub fn data(self, object: &Value) -> Result<BTreeMap<String, Vec<u8>>, String> {
        use base64::Engine;
        let decode = |(key, text): (String, String)| match base64::engine::general_purpose::STANDARD.decode(text) {
            Ok(bytes) => Ok((key, bytes)),
            Err(_) => Err(format!("the key {key} of {self} {} is not base64", object::name(object))),
        };
        let (plain, encoded) = match self {
            Self::ConfigMap => ("/data", "/binaryData"),
            Self::Secret => ("/stringData", "/data"),
        };
        let plain = object::string_map(object.pointer(plain)).into_iter().map(|(k, v)| Ok((k, v.into_bytes())));
        let encoded = object::string_map(object.pointer(encoded)).into_iter().map(decode);
        plain.chain(encoded).collect()
    }
}

/// Replaces `$(NAME)` with the variable's value, and `$$` with `$`. References to unknown variables are left unchanged
/// (k8s.io/kubernetes/third_party/forked/golang/expansion).
pub fn expand(text: &str, value_of: impl Fn(&str) -> Option<String>) -> String {
    let mut expanded = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find('$') {
        expanded.push_str(&rest[..at]);
        rest = &rest[at + 1..];
        if let Some(after) = rest.strip_prefix('$') {
            expanded.push('$');
            rest = after;
        } else if let Some((name, after)) = rest.strip_prefix('(').and_then(|inner| inner.split_once(')')) {
            expanded.push_str(&value_of(name).unwrap_or_else(|| format!("$({name})")));
            rest = after;
        } else {
            expanded.push('$');
        }
    }
    expanded.push_str(rest);
    expanded
}

/// `NAME_SERVICE_HOST`, `NAME_SERVICE_PORT` and the Docker link variables.
fn service_variables(service: &Value, variables: &mut BTreeMap<String, String>) {
    let address = object::str_at(service, "/spec/clusterIP");
    if address.is_empty() || address == "None" {
        return;
    }
    let to_variable_name = |text: &str| text.to_uppercase().replace(['-', '.'], "_");
    let name = to_variable_name(object::name(service));
    let ports = object::list_at(service, "/spec/ports");
    variables.insert(format!("{name}_SERVICE_HOST"), address.to_owned());
    for (index, port) in ports.iter().enumerate() {
        let number = object::int_at(port, "/port").unwrap_or_default();
        let protocol = match object::str_at(port, "/protocol") {
            "" => "TCP",
            protocol => protocol,
        };
        let url = format!("{}://{address}:{number}", protocol.to_lowercase());
        if index == 0 {
            variables.insert(format!("{name}_SERVICE_PORT"), number.to_string());
            variables.insert(format!("{name}_PORT"), url.clone());
        }
        let port_name = object::str_at(port, "/name");
        if !port_name.is_empty() {
            variables.insert(format!("{name}_SERVICE_PORT_{}", to_variable_name(port_name)), number.to_string());
        }
        let prefix = format!("{name}_PORT_{number}_{}", protocol.to_uppercase());
        variables.insert(prefix.clone(), url);
        variables.insert(format!("{prefix}_PROTO"), protocol.to_lowercase());
        variables.insert(format!("{prefix}_PORT"), number.to_string());
        variables.insert(format!("{prefix}_ADDR"), address.to_owned());
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::agent::fields::tests::facts;
    use serde_json::json;

    /// A ConfigMap, a Secret and a Service in the namespace `ns`.
    pub fn store() -> Store {
        let store = Store::default();
        let metadata = |name: &str| json!({"namespace": "ns", "name": name});
        store.put(&CONFIG_MAPS, json!({"metadata": metadata("cm"), "data": {"a": "1", "b": "two"}}));
        store.put(&SECRETS, json!({"metadata": metadata("s"), "data": {"k": "aGlkZGVu"}}));
        let spec = json!({"clusterIP": "10.96.0.9", "ports": [{"name": "http", "port": 80, "protocol": "TCP"}]});
        store.put(&SERVICES, json!({"metadata": metadata("my-svc"), "spec": spec}));
        store
    }

    fn environment(container: Value) -> Result<BTreeMap<String, String>, String> {
        let pod = json!({"metadata": {"name": "p", "namespace": "ns"}, "spec": {}});
        resolve(&pod, &container, &facts(), &store(), &|_, _| Ok(String::new())).map(|env| env.into_iter().collect())
    }

    #[test]
    fn values_come_from_everywhere_and_later_ones_win() {
        let env = environment(json!({
            "envFrom": [{"prefix": "P_", "configMapRef": {"name": "cm"}}],
            "env": [
                {"name": "LIT", "value": "x"},
                {"name": "EXP", "value": "$(LIT)-$(NOPE)-$$(LIT)-$(P_a)"},
                {"name": "SEC", "valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}},
                {"name": "NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
                {"name": "P_b", "value": "over"},
            ],
        }))
        .unwrap();
        assert_eq!(env["EXP"], "x-$(NOPE)-$(LIT)-1");
        assert_eq!((env["SEC"].as_str(), env["NAME"].as_str(), env["P_b"].as_str()), ("hidden", "p", "over"));
        assert_eq!(env["MY_SVC_SERVICE_PORT_HTTP"], "80");
        assert_eq!(env["MY_SVC_PORT_80_TCP"], "tcp://10.96.0.9:80");
    }

    #[test]
    fn missing_references_are_errors_unless_optional() {
        let from = |kind: &str, name: &str, key: &str, optional: bool| {
            let reference = json!({"name": name, "key": key, "optional": optional});
            environment(json!({"env": [{"name": "A", "valueFrom": {kind: reference}}]}))
        };
        assert_eq!(from("configMapKeyRef", "no", "a", false).unwrap_err(), "configmap \"no\" not found");
        assert_eq!(from("configMapKeyRef", "cm", "z", false).unwrap_err(), "couldn't find key z in ConfigMap ns/cm");
        assert_eq!(from("secretKeyRef", "no", "a", false).unwrap_err(), "secret \"no\" not found");
        assert!(!from("secretKeyRef", "no", "a", true).unwrap().contains_key("A"));
    }

    #[test]
    fn data_that_cannot_be_decoded_is_an_error_and_not_empty() {
        let secret = json!({"metadata": {"name": "s"}, "data": {"k": "not base64"}});
        assert_eq!(Kind::Secret.data(&secret), Err("the key k of Secret s is not base64".to_owned()));
    }

    #[test]
    fn a_probe_sees_only_the_literal_values_of_variables() {
        let env = json!([{"name": "PORT", "value": "7000"}, {"name": "KEY", "valueFrom": {}}]);
        let container = json!({"env": env, "livenessProbe": {"exec": {"command": ["$(PORT):$(KEY):$(date)"]}}});
        assert_eq!(with_expanded_probes(&container)["livenessProbe"]["exec"]["command"], json!(["7000::$(date)"]));
    }
}
