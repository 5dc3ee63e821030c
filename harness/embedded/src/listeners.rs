//! The API server's listening sockets. They outlive it: during an outage they refuse connections, like a closed port,
//! and no other program can take their ports.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::os::fd::AsRawFd;

use nix::sys::socket::sockopt::ReuseAddr;
use nix::sys::socket::{Backlog, Shutdown, listen, setsockopt, shutdown};
use tokio::net::TcpSocket;

/// Listens on 127.0.0.1; port 0 lets the system choose.
pub(crate) fn bind(port: u16) -> io::Result<TcpListener> {
    if port != 0 {
        return TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    }
    // A socket that stops listening keeps only a port that it was bound to by number.
    let free = TcpSocket::new_v4()?;
    free.set_reuseaddr(true)?;
    free.bind(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)))?;
    TcpListener::bind(free.local_addr()?)
}

/// Starts accepting connections. Returns clones of the sockets, for a server that closes them.
pub(crate) fn open(listeners: &[TcpListener]) -> io::Result<Vec<TcpListener>> {
    for listener in listeners {
        // Earlier connections may still occupy the address.
        setsockopt(listener, ReuseAddr, &true)?;
        listen(listener, Backlog::MAXALLOWABLE)?;
    }
    listeners.iter().map(TcpListener::try_clone).collect()
}

/// Refuses connections until [`open`].
pub(crate) fn refuse(listeners: &[TcpListener]) -> io::Result<()> {
    for listener in listeners {
        shutdown(listener.as_raw_fd(), Shutdown::Read)?;
        // Otherwise another socket with SO_REUSEADDR could bind the address while this one is not listening.
        setsockopt(listener, ReuseAddr, &false)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::ErrorKind;
    use std::net::TcpStream;

    use super::*;

    #[test]
    fn closed_listener_refuses_connections_and_keeps_its_port() {
        let listeners = [bind(0).unwrap()];
        let address = listeners[0].local_addr().unwrap();
        for _ in 0..2 {
            let opened = open(&listeners).unwrap();
            let client = TcpStream::connect(address).unwrap();
            // The server's side ends first, so that its address stays occupied for a while.
            drop(opened[0].accept().unwrap());
            drop((client, opened));
            refuse(&listeners).unwrap();
            assert_eq!(TcpStream::connect(address).unwrap_err().kind(), ErrorKind::ConnectionRefused);
            assert_eq!(TcpListener::bind(address).unwrap_err().kind(), ErrorKind::AddrInUse);
        }
    }
}
