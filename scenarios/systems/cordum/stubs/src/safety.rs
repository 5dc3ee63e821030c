//! The safety kernel and its client: one gRPC method that allows or denies a job by its topic.

use std::future::ready;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use axum::extract::State;
use axum::routing::post;
use gauntlet_agent::settings::env;
use http::uri::PathAndQuery;
use tonic::body::Body;
use tonic::transport::{Channel, Endpoint};
use tonic::{Request, Response, Status};
use tonic_prost::ProstCodec;

use crate::common::Common;
use crate::config::{self, Decision, Policy};
use crate::grpc;

const EVALUATE: &str = "/cordum.safety.v1.SafetyKernel/Evaluate";

#[derive(Clone, PartialEq, prost::Message)]
pub struct EvaluateRequest {
    #[prost(string, tag = "1")]
    pub topic: String,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct EvaluateReply {
    #[prost(bool, tag = "1")]
    pub allowed: bool,
}

/// Runs the safety kernel until TERM.
///
/// # Errors
/// A malformed policy, Redis or NATS out of reach, a port that is taken.
pub async fn run(common: &Common) -> Result<()> {
    let file = env("SAFETY_FILE").unwrap_or_else(|| "/etc/cordum/safety.yaml".into());
    let policy: Policy = config::read(Path::new(&file))?;
    let _redis = common.redis().await?;
    let _nats = common.jetstream("cordum-safety-kernel").await?;
    let handler = post(evaluate).with_state(Arc::new(policy));
    let address = common.address("GRPC_ADDR", 50051)?;
    grpc::serve(common, address, |routes| routes.into_axum_router().route(EVALUATE, handler).into()).await
}

async fn evaluate(State(policy): State<Arc<Policy>>, request: axum::extract::Request) -> http::Response<Body> {
    let decide = tower::service_fn(|request: Request<EvaluateRequest>| {
        let allowed = policy.decide(&request.get_ref().topic) == Decision::Allow;
        ready(Ok::<_, Status>(Response::new(EvaluateReply { allowed })))
    });
    let codec = ProstCodec::<EvaluateReply, EvaluateRequest>::default();
    tonic::server::Grpc::new(codec).unary(decide, request).await
}

/// The safety kernel's client. It connects lazily and reconnects after a failure.
#[derive(Clone)]
pub struct SafetyClient {
    channel: Channel,
}

impl SafetyClient {
    /// A client for the address in `SAFETY_KERNEL_ADDR`.
    ///
    /// # Errors
    /// The address is invalid.
    pub fn from_env() -> Result<Self> {
        let address = env("SAFETY_KERNEL_ADDR").unwrap_or_else(|| "cordum-safety-kernel:50051".into());
        let endpoint = Endpoint::from_shared(format!("http://{address}"))
            .with_context(|| format!("SAFETY_KERNEL_ADDR is {address:?}, not host:port"))?
            .connect_timeout(Duration::from_secs(2))
            .timeout(Duration::from_secs(3))
            // Use keep-alives, since a safety kernel whose node loses power does not close its connections.
            .http2_keep_alive_interval(Duration::from_secs(2))
            .keep_alive_timeout(Duration::from_secs(3));
        Ok(Self { channel: endpoint.connect_lazy() })
    }

    /// # Errors
    /// The kernel cannot be reached or refuses to answer; nothing was decided.
    pub async fn evaluate(&self, topic: &str) -> Result<EvaluateReply> {
        let mut grpc = tonic::client::Grpc::new(self.channel.clone());
        grpc.ready().await.context("the safety kernel cannot be reached")?;
        let request = Request::new(EvaluateRequest { topic: topic.into() });
        let codec = ProstCodec::<EvaluateRequest, EvaluateReply>::default();
        let reply = grpc.unary(request, PathAndQuery::from_static(EVALUATE), codec).await;
        match reply {
            Ok(reply) => Ok(reply.into_inner()),
            Err(status) => anyhow::bail!("the safety kernel did not decide: {:?} {}", status.code(), status.message()),
        }
    }
}
