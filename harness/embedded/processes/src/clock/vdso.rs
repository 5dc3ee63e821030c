//! Patches the vDSO of a process, which is the code through which the process reads the time (see vdso(7)).
//!
//! The patch writes the code from `stub` into the unused end of the vDSO, and overwrites the start of each time
//! function with a jump to that code. The kernel gives the process a private copy of the pages that are written.

use super::stub;
use elf::ElfBytes;
use elf::endian::NativeEndian;
use nix::libc::{AT_EXECFN, AT_SYSINFO_EHDR};
use std::fs::{self, File};
use std::io::{Error, Result};
use std::os::unix::fs::FileExt;
use std::path::Path;

const PAGE: u64 = 4096;

/// The length of `jmp rel32`, and its first byte.
const JUMP: usize = 5;
const JUMP_OPCODE: u8 = 0xe9;

/// The bytes to write into a vDSO, and their positions. The patch is derived from this process's vDSO, because all
/// 64-bit processes on one kernel have the same vDSO.
pub struct Patch {
    code: [u8; stub::SIZE],
    stub_at: u64,
    entries: Vec<Entry>,
}

/// The start of one vDSO function: its position, its original bytes, and the jump that replaces them.
struct Entry {
    at: u64,
    original: Vec<u8>,
    jump: Vec<u8>,
}

impl Patch {
    pub fn new() -> Result<Self> {
        let code = stub::code().ok_or_else(|| Error::other("it needs a node with an x86-64 processor"))?;
        let image = own_image()?;
        let elf = ElfBytes::<NativeEndian>::minimal_parse(&image).map_err(Error::other)?;
        let stub_at = (image.len() - stub::SIZE) as u64;
        if elf.segments().into_iter().flatten().any(|segment| segment.p_offset + segment.p_filesz > stub_at) {
            return Err(Error::other("the vDSO of this kernel has no room for more code"));
        }
        let table = elf.dynamic_symbol_table().map_err(Error::other)?;
        let entry = |(name, replacement): (&str, usize)| {
            let (symbols, names) = table.as_ref()?;
            let at = symbols.iter().find(|symbol| names.get(symbol.st_name as usize).ok() == Some(name))?.st_value;
            let distance = u32::try_from(stub_at + replacement as u64 - at - JUMP as u64).ok()?;
            let original = image.get(at as usize..at as usize + JUMP)?.to_vec();
            Some(Entry { at, original, jump: [&[JUMP_OPCODE][..], &distance.to_le_bytes()].concat() })
        };
        let entries = stub::ENTRIES.into_iter().map(entry).collect::<Option<_>>();
        let entries = entries.ok_or_else(|| Error::other("the vDSO of this kernel lacks a function for the time"))?;
        Ok(Self { code, stub_at, entries })
    }
}

fn own_image() -> Result<Vec<u8>> {
    let maps = fs::read_to_string("/proc/self/maps")?;
    let range = maps.lines().find(|line| line.ends_with("[vdso]")).and_then(|line| {
        let (start, end) = line.split(' ').next()?.split_once('-')?;
        u64::from_str_radix(start, 16).ok().zip(u64::from_str_radix(end, 16).ok())
    });
    let (start, end) = range.ok_or_else(|| Error::other("this kernel has no vDSO"))?;
    let mut image = vec![0; (end - start) as usize];
    File::open("/proc/self/mem")?.read_exact_at(&mut image, start)?;
    Ok(image)
}

/// The vDSO of another process.
pub struct Vdso<'a> {
    patch: &'a Patch,
    memory: File,
    base: u64,
    note: u64,
}

impl<'a> Vdso<'a> {
    /// `directory` is `/proc/PID`.
    pub fn open(patch: &'a Patch, directory: &Path) -> Result<Self> {
        let memory = File::options().read(true).write(true).open(directory.join("mem"))?;
        let vector = fs::read(directory.join("auxv"))?;
        let words: Vec<u64> = vector.as_chunks().0.iter().map(|word| u64::from_ne_bytes(*word)).collect();
        let value = |key| words.chunks_exact(2).find(|pair| pair[0] == key).map(|pair| pair[1]);
        let found = value(AT_SYSINFO_EHDR).zip(value(AT_EXECFN));
        let (base, program_name) = found.ok_or_else(|| Error::other("it has no 64-bit vDSO"))?;
        // The vDSO is read-only, so the stub saves the time that it last returned on the stack instead. Linux leaves
        // one word unused at the top of the stack, after the program's name.
        let note = program_name.next_multiple_of(PAGE) - 8;
        Ok(Self { patch, memory, base, note })
    }

    pub fn is_patched(&self) -> Result<bool> {
        let mut found = [0; JUMP];
        for entry in &self.patch.entries {
            self.memory.read_exact_at(&mut found, self.base + entry.at)?;
            if entry.jump == found {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Installs the stub with an offset of zero. All threads must be stopped, and `instructions` holds the address at
    /// which each of them will continue.
    pub fn install(&self, instructions: &[u64]) -> Result<()> {
        let splits = |entry: &Entry, at: u64| (1..JUMP as u64).contains(&at.wrapping_sub(self.base + entry.at));
        if self.patch.entries.iter().any(|entry| instructions.iter().any(|at| splits(entry, *at))) {
            return Err(Error::other("one of its threads is entering the vDSO"));
        }
        self.write(self.patch.stub_at, &self.patch.code)?;
        self.write(self.patch.stub_at + stub::NOTE_ADDRESS as u64, &self.note.to_ne_bytes())?;
        self.patch.entries.iter().try_for_each(|entry| self.write(entry.at, &entry.jump))
    }

    /// Removes the jumps. The threads must be stopped. The stub stays, since a thread may have been stopped inside it.
    pub fn uninstall(&self) -> Result<()> {
        self.patch.entries.iter().try_for_each(|entry| self.write(entry.at, &entry.original))
    }

    pub fn set_offset(&self, offset_ms: i64) -> Result<()> {
        self.write(self.patch.stub_at + stub::OFFSET as u64, &offset_ms.saturating_mul(1_000_000).to_ne_bytes())
    }

    /// Returns the value that the process last got from its clock, in milliseconds since 1970. Returns `None` if the
    /// process has not read the clock since the previous call.
    pub fn take_reading(&self) -> Result<Option<i64>> {
        let mut note = [0; 8];
        self.memory.read_exact_at(&mut note, self.note)?;
        self.memory.write_all_at(&[0; 8], self.note)?;
        Ok(Some(i64::from_ne_bytes(note) / 1_000_000).filter(|ms| *ms != 0))
    }

    fn write(&self, at: u64, bytes: &[u8]) -> Result<()> {
        self.memory.write_all_at(bytes, self.base + at)
    }
}
