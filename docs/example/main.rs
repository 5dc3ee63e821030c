//! A service that counts its visitors in a file, and keeps their notes in the Redis that `REDIS` names.

mod notes;
mod redis;

use std::io::{self, BufRead, BufReader, Read, Write};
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

fn answer(mut client: TcpStream, visits: usize) -> io::Result<()> {
    let (line, body) = request(&client)?;
    std::fs::write(FILE, visits.to_string())?;
    let answer = match line.split(' ').collect::<Vec<_>>()[..] {
        ["POST", "/notes", _] => notes::add(&body).map(|id| (201, format!(r#"{{"id": "{id}"}}"#))),
        ["GET", "/notes", _] => notes::all().map(|all| (200, all.join("\n"))),
        ["GET", path, _] if path.starts_with("/notes/") => {
            notes::get(&path["/notes/".len()..]).map(|note| note.map_or((404, String::new()), |text| (200, text)))
        }
        _ => Ok((200, visits.to_string())),
    };
    let (status, text) = answer.unwrap_or_else(|error| (503, error.to_string()));
    let length = text.len() + 1;
    let response = format!("HTTP/1.1 {status} \r\nconnection: close\r\ncontent-length: {length}\r\n\r\n{text}\n");
    client.write_all(response.as_bytes())
}

/// The first line of a request, and its body.
fn request(client: &TcpStream) -> io::Result<(String, String)> {
    let mut reader = BufReader::new(client);
    let head: Vec<String> = (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.to_lowercase().strip_prefix("content-length:")?.trim().parse().ok());
    let body = io::read_to_string(reader.take(length.unwrap_or(0)))?;
    Ok((head.into_iter().next().unwrap_or_default(), body))
}
