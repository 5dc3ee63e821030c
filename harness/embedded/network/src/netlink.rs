//! A minimal rtnetlink client for interfaces, addresses and routes.

use std::io;
use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd, BorrowedFd};

use nix::errno::Errno;
use rtnetlink::packet_core::{NLM_F_CREATE, NLM_F_EXCL, NLM_F_REPLACE};
use rtnetlink::packet_route::link::{InfoData, InfoKind, InfoVeth};
use rtnetlink::packet_route::neighbour::{NeighbourAddress, NeighbourAttribute, NeighbourMessage, NeighbourState};
use rtnetlink::packet_route::route::{RouteMessage, RouteScope};
use rtnetlink::packet_route::rule::{RuleAction, RuleAttribute, RuleFlags, RuleMessage};
use rtnetlink::packet_route::{AddressFamily, RouteNetlinkMessage as Message};
use rtnetlink::sys::protocols::NETLINK_ROUTE;
use rtnetlink::{AddressMessageBuilder, LinkMessageBuilder, LinkUnspec, RouteMessageBuilder};

use crate::error::{Doing, Result};
use crate::netlink_socket::NetlinkSocket;

/// The loopback interface's index in every namespace.
pub(crate) const LOOPBACK: u32 = 1;

/// One end of a veth pair.
pub(crate) struct VethEnd<'a> {
    pub name: &'a str,
    pub index: u32,
    pub mac: [u8; 6],
}

/// The priority of rules that come after `main` (32766) and `default` (32767).
const AFTER_ALL_TABLES: u32 = 0x8000;

/// A routing netlink socket.
pub(crate) struct RouteSocket(NetlinkSocket);

impl RouteSocket {
    /// A socket in the namespace of the calling thread.
    pub fn open() -> Result<Self> {
        NetlinkSocket::open(NETLINK_ROUTE).map(Self)
    }

    pub fn set_up(&mut self, index: u32) -> Result<()> {
        let message = LinkMessageBuilder::<LinkUnspec>::new().index(index).up().build();
        self.request(Message::NewLink(message), 0).doing(|| format!("set interface {index} up"))
    }

    /// Creates a veth pair. The end `here` is in this socket's namespace, and is up. The end `peer` is in the namespace
    /// `peer_ns`, and is still down.
    pub fn add_veth(&mut self, here: &VethEnd<'_>, peer: &VethEnd<'_>, peer_ns: BorrowedFd<'_>) -> Result<()> {
        let peer_message = end(peer, LinkMessageBuilder::default()).setns_by_fd(peer_ns.as_raw_fd()).build();
        let message = end(here, LinkMessageBuilder::<LinkUnspec>::new_with_info_kind(InfoKind::Veth))
            .set_info_data(InfoData::Veth(InfoVeth::Peer(peer_message)))
            .up()
            .build();
        self.request(Message::NewLink(message), NLM_F_CREATE | NLM_F_EXCL)
            .doing(|| format!("create the veth pair {} and {}", here.name, peer.name))
    }

    /// Gives an interface an address of its own (`/32`).
    pub fn add_address(&mut self, index: u32, address: Ipv4Addr) -> Result<()> {
        let message = AddressMessageBuilder::<Ipv4Addr>::new().index(index).address(address, 32).build();
        self.request(Message::NewAddress(message), NLM_F_CREATE | NLM_F_REPLACE)
            .doing(|| format!("add address {address}"))
    }

    /// Adds a route to a network that is directly reachable through an interface.
    pub fn add_link_route(&mut self, to: (Ipv4Addr, u8), index: u32, source: Ipv4Addr) -> Result<()> {
        let message = link_route(to, index).pref_source(source).build();
        self.add_route(message).doing(|| format!("add a route to {}/{}", to.0, to.1))
    }

    /// Removes a link route. Succeeds if the route or its interface is already gone.
    pub fn delete_link_route(&mut self, to: (Ipv4Addr, u8), index: u32) -> Result<()> {
        match self.request(Message::DelRoute(link_route(to, index).build()), 0) {
            Err(error)
                if [Errno::ESRCH, Errno::ENODEV].map(|errno| Some(errno as i32)).contains(&error.raw_os_error()) =>
            {
                Ok(())
            }
            other => other.doing(|| format!("remove the route to {}/{}", to.0, to.1)),
        }
    }

