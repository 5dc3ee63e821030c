//! PostgreSQL login details, as far as the manifests specify them.

use crate::manifests::workload::Workload;
use crate::manifests::{Manifest, Manifests, list};
use crate::proposal::row::Row;
use serde_json::{Value, json};

/// The key under which a password of the manifests is put into a Secret for clients.
const KEY: &str = "password";

/// Variables that set the superuser in the PostgreSQL, Patroni and Spilo images.
const USERS: [&str; 3] = ["POSTGRES_USER", "PATRONI_SUPERUSER_USERNAME", "PGUSER_SUPERUSER"];
const PASSWORDS: [&str; 3] = ["POSTGRES_PASSWORD", "PATRONI_SUPERUSER_PASSWORD", "PGPASSWORD_SUPERUSER"];

/// The database and credentials that clients use.
pub struct Login {
    pub database: String,
    pub user: String,
    /// The password's location in contract format; null if none is required.
    pub password: Value,
    /// A Secret to create for clients, if the manifests do not keep the password in one.
    pub secret: Option<Row>,
}

/// A variable of a container.
enum Variable<'a> {
    Unset,
    Text(&'a str),
    /// A key of a Secret.
    Secret(&'a str, &'a str),
    /// Set to a value that is not in the manifests.
    Hidden,
}

/// A container and its workload.
struct Server<'m, 'a> {
    manifests: &'m Manifests<'a>,
    workload: &'m Workload<'a>,
    container: &'a Value,
}

impl Login {
    /// Derives the login from the container's variables, as the image does. The error says why it cannot be determined.
    pub fn of<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>, container: &'a Value) -> Result<Self, String> {
        let server = Server { manifests, workload, container };
        let user = server.text(&USERS)?.unwrap_or_else(|| "postgres".to_owned());
        let database = server.text(&["POSTGRES_DB"])?.unwrap_or_else(|| user.clone());
        let (password, secret) = server.password()?;
        Ok(Self { database, user, password, secret })
    }
}

impl<'a> Server<'_, 'a> {
    fn password(&self) -> Result<(Value, Option<Row>), String> {
        match self.first(&PASSWORDS) {
            Variable::Text(password) => {
                let name = format!("{}-gauntlet", self.workload.name);
                let values = json!({KEY: {"literal": password}});
                let row = Row::new(self.workload.manifest.origin()).with("name", name.clone());
                let row = row.with("namespace", self.workload.namespace).with("values", values);
                Ok((json!({"secret": name, "key": KEY}), Some(row)))
            }
            Variable::Secret(secret, key) if self.object("Secret", secret).is_some() => {
                Ok((json!({"secret": secret, "key": key, "inManifests": true}), None))
            }
            Variable::Secret(secret, key) => Ok((json!({"secret": secret, "key": key}), None)),
            Variable::Unset if self.text(&["POSTGRES_HOST_AUTH_METHOD"])?.as_deref() == Some("trust") => {
                Ok((Value::Null, None))
            }
            Variable::Unset | Variable::Hidden => {
                Err("the manifests do not specify its POSTGRES_PASSWORD: add `password: {secret: NAME, key: KEY}`"
                    .to_owned())
            }
        }
    }

    /// The first of these variables that is set.
    fn first(&self, names: &[&str]) -> Variable<'a> {
        let mut variables = names.iter().map(|name| self.variable(name));
        variables.find(|variable| !matches!(variable, Variable::Unset)).unwrap_or(Variable::Unset)
    }

    /// The value of the first of these variables that is set.
    fn text(&self, names: &[&str]) -> Result<Option<String>, String> {
        let hidden = || format!("the manifests do not specify its {}: put it into `kind`", names[0]);
        match self.first(names) {
            Variable::Unset => Ok(None),
            Variable::Text(text) => Ok(Some(text.to_owned())),
            Variable::Secret(secret, key) => self.decoded(secret, key).map(Some).ok_or_else(hidden),
            Variable::Hidden => Err(hidden()),
        }
    }

    fn variable(&self, name: &str) -> Variable<'a> {
        if let Some(variable) = list(self.container, "env").find(|variable| variable["name"] == name) {
            let from = &variable["valueFrom"];
            let (secret, map) = (&from["secretKeyRef"], &from["configMapKeyRef"]);
            if from.is_null() {
                return Variable::Text(variable["value"].as_str().unwrap_or_default());
            }
            return match (secret["name"].as_str(), secret["key"].as_str()) {
                (Some(secret_name), Some(key)) if secret["optional"] != true => Variable::Secret(secret_name, key),
                _ => self
                    .setting(&map["name"], map["key"].as_str().unwrap_or_default())
                    .map_or(Variable::Hidden, Variable::Text),
            };
        }
        let mut is_hidden = false;
        for source in list(self.container, "envFrom") {
            if let Some(text) = self.setting(&source["configMapRef"]["name"], name) {
                return Variable::Text(text);
            }
            let Some(secret) = source["secretRef"]["name"].as_str() else { continue };
            match self.object("Secret", secret) {
                Some(found) => {
                    if let Some(key) = key(found, name) {
                        return Variable::Secret(secret, key);
                    }
                }
                None => is_hidden = true,
            }
        }
        if is_hidden { Variable::Hidden } else { Variable::Unset }
    }

    fn object(&self, kind: &str, name: &str) -> Option<&'a Manifest> {
        let mut objects = self.manifests.of_kind(kind);
        objects.find(|object| object.namespace() == self.workload.namespace && object.name() == name)
    }

    fn setting(&self, map: &Value, key: &str) -> Option<&'a str> {
        self.object("ConfigMap", map.as_str()?)?.object["data"][key].as_str()
    }

    fn decoded(&self, secret: &str, key: &str) -> Option<String> {
        let object = &self.object("Secret", secret)?.object;
        if let Some(text) = object["stringData"][key].as_str() {
            return Some(text.to_owned());
        }
        String::from_utf8(crate::bytes::decode(object["data"][key].as_str()?).ok()?).ok()
    }
}

/// The key of that name, where a Secret has it.
fn key<'a>(secret: &'a Manifest, name: &str) -> Option<&'a str> {
    let maps = ["stringData", "data"].into_iter().filter_map(|map| secret.object[map].as_object());
    maps.flat_map(serde_json::Map::keys).map(String::as_str).find(|key| *key == name)
}
