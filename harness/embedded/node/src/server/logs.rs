//! The log of a container.

use axum::body::Body;
use axum::extract::{Path, State};

use super::{ErrorResponse, Parameters, is_set, values};
use crate::agent::NodeAgent;
use crate::runtime::session::LogOptions;

pub(super) async fn logs(
    State(agent): State<NodeAgent>,
    Path((namespace, pod, container)): Path<(String, String, String)>,
    parameters: Parameters,
) -> Result<Body, ErrorResponse> {
    let number = |name| values(&parameters, name).find_map(|value| value.parse::<u64>().ok());
    let ago = |seconds| chrono::Utc::now().checked_sub_signed(chrono::TimeDelta::try_seconds(seconds)?);
    let since = number("sinceSeconds").and_then(|seconds| ago(seconds.try_into().ok()?));
    let options = LogOptions {
        container,
        follow: is_set(&parameters, "follow"),
        previous: is_set(&parameters, "previous"),
        timestamps: is_set(&parameters, "timestamps"),
        tail_lines: number("tailLines"),
        limit_bytes: number("limitBytes"),
        since_time: since
            .map(|since| since.to_rfc3339())
            .or(values(&parameters, "sinceTime").next().map(str::to_owned)),
    };
    Ok(Body::from_stream(agent.logs(&*agent.pod(&namespace, &pod)?, options).await?))
}
