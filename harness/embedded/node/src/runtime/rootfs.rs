//! Builds the root file system of a container that runs from a recipe, that is, with a program installed on the host
//! instead of a real image.
//!
//! A container's root is a fresh skeleton directory. The host's programs (`/usr`) and a few harmless directories of
//! `/etc` are mounted into it read-only by the runtime, inside the container's own mount namespace: nothing is mounted
//! on the host, so nothing can be left behind. What is not named here (homes, keys, `/etc/shadow`, `/var`, `/run`) does
//! not exist in a container.

use std::fs;
use std::io;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use super::config::{Mount, MountKind, User};

/// The top-level directories for programs and libraries. On hosts with a merged `/usr`, they are symlinks into `/usr`.
const PROGRAMS: [&str; 6] = ["bin", "lib", "lib32", "lib64", "libx32", "sbin"];

/// The directories of `/etc` that programs need. They hold no secrets.
const ETC_DIRECTORIES: [&str; 5] = ["alternatives", "ca-certificates", "ld.so.conf.d", "ssl/certs", "terminfo"];

/// Files of `/etc` without secrets, copied so that a container may change its own.
const ETC_FILES: [&str; 13] = [
    "debian_version",
    "gai.conf",
    "group",
    "host.conf",
    "ld.so.cache",
    "ld.so.conf",
    "mime.types",
    "nsswitch.conf",
    "os-release",
    "passwd",
    "protocols",
    "services",
    "ssl/openssl.cnf",
];

const DIRECTORIES: [(&str, u32); 18] = [
    ("dev", 0o755),
    ("etc", 0o755),
    ("etc/ssl", 0o755),
    ("home", 0o755),
    ("mnt", 0o755),
    ("opt", 0o755),
    ("proc", 0o755),
    ("root", 0o700),
    ("run", 0o755),
    // PostgreSQL's socket directory, writable by any user.
    ("run/postgresql", 0o1777),
    ("srv", 0o755),
    ("sys", 0o755),
    ("tmp", 0o1777),
    ("usr", 0o755),
    ("var", 0o755),
    ("var/lib", 0o755),
    ("var/lib/postgresql", 0o1777),
    ("var/tmp", 0o1777),
];

/// Creates the skeleton directory at `root`, and returns the mounts that complete it. `targets` are the paths at which
/// the container's volumes will be mounted.
pub fn build(root: &Path, user: &User, targets: &[&Path]) -> io::Result<Vec<Mount>> {
    for (name, mode) in DIRECTORIES {
        let path = root.join(name);
        fs::create_dir_all(&path)?;
        fs::set_permissions(&path, fs::Permissions::from_mode(mode))?;
    }
    symlink("/run", root.join("var/run"))?;
    for name in ETC_FILES {
        copy_if_there(&Path::new("/etc").join(name), &root.join("etc").join(name))?;
    }
    for name in ["group", "passwd"] {
        let path = root.join("etc").join(name);
        let text = fs::read_to_string(&path).unwrap_or_default();
        fs::write(path, accounts(&text))?;
    }
    name_user(&root.join("etc/passwd"), user)?;
    let mut mounts = programs(root, Path::new("/usr"), targets)?;
    for name in PROGRAMS {
        let host = Path::new("/").join(name);
        match fs::read_link(&host) {
            Ok(target) if lacks_any(&host, targets) => links(&root.join(name), &Path::new("/").join(target))?,
            Ok(target) => symlink(target, root.join(name))?,
            Err(_) if host.is_dir() => mounts.extend(programs(root, &host, targets)?),
            Err(_) => {}
        }
    }
    let etc = ETC_DIRECTORIES.iter().map(|name| Path::new("/etc").join(name));
    mounts.extend(etc.filter(|path| path.is_dir()).map(read_only));
    Ok(mounts)
}

/// Whether this user or group id is fixed in Debian, so that it means the same account on every machine and in every
/// image.
pub fn is_everywhere(id: u32) -> bool {
    id < 100 || id == 65534
}

/// Filters `/etc/passwd` or `/etc/group` for an image: keeps system accounts and those of installed programs, such as
/// `postgres`, and drops the host's regular users and group memberships.
fn accounts(text: &str) -> String {
    let mut kept = String::new();
    for line in text.lines() {
        let fields: Vec<&str> = line.split(':').collect();
        let id: Option<u32> = fields.get(2).and_then(|id| id.parse().ok());
        if !id.is_some_and(|id| id < 1000 || is_everywhere(id)) {
            continue;
        }
        // Lines of groups have four fields, and the last one names the members.
        let line = if fields.len() == 4 { format!("{}:", fields[..3].join(":")) } else { line.to_owned() };
        kept.push_str(&line);
        kept.push('\n');
    }
    kept
}

/// Adds the container's user to `passwd` if missing: programs such as PostgreSQL refuse to run as a user without a
/// name.
fn name_user(passwd: &Path, user: &User) -> io::Result<()> {
    let mut text = fs::read_to_string(passwd).unwrap_or_default();
    let uid = user.uid;
    let gid = user.gid;
    let is_known = text.lines().any(|line| line.split(':').nth(2) == Some(&uid.to_string()));
    if is_known {
        return Ok(());
    }
    text.push_str(&format!("user{uid}:x:{uid}:{gid}::/:/usr/sbin/nologin\n"));
    fs::write(passwd, text)
}

