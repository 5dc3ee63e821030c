//! A service that counts its visitors in a file.

use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};

const FILE: &str = "/data/visits";
const SIGTERM: i32 = 15;

unsafe extern "C" {
    fn signal(number: i32, handler: extern "C" fn(i32)) -> usize;
    safe fn _exit(code: i32) -> !;
}

extern "C" fn stop(_: i32) {
    _exit(0)
}

fn main() {
    // The first process of a container ignores SIGTERM unless it handles it.
    // SAFETY: a signal handler may call `_exit`.
    unsafe { signal(SIGTERM, stop) };
    if let Err(error) = std::fs::write(FILE, "0") {
        eprintln!("cannot write {FILE}: {error}");
        std::process::exit(1);
    }
    let listener = TcpListener::bind("0.0.0.0:8080").expect("the port is free");
    for (visits, client) in listener.incoming().flatten().enumerate() {
        std::thread::spawn(move || answer(client, visits));
    }
}

fn answer(mut client: TcpStream, visits: usize) -> std::io::Result<()> {
    BufReader::new(&client).lines().map_while(Result::ok).find(String::is_empty);
    std::fs::write(FILE, visits.to_string())?;
    client.write_all(format!("HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{visits}\n").as_bytes())
}
