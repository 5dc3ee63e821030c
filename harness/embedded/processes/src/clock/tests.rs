//! Tests clock skew on a child process, which is a second instance of this test program.

use super::now_ms;
use crate::{ProcessAction, ProcessState};
use nix::libc;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

const IS_CHILD: &str = "GAUNTLET_TELLS_TIME";
const OFFSET_MS: i64 = -3_600_500;

/// For each line of input, prints the time according to each of the three patched functions. Meanwhile, another thread
/// calls the vDSO continuously.
#[allow(unsafe_code)]
fn tell_time() {
    std::thread::spawn(|| {
        let begun = Instant::now();
        while Instant::now() >= begun {}
        // Only a skew of the monotonic clock leads here.
        std::process::abort();
    });
    for _ in std::io::stdin().lines() {
        let mut day = libc::timeval { tv_sec: 0, tv_usec: 0 };
        // SAFETY: each pointer is valid or null, which both functions allow.
        let seconds = unsafe {
            libc::gettimeofday(&raw mut day, std::ptr::null_mut());
            libc::time(std::ptr::null_mut())
        };
        eprintln!("{} {} {}", now_ms(), day.tv_sec * 1000 + day.tv_usec / 1000, seconds * 1000);
    }
}

#[test]
fn a_busy_process_reads_the_shifted_time_until_it_is_restored() {
    if std::env::var_os(IS_CHILD).is_some() {
        return tell_time();
    }
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--nocapture", "a_busy_process"]).env(IS_CHILD, "1");
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let pid = child.id().cast_signed();
    let act = |action: ProcessAction| action.apply(Path::new("/proc"), [pid], None);
    let mut answers = BufReader::new(child.stderr.take().unwrap()).lines();
    let mut assert_offset = |offset_ms: i64| {
        let earliest = now_ms() + offset_ms;
        writeln!(child.stdin.as_ref().unwrap()).unwrap();
        let answer = answers.next().expect("the child runs").unwrap();
        // `time()` may be up to 1.1 s behind: it returns whole seconds, and reads a clock that lags by one tick.
        for (time, lag) in answer.split(' ').zip([0, 0, 1100]) {
            assert!((earliest - lag..=now_ms() + offset_ms).contains(&time.parse().unwrap()), "{offset_ms}: {answer}");
        }
    };
    assert_offset(0);
    let skew = ProcessAction::SkewClock { offset_ms: OFFSET_MS };
    for _ in 0..200 {
        // A skew is refused while a thread executes the bytes that the jump would overwrite, so retry.
        assert_eq!((0..20).find_map(|_| act(skew).ok()), Some(ProcessState::Running), "nothing was read yet");
        assert_offset(OFFSET_MS);
        let Ok(ProcessState::ReadClock { read_ms, true_ms, .. }) = act(skew) else { panic!("no reading") };
        assert!((OFFSET_MS - 60_000..=OFFSET_MS).contains(&(read_ms - true_ms)));
        assert_eq!(act(ProcessAction::RestoreClock), Ok(ProcessState::Running));
        assert_offset(0);
        assert_eq!(act(ProcessAction::SkewClock { offset_ms: 0 }), Ok(ProcessState::Missing));
    }
    assert!(child.wait().unwrap().success());
}
