//! The machine code that takes the place of the vDSO's functions for the wall clock.
//!
//! The code asks the kernel for the time, adds an offset, and saves a copy of the result in the memory of the process.
//! Other clocks, such as the monotonic one, get no offset.

pub const SIZE: usize = 256;

/// The names of the vDSO's functions, each with the position in the stub at which its replacement begins.
pub const ENTRIES: [(&str, usize); 3] =
    [("__vdso_clock_gettime", 0), ("__vdso_gettimeofday", 48), ("__vdso_time", 112)];

/// The position in the stub that holds the clock offset, in nanoseconds.
pub const OFFSET: usize = 240;

/// The position in the stub that holds the address of the *note*. The note is a word in the memory of the process, in
/// which the stub stores the last time that it returned, in nanoseconds since 1970.
pub const NOTE_ADDRESS: usize = 248;

#[cfg(not(target_arch = "x86_64"))]
pub fn code() -> Option<[u8; SIZE]> {
    None
}

#[cfg(target_arch = "x86_64")]
pub use x86_64::code;

#[cfg(target_arch = "x86_64")]
#[allow(unsafe_code)]
mod x86_64 {
    use super::{ENTRIES, NOTE_ADDRESS, OFFSET, SIZE};
    use nix::libc;

    std::arch::global_asm!(
        r#"
        .pushsection .rodata.gauntlet_clock_stub, "a"
        .globl gauntlet_clock_stub
        gauntlet_clock_stub:
            /* clock_gettime(edi: clock, rsi: timespec) */
            cmp edi, {realtime}
            je 2f
            cmp edi, {coarse}
            je 2f
            mov eax, {sys_clock_gettime}
            syscall
            ret
        2:  mov r8, rsi
            call 5f
            mov [r8], rax
            mov [r8 + 8], rdx
            xor eax, eax
            ret

        .org gauntlet_clock_stub + {gettimeofday}
            /* gettimeofday(rdi: timeval, rsi: timezone); the kernel fills in the time zone */
            mov r8, rdi
            xor edi, edi
            mov eax, {sys_gettimeofday}
            syscall
            test r8, r8
            jz 3f
            call 5f
            mov [r8], rax
            mov eax, edx
            xor edx, edx
            mov ecx, 1000
            div ecx
            mov [r8 + 8], rax
            xor eax, eax
        3:  ret

        .org gauntlet_clock_stub + {time}
            /* time(rdi: time_t) */
            mov r8, rdi
            xor edi, edi
            call 5f
            test r8, r8
            jz 4f
            mov [r8], rax
        4:  ret

            /* The shifted time of the clock in edi: seconds in rax, nanoseconds in rdx */
        5:  sub rsp, 16
            mov rsi, rsp
            mov eax, {sys_clock_gettime}
            syscall
            pop rax
            pop rdx
            mov ecx, 1000000000
            imul rax, rcx
            add rax, rdx
            add rax, [rip + 6f]
            mov rdx, [rip + 7f]
            mov [rdx], rax
            xor edx, edx
            div rcx
            ret

        .org gauntlet_clock_stub + {offset}
        6:  .quad 0
        .org gauntlet_clock_stub + {note_address}
        7:  .quad 0
        .org gauntlet_clock_stub + {size}
        .popsection
        "#,
        realtime = const libc::CLOCK_REALTIME,
        coarse = const libc::CLOCK_REALTIME_COARSE,
        sys_clock_gettime = const libc::SYS_clock_gettime,
        sys_gettimeofday = const libc::SYS_gettimeofday,
        gettimeofday = const ENTRIES[1].1,
        time = const ENTRIES[2].1,
        offset = const OFFSET,
        note_address = const NOTE_ADDRESS,
        size = const SIZE,
    );

    // SAFETY: the assembly above defines the symbol as read-only data of this size.
    unsafe extern "C" {
        safe static gauntlet_clock_stub: [u8; SIZE];
    }

    /// Returns the stub's machine code. The version of this function for other architectures returns `None`.
    pub fn code() -> Option<[u8; SIZE]> {
        Some(gauntlet_clock_stub)
    }
}
