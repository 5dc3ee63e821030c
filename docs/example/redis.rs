//! A client of Redis, with a pool of connections.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::sync::Mutex;
use std::time::Duration;

const CONNECTS_WITHIN: Duration = Duration::from_secs(2);
const ANSWERS_WITHIN: Duration = Duration::from_millis(800);

type Connection = BufReader<TcpStream>;

static IDLE: Mutex<Vec<Connection>> = Mutex::new(Vec::new());

/// Sends a command, and returns the texts in its answer.
pub fn call(command: &[&str]) -> io::Result<Vec<String>> {
    let idle = IDLE.lock().unwrap().pop();
    let mut connection = idle.map_or_else(|| connect(address()?), Ok)?;
    let answer = exchange(&mut connection, command);
    match answer {
        Ok(_) => IDLE.lock().unwrap().push(connection),
        // The other connections are likely to be broken too.
        Err(_) => IDLE.lock().unwrap().clear(),
    }
    answer
}

fn address() -> io::Result<SocketAddr> {
    let name = std::env::var("REDIS").map_err(|_| io::Error::other("REDIS is not set"))?;
    name.to_socket_addrs()?.next().ok_or_else(|| io::Error::other(format!("{name} has no address")))
}

fn connect(address: SocketAddr) -> io::Result<Connection> {
    let connection = TcpStream::connect_timeout(&address, CONNECTS_WITHIN)?;
    connection.set_read_timeout(Some(ANSWERS_WITHIN))?;
    Ok(BufReader::new(connection))
}

fn exchange(connection: &mut Connection, command: &[&str]) -> io::Result<Vec<String>> {
    let words: String = command.iter().map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
    connection.get_mut().write_all(format!("*{}\r\n{words}", command.len()).as_bytes())?;
    receive(connection)
}

fn receive(from: &mut Connection) -> io::Result<Vec<String>> {
    let mut line = String::new();
    from.read_line(&mut line)?;
    let (kind, rest) = line.trim_end().split_at_checked(1).ok_or(io::ErrorKind::UnexpectedEof)?;
    match (kind, rest.parse::<usize>()) {
        ("-", _) => Err(io::Error::other(rest)),
        ("*", Ok(count)) => Ok((0..count).map(|_| receive(from)).collect::<io::Result<Vec<_>>>()?.concat()),
        ("$", Ok(length)) => {
            let mut text = vec![0; length + "\r\n".len()];
            from.read_exact(&mut text)?;
            Ok(vec![String::from_utf8_lossy(&text[..length]).into_owned()])
        }
        _ => Ok(vec![]),
    }
}
