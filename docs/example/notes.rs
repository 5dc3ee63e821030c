//! Notes, as the fields of one hash in Redis.

use crate::redis;
use std::hash::{BuildHasher, RandomState};
use std::io;

/// Returns the id of the note, once it is stored.
pub fn add(text: &str) -> io::Result<String> {
    // With the same id, a second attempt cannot store the note twice.
    let id = new_id();
    twice(|| redis::call(&["HSET", "notes", &id, text]))?;
    Ok(id)
}

pub fn get(id: &str) -> io::Result<Option<String>> {
    Ok(twice(|| redis::call(&["HGET", "notes", id]))?.pop())
}

pub fn all() -> io::Result<Vec<String>> {
    twice(|| redis::call(&["HVALS", "notes"]))
}

fn new_id() -> String {
    format!("{:016x}", RandomState::new().hash_one(()))
}

/// Tries twice, because the first attempt may use a connection that Redis has closed.
fn twice<T>(attempt: impl Fn() -> io::Result<T>) -> io::Result<T> {
    attempt().or_else(|_| attempt())
}
