//! Finds the process of a container that a name refers to.

/// Programs that start others or only wait. A container keeps serving while one of them is paused.
const WRAPPERS: [&str; 9] = ["ash", "bash", "catatonit", "dash", "docker-init", "dumb-init", "sh", "sleep", "tini"];

/// A process that has not ended.
pub struct Process {
    pub pid: i32,
    parent: i32,
    pub is_stopped: bool,
    /// The time at which the process started, in clock ticks since the boot.
    started: u64,
    /// The kernel's name for the process, of at most 15 bytes.
    pub name: String,
    arguments: Vec<String>,
}

/// How a name matches a process, best match first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum MatchKind {
    Program,
    Script,
}

impl Process {
    /// Parses the contents of `/proc/PID/stat` and `/proc/PID/cmdline`, see proc(5).
    pub fn from_files(stat: &str, cmdline: &str) -> Option<Self> {
        let (pid, rest) = stat.split_once(" (")?;
        let (name, rest) = rest.rsplit_once(") ")?;
        let mut fields = rest.split(' ');
        let state = fields.next().filter(|state| !["Z", "X"].contains(state))?;
        Some(Self {
            pid: pid.parse().ok()?,
            is_stopped: state == "T",
            parent: fields.next()?.parse().ok()?,
            started: fields.nth(17)?.parse().ok()?,
            name: name.to_owned(),
            arguments: cmdline.split('\0').map(str::to_owned).collect(),
        })
    }

    pub fn is_wrapper(&self) -> bool {
        WRAPPERS.contains(&self.name.as_str())
    }

    fn match_kind(&self, name: &str) -> Option<MatchKind> {
        let is_named_program = |path: &str| path == name || path.rsplit('/').next() == Some(name);
        let (first, others) = self.arguments.split_first()?;
        // Servers replace their arguments with a title, such as `nginx: master process`.
        if self.name == name || first.split([' ', ':']).next().is_some_and(is_named_program) {
            return Some(MatchKind::Program);
        }
        let script = others.iter().find(|argument| !argument.starts_with('-'))?;
        (!script.contains(char::is_whitespace) && is_named_program(script)).then_some(MatchKind::Script)
    }
}

/// Returns the processes that match `name`, sorted by best match and then oldest first. Without a name, returns only
/// the oldest process that is not a wrapper such as a shell, or the oldest wrapper if there is nothing else.
pub fn candidates(mut processes: Vec<Process>, name: Option<&str>) -> Vec<Process> {
    processes.sort_by_key(|process| (name.and_then(|name| process.match_kind(name)), process.started, process.pid));
    match name {
        Some(name) => processes.retain(|process| process.match_kind(name).is_some()),
        None => {
            processes.sort_by_key(Process::is_wrapper);
            processes.truncate(1);
        }
    }
    processes
}

/// Returns the container's oldest process and its descendants, parents first. This leaves out processes that were
/// started from outside, such as exec probes and `kubectl exec`.
pub fn application(mut processes: Vec<Process>) -> Vec<Process> {
    processes.sort_by_key(|process| (process.started, process.pid));
    let mut process_tree: Vec<Process> = Vec::new();
    for process in processes {
        if process_tree.is_empty() || process_tree.iter().any(|member| member.pid == process.parent) {
            process_tree.push(process);
        }
    }
    process_tree
}

#[cfg(test)]
mod tests {
    use super::*;

    fn container() -> Vec<Process> {
        let all = [
            ("90 (tini) S", "/sbin/tini\0--\0patroni"),
            ("91 (patroni) S", "/usr/bin/python3\0/usr/bin/patroni"),
            ("92 (postgres) T", "/usr/bin/postgres\0-D\0/data"),
            ("3 (postgres) S", "postgres: checkpointer"),
            ("4 (sh) S", "sh\0-c\0python3 -u /app/worker.py"),
            ("5 (python3) R", "python3\0-u\0/app/worker.py"),
            ("6 (cron) Z", ""),
        ];
        let stat = |start: &str, time: usize| format!("{start} {}{time} 0", "0 ".repeat(18));
        let all = all.into_iter().enumerate().rev();
        all.filter_map(|(time, (start, cmdline))| Process::from_files(&stat(start, time), cmdline)).collect()
    }

    #[test]
    fn a_name_means_the_oldest_such_program_or_else_the_interpreter_of_such_a_script() {
        for (name, expected) in [
            (None, Some((91, false))),
            (Some("patroni"), Some((91, false))),
            (Some("postgres"), Some((92, true))),
            (Some("worker.py"), Some((5, false))),
            (Some("/app/worker.py"), Some((5, false))),
            (Some("cron"), None),
            (Some("post"), None),
        ] {
            let chosen = candidates(container(), name).first().map(|process| (process.pid, process.is_stopped));
            assert_eq!(chosen, expected, "{name:?}");
        }
    }

    #[test]
    fn a_probe_is_not_part_of_the_application() {
        let all = ["10 (tini) S 1", "11 (nginx) S 10", "12 (sh) S 1", "13 (date) R 12", "14 (nginx) S 11"];
        let all = all.iter().filter_map(|start| Process::from_files(&format!("{start}{}", " 0".repeat(19)), ""));
        let pids: Vec<i32> = application(all.collect()).iter().map(|process| process.pid).collect();
        assert_eq!(pids, [10, 11, 14]);
    }
}
