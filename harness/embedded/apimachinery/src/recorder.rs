//! The Event recorder. Events are written in the background and in order; a repeated one increments a count.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use serde_json::{Value, json};
use tokio::sync::mpsc;

use crate::api::Api;
use crate::object::{self, Object};
use crate::resource::CORE_EVENTS;
use crate::timestamp;

/// How many distinct Events are cached to detect repeats.
const CACHE_SIZE: usize = 4096;

/// The maximum number of Events that may wait to be written. Further ones are dropped, as in client-go.
const BACKLOG: usize = 1000;

/// Writes Events on behalf of one component. Cheap to clone.
#[derive(Clone)]
pub struct Recorder {
    source: Value,
    queue: mpsc::Sender<Value>,
    is_muted: Arc<AtomicBool>,
}

impl Recorder {
    /// Creates a recorder, and spawns the task that writes its Events, so it must be called inside a Tokio runtime.
    /// `host` is the node's name for a kubelet, and empty for other components.
    pub fn new(api: Arc<dyn Api>, component: &str, host: &str) -> Self {
        let (queue, events) = mpsc::channel(BACKLOG);
        tokio::spawn(write(api, events));
        Self { source: json!({"component": component, "host": host}), queue, is_muted: Arc::default() }
    }

    /// Sets whether new Events are dropped. This simulates a component that cannot reach the API server.
    pub fn mute(&self, is_muted: bool) {
        self.is_muted.store(is_muted, Ordering::Relaxed);
    }

    pub fn normal(&self, about: &Value, reason: &str, message: impl Into<String>) {
        self.record("Normal", about, "", reason, message.into());
    }

    pub fn warning(&self, about: &Value, reason: &str, message: impl Into<String>) {
        self.record("Warning", about, "", reason, message.into());
    }

    /// Queues an Event about the object `about`. `kind` is `Normal` or `Warning`. `field_path` is empty or names a
    /// container, as in `spec.containers{redis}`. As in client-go, a failure to write the Event is ignored, for example
    /// in a terminating namespace.
    pub fn record(&self, kind: &str, about: &Value, field_path: &str, reason: &str, message: String) {
        if self.is_muted.load(Ordering::Relaxed) {
            return;
        }
        let namespace = Some(object::namespace(about)).filter(|namespace| !namespace.is_empty()).unwrap_or("default");
        let now = timestamp::now();
        let _ = self.queue.try_send(json!({
            "apiVersion": "v1", "kind": "Event", "metadata": {"namespace": namespace, "name": event_name(about)},
            "involvedObject": involved(about, field_path), "reason": reason, "message": message, "source": self.source,
            "firstTimestamp": now, "lastTimestamp": now, "count": 1, "type": kind,
            "reportingComponent": self.source["component"], "reportingInstance": self.source["host"],
        }));
    }
}

async fn write(api: Arc<dyn Api>, mut events: mpsc::Receiver<Value>) {
    const CONTENT: [&str; 5] = ["/involvedObject/uid", "/involvedObject/fieldPath", "/type", "/reason", "/message"];
    let mut written: HashMap<[String; 5], Object> = HashMap::new();
    while let Some(event) = events.recv().await {
        let content = CONTENT.map(|pointer| object::str_at(&event, pointer).to_owned());
        let repeat = |earlier: &mut Value| {
            earlier["count"] = (object::int_at(earlier, "/count").unwrap_or(1) + 1).into();
            earlier["lastTimestamp"] = event["lastTimestamp"].clone();
        };
        let mut stored = match written.remove(&content) {
            Some(earlier) => api.modify(&CORE_EVENTS, "", earlier, &repeat).await.ok(),
            None => None,
        };
        if stored.is_none() {
            stored = api.create(&CORE_EVENTS, &event).await.ok();
        }
        if written.len() >= CACHE_SIZE {
            written.clear();
        }
        written.extend(stored.map(|stored| (content, stored)));
    }
}

/// A reference to the object that an Event is about.
fn involved(about: &Value, field_path: &str) -> Value {
    let mut involved = json!({"kind": object::kind(about), "namespace": object::namespace(about),
        "name": object::name(about), "uid": object::uid(about), "apiVersion": object::api_version(about),
        "resourceVersion": object::str_at(about, "/metadata/resourceVersion"), "fieldPath": field_path});
    if let Value::Object(map) = &mut involved {
        map.retain(|_, v| v.as_str() != Some(""));
    }
    involved
}

/// `<object>.<16 hexadecimal digits>`. The digits grow with time, so that Events of an object list in the order in
/// which they were written.
fn event_name(about: &Value) -> String {
    static LAST: AtomicU64 = AtomicU64::new(0);
    let now = u64::try_from(chrono::Utc::now().timestamp_nanos_opt().unwrap_or(0)).unwrap_or(0);
    let last = LAST.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |last| Some(now.max(last + 1))).unwrap_or(0);
    format!("{}.{:016x}", object::name(about), now.max(last + 1))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Store;

    #[tokio::test]
    async fn a_repeated_event_is_counted() {
        let store = Arc::new(Store::default());
        let recorder = Recorder::new(store.clone(), "kubelet", "node-1");
        let pod = json!({"metadata": {"namespace": "ns", "name": "p", "uid": "1"}});
        for reason in ["BackOff", "BackOff", "Pulled"] {
            recorder.warning(&pod, reason, "text");
        }
        store.until(&[CORE_EVENTS], |store| store.list(&CORE_EVENTS, None).len() == 2).await;
        let counts: Vec<Value> = store.list(&CORE_EVENTS, None).iter().map(|event| event["count"].clone()).collect();
        assert_eq!(counts, [2, 1]);
    }
}
