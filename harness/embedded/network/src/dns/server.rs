//! The DNS server, over UDP and TCP.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use async_trait::async_trait;
use hickory_server::Server;
use hickory_server::net::runtime::Time;
use hickory_server::proto::op::{Edns, Header, HeaderCounts, Metadata, OpCode, ResponseCode};
use hickory_server::proto::rr::rdata::{A, CNAME, NS, PTR, SOA, SRV};
use hickory_server::proto::rr::{Name, RData, Record};
use hickory_server::server::{Request, RequestHandler, ResponseHandler, ResponseInfo};
use hickory_server::zone_handler::MessageResponseBuilder;
use tokio_util::sync::CancellationToken;

use super::Answers;
use super::zone::{self, Data};
use crate::address::CLUSTER_DOMAIN;
use crate::error::{Doing, Result};
use crate::netns::NetNs;

/// The negative caching TTL, in seconds: CoreDNS's default for clusters.
const TTL: u32 = 5;

/// Idle TCP connections are closed after this time.
const TCP_IDLE: Duration = Duration::from_secs(30);
const TCP_BUFFER: usize = 64;

pub const PORT: u16 = 53;

/// Answers DNS queries at `address` in `namespace` until `shutdown`. The sockets are bound when this returns, and the
/// returned future does the work.
pub async fn serve(
    answers: Answers,
    namespace: &NetNs,
    address: SocketAddr,
    shutdown: CancellationToken,
) -> Result<impl Future<Output = Result<()>> + use<>> {
    let udp = namespace.bind_udp(address).await?;
    let tcp = namespace.listen(address).await?;
    Ok(async move {
        let mut server = Server::new(Handler { answers });
        server.register_socket(udp);
        server.register_listener(tcp, TCP_IDLE, TCP_BUFFER);
        tokio::select! {
            () = shutdown.cancelled() => {}
            ended = server.block_until_done() => return ended.map_err(io::Error::other).doing(|| "serve DNS"),
        }
        server.shutdown_gracefully().await.map_err(io::Error::other).doing(|| "stop serving DNS")
    })
}

struct Handler {
    answers: Answers,
}

#[async_trait]
impl RequestHandler for Handler {
    async fn handle_request<R: ResponseHandler, T: Time>(&self, request: &Request, mut send: R) -> ResponseInfo {
        let reply = self.reply(request);
        let mut metadata = Metadata::response_from_request(&request.metadata);
        metadata.response_code = reply.code;
        metadata.authoritative = reply.code != ResponseCode::NotImp;
        metadata.recursion_available = true;
        let mut builder = MessageResponseBuilder::from_message_request(request);
        let mut edns = Edns::new();
        if request.edns.is_some() {
            edns.set_max_payload(request.max_payload().max(512)).set_version(0);
            builder.edns(&edns);
        }
        let none: &[Record] = &[];
        let response = builder.build(metadata, &reply.answers, none, &reply.authority, &reply.additionals);
        send.send_response(response).await.unwrap_or_else(|error| {
            tracing::debug!(%error, "a DNS answer could not be sent");
            ResponseInfo::from(Header { metadata, counts: HeaderCounts::default() })
        })
    }
}

struct Reply {
    code: ResponseCode,
    answers: Vec<Record>,
    /// The zone's SOA record, which sets the negative caching TTL.
    authority: Vec<Record>,
    additionals: Vec<Record>,
}

impl Reply {
    fn error(code: ResponseCode) -> Self {
        Self { code, answers: Vec::new(), authority: Vec::new(), additionals: Vec::new() }
    }
}

impl Handler {
    fn reply(&self, request: &Request) -> Reply {
        if request.metadata.op_code != OpCode::Query {
            return Reply::error(ResponseCode::NotImp);
        }
        let Ok(info) = request.request_info() else { return Reply::error(ResponseCode::FormErr) };
        let queried_name = info.query.original().name();
        let name = queried_name.to_lowercase().to_ascii();
        let client = request.src().ip();
        let (answer, time_to_live) = self.answers.lookup(client, name.trim_end_matches('.'), info.query.query_type());
        let ttl = u32::try_from(time_to_live.as_secs()).unwrap_or(TTL);
        // Keep the upper and lower case of the queried name, because some clients reject an answer that changes it.
        let to_record = |record: &zone::Record| {
            let owner =
                if record.name == name.trim_end_matches('.') { queried_name.clone() } else { absolute(&record.name)? };
            Some(Record::from_rdata(owner, ttl, rdata(&record.data)?))
        };
        let mut answers: Vec<Record> = answer.answers.iter().filter_map(to_record).collect();
        rotate_addresses(&mut answers, request.metadata.id);
        let authority = if answers.is_empty() { start_of_authority(ttl) } else { None };
        Reply {
            code: if answer.exists { ResponseCode::NoError } else { ResponseCode::NXDomain },
            answers,
            authority: authority.into_iter().collect(),
            additionals: answer.additionals.iter().filter_map(to_record).collect(),
        }
    }
}

/// Rotates the addresses for every query, since clients tend to take the first.
fn rotate_addresses(answers: &mut [Record], query: u16) {
    if !answers.is_empty() && answers.iter().all(|record| matches!(record.data, RData::A(_))) {
        let start = usize::from(query) % answers.len();
        answers.rotate_left(start);
    }
}

/// The SOA record. Clients cache a negative answer for the shorter of `ttl`, in seconds, and the record's minimum
/// field.
fn start_of_authority(ttl: u32) -> Option<Record> {
    Some(Record::from_rdata(absolute(CLUSTER_DOMAIN)?, ttl, rdata(&Data::Soa)?))
}

/// `None` for data that cannot be encoded in DNS, such as an external name that is too long.
fn rdata(data: &Data) -> Option<RData> {
    Some(match data {
        Data::A(address) => RData::A(A(*address)),
        Data::Srv { port, target } => RData::SRV(SRV::new(0, 100, *port, absolute(target)?)),
        Data::Ptr(name) => RData::PTR(PTR(absolute(name)?)),
        Data::Cname(name) => RData::CNAME(CNAME(absolute(name)?)),
        Data::Ns(name) => RData::NS(NS(absolute(name)?)),
        Data::Soa => {
            let server = absolute(&format!("ns.dns.{CLUSTER_DOMAIN}"))?;
            let contact = absolute(&format!("hostmaster.{CLUSTER_DOMAIN}"))?;
            RData::SOA(SOA::new(server, contact, 1, 7200, 1800, 86400, TTL))
        }
    })
}

fn absolute(name: &str) -> Option<Name> {
    Name::from_ascii(format!("{name}.")).ok()
}