/// Returns the read-only mounts that make a directory of the host appear in the container. Usually that is a single
/// mount. If one of `targets` needs a new mount point inside the directory, a read-only mount would not allow creating
/// it. The directory is then created in `root`, and its entries are mounted one by one.
fn programs(root: &Path, directory: &Path, targets: &[&Path]) -> io::Result<Vec<Mount>> {
    if !lacks_any(directory, targets) {
        return Ok(vec![read_only(directory.to_owned())]);
    }
    let mut mounts = Vec::new();
    let within = |path: &Path| root.join(path.strip_prefix("/").unwrap_or(path));
    fs::create_dir_all(within(directory))?;
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let path = entry.path();
        let kind = entry.file_type()?;
        if kind.is_symlink() {
            symlink(fs::read_link(&path)?, within(&path))?;
        } else if kind.is_dir() {
            mounts.extend(programs(root, &path, targets)?);
        } else {
            mounts.push(read_only(path));
        }
    }
    Ok(mounts)
}

/// Whether one of the mount `targets` is below this directory of the host, but does not exist there.
fn lacks_any(directory: &Path, targets: &[&Path]) -> bool {
    targets.iter().any(|target| target.starts_with(directory) && fs::symlink_metadata(target).is_err())
}

/// Creates a directory with a symlink to each entry of `original`; a single symlink would not allow adding entries.
fn links(directory: &Path, original: &Path) -> io::Result<()> {
    fs::create_dir(directory)?;
    for entry in fs::read_dir(original)? {
        let entry = entry?;
        symlink(entry.path(), directory.join(entry.file_name()))?;
    }
    Ok(())
}

fn read_only(path: PathBuf) -> Mount {
    Mount { target: path.clone(), kind: MountKind::Bind { source: path }, read_only: true }
}

fn copy_if_there(from: &Path, to: &Path) -> io::Result<()> {
    match fs::copy(from, to) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_of_the_host_are_not_in_a_container() {
        let dir = tempfile::tempdir().unwrap();
        let mounts = build(dir.path(), &User::default(), &[]).unwrap();
        assert!(!dir.path().join("etc/shadow").exists());
        assert!(mounts.iter().all(|m| m.read_only && !m.target.starts_with("/etc/ssl/private")));
        assert!(mounts.iter().all(|m| m.target != Path::new("/etc") && m.target != Path::new("/")));
    }

    #[test]
    fn a_container_has_a_writable_tmp_of_its_own() {
        let dir = tempfile::tempdir().unwrap();
        build(dir.path(), &User::default(), &[]).unwrap();
        let mode = fs::metadata(dir.path().join("tmp")).unwrap().permissions().mode();
        assert_eq!(mode & 0o7777, 0o1777);
    }

    #[test]
    fn the_user_of_a_container_has_a_name() {
        let dir = tempfile::tempdir().unwrap();
        for uid in [0, 64999] {
            let dir = dir.path().join(uid.to_string());
            build(&dir, &User { uid, gid: 7, ..User::default() }, &[]).unwrap();
            let passwd = fs::read_to_string(dir.join("etc/passwd")).unwrap();
            let with_uid: Vec<&str> =
                passwd.lines().filter(|line| line.split(':').nth(2) == Some(&uid.to_string())).collect();
            assert_eq!(with_uid.len(), 1, "{passwd}");
        }
    }

    #[test]
    fn host_users_are_not_in_a_container() {
        for (text, expected) in [
            ("root:x:0:0:root:/root:/bin/bash\n", "root:x:0:0:root:/root:/bin/bash\n"),
            (
                "postgres:x:101:104::/var/lib/postgresql:/bin/bash\n",
                "postgres:x:101:104::/var/lib/postgresql:/bin/bash\n",
            ),
            ("nobody:x:65534:65534::/:/bin/false\n", "nobody:x:65534:65534::/:/bin/false\n"),
            ("bob:x:1000:1000::/home/bob:/bin/bash\n", ""),
            ("bob:x:1000:\nsudo:x:27:bob\n", "sudo:x:27:\n"),
            ("+::::::\n", ""),
        ] {
            assert_eq!(accounts(text), expected);
        }
    }

    #[test]
    fn a_volume_finds_its_place_below_the_programs_of_the_host() {
        let dir = tempfile::tempdir().unwrap();
        let mounts =
            build(dir.path(), &User::default(), &[Path::new("/usr/local/certificates"), Path::new("/usr/bin")])
                .unwrap();
        let has = |path: &str| mounts.iter().any(|mount| mount.target == Path::new(path));
        assert!(has("/usr/bin") && has("/usr/local/bin") && !has("/usr") && !has("/usr/local"), "{mounts:?}");
        assert!(dir.path().join("usr/local").is_dir());
    }

    #[test]
    fn a_volume_finds_its_place_in_bin() {
        let dir = tempfile::tempdir().unwrap();
        build(dir.path(), &User::default(), &[Path::new("/bin/start-the-shop.sh")]).unwrap();
        assert!(fs::symlink_metadata(dir.path().join("bin")).unwrap().is_dir());
    }
}
