//! Lets kustomize fetch remote bases with git.
//!
//! Git runs in the same sandbox as kustomize, and a kustomization can make kustomize print any file that the sandbox
//! can read. So git gets the user's settings and credentials only if the user has allowed Gauntlet to read those files.

use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::Confined;
use std::path::Path;

/// The paths that git needs below its installation prefix, such as `/usr/local`.
const INSTALLATION_PATHS: [&str; 5] = ["bin/git", "lib", "libexec/git-core", "share/git-core", "ssl/cacert.pem"];

/// The files of the home directory with git's settings and credentials for HTTPS. SSH finds `~/.ssh` by itself.
const HOME_FILES: [&str; 3] = [".gitconfig", ".git-credentials", ".netrc"];

/// Gives the confined kustomize access to git, if git is installed.
pub(super) fn with_git(kustomize: Confined) -> Result<Confined, Error> {
    let Some(git) = gauntlet_machine::programs::find("git").and_then(|git| git.canonicalize().ok()) else {
        return Ok(kustomize);
    };
    for name in HOME_FILES {
        let allowed =
            std::env::home_dir().and_then(|home| gauntlet_machine::confinement::resolve(&home.join(name)).ok());
        let linked = allowed.map(|file| std::os::unix::fs::symlink(file, kustomize.home().join(name)));
        linked.transpose().with_context(|| format!("cannot give git {name}"))?;
    }
    let directory = git.parent().unwrap_or(Path::new("/"));
    let prefix = directory.parent().unwrap_or(directory);
    Ok(kustomize
        .executing(INSTALLATION_PATHS.map(|path| prefix.join(path)))
        .reading(["/dev/urandom".into()])
        .with_variable("PATH", format!("{}:/usr/bin:/bin", directory.display()))
        // Allow only network protocols, so that a base can neither name a local repository nor start a helper program.
        .with_variable("GIT_ALLOW_PROTOCOL", "https:http:ssh")
        .with_variable("GIT_CONFIG_NOSYSTEM", "1")
        .with_variable("GIT_ATTR_NOSYSTEM", "1")
        .with_variable("GIT_TERMINAL_PROMPT", "0"))
}
