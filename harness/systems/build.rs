//! Packs the files of `scenarios/systems` for embedding in the binary: `files.rs` lists their paths and sizes,
//! `[("shop/system.yaml", 1234), …]`, and `contents.deflate` has their contents in that order.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// The default level of zlib.
const COMPRESSION_LEVEL: u8 = 6;

fn main() -> io::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../scenarios/systems").canonicalize()?;
    // Cargo watches a directory recursively.
    println!("cargo:rerun-if-changed={}", root.display());
    let mut list = String::from("&[\n");
    let mut contents = Vec::new();
    for file in files(&root)? {
        let content = fs::read(&file)?;
        let name = file.strip_prefix(&root).expect("it was found below").display();
        // Writing to a String does not fail.
        let _ = writeln!(list, "    ({:?}, {}),", name.to_string(), content.len());
        contents.extend(content);
    }
    list.push(']');
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it"));
    fs::write(out.join("contents.deflate"), miniz_oxide::deflate::compress_to_vec(&contents, COMPRESSION_LEVEL))?;
    fs::write(out.join("files.rs"), list)
}

/// Every file below a directory, sorted.
fn files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut entries = fs::read_dir(directory)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    entries.sort();
    let mut found = Vec::new();
    for path in entries {
        if path.is_dir() { found.extend(files(&path)?) } else { found.push(path) }
    }
    Ok(found)
}
