//! Checks out a git revision into a temporary directory. The repository is only read: its index, work tree and
//! references stay as they are, and none of its hooks runs.

use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::git::command as git;
use gauntlet_machine::confinement::grants::Scratch;
use gauntlet_recording::contents::Commit;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A temporary copy of a revision, deleted on drop. It has the whole tree, since overlays and charts refer to
/// neighbouring directories.
pub struct Checkout {
    revision: String,
    repository: PathBuf,
    files: PathBuf,
    _scratch: Scratch,
}

impl Checkout {
    /// Checks out a revision of the repository that contains the path `inside`. The inner error says why the repository
    /// or the revision was not found.
    ///
    /// # Errors
    /// The revision's files cannot be written.
    pub fn create(revision: &str, inside: &Path) -> Result<Result<Self, String>, Error> {
        let (repository, commit) = match resolve(revision, inside) {
            Ok(found) => found,
            Err(why) => return Ok(Err(why)),
        };
        let doing = || format!("--from: cannot check out {revision} of {}", repository.display());
        let scratch = Scratch::new()?;
        // Keep the name of the repository's directory, since a deployment may be named after it.
        let files = scratch.path().join("files").join(repository.file_name().unwrap_or_default());
        std::fs::create_dir_all(&files).with_context(doing)?;
        for argv in [["read-tree", commit.as_str()], ["checkout-index", "--all"]] {
            let mut command = git(&repository);
            command.env("GIT_INDEX_FILE", scratch.path().join("index")).arg("--work-tree").arg(&files).args(argv);
            output(&mut command).map_err(|why| Error::input(format!("{}: {why}", doing())))?;
        }
        // `.git` marks the repository's root, and its remotes show which Flux and Argo CD sources are local.
        let git_dir = output(git(&repository).args(["rev-parse", "--absolute-git-dir"])).map_err(Error::input)?;
        std::fs::write(files.join(".git"), format!("gitdir: {git_dir}\n")).with_context(doing)?;
        Ok(Ok(Self { revision: revision.to_owned(), repository, files, _scratch: scratch }))
    }

    fn find(&self, path: &Path) -> Option<PathBuf> {
        let old_path = self.files.join(path.canonicalize().ok()?.strip_prefix(&self.repository).ok()?);
        old_path.exists().then_some(old_path)
    }

    /// The revision's version of a file or directory.
    ///
    /// # Errors
    /// The revision does not contain the path.
    pub fn version_of(&self, path: &Path) -> Result<PathBuf, Error> {
        self.find(path).ok_or_else(|| {
            Error::input(format!("--from: the revision {} has no {}", self.revision, path.display()))
                .hint("if the manifests have moved, check out that revision and name their directory")
        })
    }

    /// The revision's version of a path. Falls back to the current file if the revision lacks it, since values files
    /// with passwords are rarely committed.
    pub fn version_or_current(&self, path: &Path) -> PathBuf {
        self.find(path).unwrap_or_else(|| path.to_owned())
    }
}

/// The `HEAD` commit of the repository that contains this path. `None` outside of a repository, or if the path does not
/// exist.
pub fn head(inside: &Path) -> Option<Commit> {
    let (repository, id) = resolve("HEAD", inside).ok()?;
    let status =
        output(git(&repository).args(["--no-optional-locks", "status", "--porcelain", "--untracked-files=no"]));
    Some(Commit { id, is_modified: !status.ok()?.is_empty() })
}

/// The root of the repository, and the commit's id.
fn resolve(revision: &str, inside: &Path) -> Result<(PathBuf, String), String> {
    // Find the root without running git. Git could mistake a committed directory for a bare repository, and then run
    // the programs that the `config` file in that directory names.
    let root = gauntlet_machine::confinement::checkout_of(inside);
    let root = root.ok_or_else(|| format!("no git repository was found for {}", inside.display()))?;
    // This command fails with git's own message if git refuses the repository, for example because another user owns
    // it.
    output(git(&root).args(["rev-parse", "--git-dir"]))?;
    let commit =
        output(git(&root).args(["rev-parse", "--verify", "--end-of-options", &format!("{revision}^{{commit}}")]));
    let commit = commit.map_err(|_| {
        format!("the repository {} has no such revision; a shallow clone must fetch it first", root.display())
    })?;
    Ok((root, commit))
}

fn output(command: &mut Command) -> Result<String, String> {
    let output = command.output().map_err(|error| format!("cannot run git: {error}"))?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs::{read, write};

    #[test]
    fn a_revision_is_read_without_a_change_to_the_repository() {
        live_test::programs::ensure("git").unwrap();
        let directory = tempfile::tempdir().unwrap();
        let run =
            |line: &str| output(git(directory.path()).env_remove("GIT_INDEX_FILE").args(line.split(' '))).unwrap();
        let [web, values, index] = ["web.yaml", "values.yaml", ".git/index"].map(|name| directory.path().join(name));
        write(&web, "old").unwrap();
        run("init");
        run("add .");
        run("-c user.name=a -c user.email=a@example.com commit --no-gpg-sign -m old");
        write(&web, "new").unwrap();
        write(&values, "").unwrap();
        run("add .");
        let staged = read(&index).unwrap();

        let checkout = Checkout::create("HEAD", &web).unwrap().unwrap();
        let old = checkout.version_of(&web).unwrap();
        assert_eq!(read(&old).unwrap(), b"old");
        assert_eq!((read(&web).unwrap(), read(&index).unwrap()), (b"new".to_vec(), staged));
        assert!(checkout.version_of(&values).is_err());
        assert_eq!(checkout.version_or_current(&values), values);
        drop(checkout);
        assert!(!old.exists());
        for unknown in ["HEAD~1", "--all"] {
            assert!(Checkout::create(unknown, &web).unwrap().is_err(), "{unknown}");
        }
    }
}