    /// Adds a default route through a gateway that is on no configured subnet (`onlink`).
    pub fn add_default_route(&mut self, gateway: Ipv4Addr, index: u32) -> Result<()> {
        let message = RouteMessageBuilder::<Ipv4Addr>::new().gateway(gateway).output_interface(index).onlink().build();
        self.add_route(message).doing(|| format!("add the default route through {gateway}"))
    }

    /// Adds a default route through one interface to a separate routing table.
    pub fn route_all(&mut self, index: u32, table: u32) -> Result<()> {
        let all = link_route((Ipv4Addr::UNSPECIFIED, 0), index).table_id(table);
        self.add_route(all.build()).doing(|| format!("route everything to interface {index}"))
    }

    /// Routes forwarded packets for a network to an interface when no other route matches. The route does not apply to
    /// locally generated packets, which are still refused. `table` is the separate routing table that holds the route.
    pub fn route_passing(&mut self, to: (Ipv4Addr, u8), index: u32, table: u32) -> Result<()> {
        let doing = || format!("add a route to {}/{} for forwarded packets", to.0, to.1);
        self.add_route(link_route(to, index).table_id(table).build()).doing(doing)?;
        let mut rule = rule(table);
        rule.header.flags = RuleFlags::Invert;
        rule.attributes.extend([RuleAttribute::Iifname("lo".to_owned()), RuleAttribute::Priority(AFTER_ALL_TABLES)]);
        self.request(Message::NewRule(rule), NLM_F_CREATE | NLM_F_EXCL).doing(doing)
    }

    /// Adds a rule that looks up the routes of packets with this mark in `table`. Packets for the namespace's own
    /// addresses are still delivered locally.
    pub fn route_marked(&mut self, mark: u32, table: u32) -> Result<()> {
        self.request(Message::NewRule(mark_rule(mark, table)), NLM_F_CREATE | NLM_F_EXCL)
            .doing(|| format!("route packets with mark {mark:#x}"))
    }

    /// Removes the rule that `route_marked` added.
    pub fn unroute_marked(&mut self, mark: u32, table: u32) -> Result<()> {
        self.request(Message::DelRule(mark_rule(mark, table)), 0)
            .doing(|| format!("remove the routing rule for mark {mark:#x}"))
    }

    fn add_route(&mut self, message: RouteMessage) -> io::Result<()> {
        self.request(Message::NewRoute(message), NLM_F_CREATE | NLM_F_REPLACE)
    }

    /// Adds a permanent neighbour entry, so that no ARP request is sent.
    pub fn add_neighbour(&mut self, index: u32, address: Ipv4Addr, mac: [u8; 6]) -> Result<()> {
        let mut message = NeighbourMessage::default();
        message.header.family = AddressFamily::Inet;
        message.header.ifindex = index;
        message.header.state = NeighbourState::Permanent;
        message.attributes = vec![
            NeighbourAttribute::Destination(NeighbourAddress::Inet(address)),
            NeighbourAttribute::LinkLayerAddress(mac.to_vec()),
        ];
        self.request(Message::NewNeighbour(message), NLM_F_CREATE | NLM_F_REPLACE)
            .doing(|| format!("add neighbour {address}"))
    }

    /// Sends a request and waits for the kernel's answer to it.
    fn request(&mut self, message: Message, flags: u16) -> io::Result<()> {
        self.0.request(message, flags).map(drop)
    }
}

fn mark_rule(mark: u32, table: u32) -> RuleMessage {
    let mut rule = rule(table);
    rule.attributes.push(RuleAttribute::FwMark(mark));
    rule
}

/// A rule that selects a routing table.
fn rule(table: u32) -> RuleMessage {
    let mut rule = RuleMessage::default();
    rule.header.family = AddressFamily::Inet;
    rule.header.action = RuleAction::ToTable;
    rule.attributes = vec![RuleAttribute::Table(table)];
    rule
}

fn link_route(to: (Ipv4Addr, u8), index: u32) -> RouteMessageBuilder<Ipv4Addr> {
    RouteMessageBuilder::<Ipv4Addr>::new()
        .destination_prefix(to.0, to.1)
        .output_interface(index)
        .scope(RouteScope::Link)
}

fn end(end: &VethEnd<'_>, message: LinkMessageBuilder<LinkUnspec>) -> LinkMessageBuilder<LinkUnspec> {
    message.name(end.name).index(end.index).address(end.mac.to_vec())
}
