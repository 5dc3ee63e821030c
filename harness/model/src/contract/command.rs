//! Parses and validates the `kubectl` commands in a contract. Only listed subcommands and options are allowed, so that
//! a command cannot choose a cluster or credentials, start a program, or use a file outside of the contract's
//! directory.

use gauntlet_findings::Error;
use std::path::{Component, Path};

/// Subcommands that only send requests to the API server, whatever arguments follow them.
const VERBS: &str = "annotate api-resources api-versions apply autoscale cordon delete describe drain events exec \
                     explain expose get label logs patch replace rollout run scale set taint top uncordon version wait";

/// The allowed subcommands of `create`. For an unknown subcommand, `kubectl create` would start a plugin.
const CREATED: &str = "clusterrole clusterrolebinding cj cm configmap cronjob deploy deployment ing ingress job \
                       namespace ns pdb poddisruptionbudget priorityclass quota role rolebinding sa secret service \
                       serviceaccount svc";

/// Options that take no value, or one only after `=`.
const SWITCHES: &str = "all all-containers all-namespaces all-pods attach cascade command containers \
                        delete-emptydir-data disable-eviction dry-run follow force force-conflicts ignore-daemonsets \
                        ignore-not-found list no-headers now overwrite prefix previous prune quiet record recursive \
                        rm save-config server-side show-kind show-labels show-managed-fields stdin timestamps tty \
                        validate wait watch client";

/// Options that take a value.
const VALUED: &str = "cluster-ip clusterrole container cpu cpu-percent current-replicas docker-email docker-password \
                      docker-server docker-username env field-manager field-selector for from from-literal \
                      grace-period image keys label-columns labels limits max max-unavailable memory min min-available \
                      name namespace output overrides patch pod-running-timeout pod-selector port protocol raw \
                      replicas request-timeout requests resource resource-name restart revision role rule schedule \
                      selector serviceaccount since skip-wait-for-delete-timeout sort-by subresource tail target-port \
                      timeout to-revision type types verb";

/// Options whose value is a file or a directory.
const FILES: &str = "cert filename from-env-file from-file key patch-file";

/// Options that choose a cluster or a user.
const CONNECTION: &str = "as as-group as-uid certificate-authority client-certificate client-key cluster context \
    insecure-skip-tls-verify kubeconfig password server tls-server-name token user username";

/// A command that is allowed in a contract.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Command {
    /// Everything after `kubectl`.
    pub arguments: Vec<String>,
    /// The subcommand and the other arguments that are not options, up to `--`.
    operands: Vec<String>,
    /// The options, each as its long name and its value.
    options: Vec<(String, String)>,
}

impl Command {
    /// Parses a command as it would be typed in a shell, with quotes and line continuations.
    ///
    /// # Errors
    /// The reason why the command is not allowed.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let words =
            shlex::split(&text.replace("\\\n", " ")).ok_or_else(|| Error::input("it has an unterminated quote"))?;
        let Some((_, arguments)) = words.split_first().filter(|(program, _)| *program == "kubectl") else {
            return Err(Error::input("it does not begin with `kubectl`, which is the only program that is run"));
        };
        if arguments.iter().any(|word| word.contains(['|', '<', '>', ';', '&', '`', '$'])) {
            return Err(Error::input("it needs a shell, and commands are run without one"));
        }
        let mut command = Self { arguments: arguments.to_vec(), operands: vec![], options: vec![] };
        let mut words = arguments.iter().map(String::as_str).take_while(|word| *word != "--");
        while let Some(word) = words.next() {
            match word.strip_prefix('-').filter(|rest| !rest.is_empty()) {
                Some(option) => command.read_options(option, &mut words)?,
                None => command.operands.push(word.to_owned()),
            }
        }
        command.check_verb()?;
        command.check_files()?;
        Ok(command)
    }

    /// Parses one argument, without its first `-`, as a long option or as any number of short options.
    fn read_options<'a>(&mut self, word: &str, following: &mut impl Iterator<Item = &'a str>) -> Result<(), Error> {
        if let Some(long) = word.strip_prefix('-') {
            let (name, value) = long.split_once('=').map_or((long, None), |(name, value)| (name, Some(value)));
            return self.add_option(name, value, following);
        }
        for (at, letter) in word.char_indices() {
            let name = long_name(letter, self.verb())
                .ok_or_else(|| Error::input(format!("the option `-{letter}` is not allowed")))?;
            let rest = &word[at + letter.len_utf8()..];
            if !has(SWITCHES, name) || rest.starts_with('=') {
                let value = (!rest.is_empty()).then(|| rest.strip_prefix('=').unwrap_or(rest));
                return self.add_option(name, value, following);
            }
            self.add_option(name, None, following)?;
        }
        Ok(())
    }

    fn add_option<'a>(
        &mut self,
        name: &str,
        value: Option<&str>,
        following: &mut impl Iterator<Item = &'a str>,
    ) -> Result<(), Error> {
        // `--containers` takes a value in `kubectl set`, but is a switch in `kubectl top`.
        let is_switch = has(SWITCHES, name) && !(name == "containers" && self.verb() == "set");
        let value = match value {
            _ if has(CONNECTION, name) => {
                return Err(Error::input(format!(
                    "`--{name}` chooses a cluster or a user, and commands get those of the run"
                )));
            }
            _ if ![SWITCHES, VALUED, FILES].iter().any(|list| has(list, name)) => {
                return Err(Error::input(format!("the option `--{name}` is not allowed")));
            }
            Some(value) => value,
            None if is_switch => "true",
            // A value must not look like an option. Otherwise, in `--name --context=other`, a subcommand for which
            // `--name` takes no value would obey the forbidden `--context`.
            None => following
                .next()
                .filter(|value| !value.starts_with('-') || value.parse::<i64>().is_ok())
                .ok_or_else(|| Error::input(format!("`--{name}` has no value")))?,
        };
        self.options.push((name.to_owned(), value.to_owned()));
        Ok(())
    }

    fn check_verb(&self) -> Result<(), Error> {
        let is_allowed = match (self.verb(), self.operands.get(1).map(String::as_str)) {
            ("apply", Some("edit-last-applied")) | ("create", Some("token")) => false,
            ("create", kind) => kind.is_none_or(|kind| has(CREATED, kind)),
            ("auth", question) => question == Some("can-i"),
            ("cluster-info", more) => more.is_none(),
            (verb, _) => has(VERBS, verb),
        };
        let subcommand = self.operands.iter().take(2).cloned().collect::<Vec<_>>().join(" ");
        let why = "only subcommands that do nothing but send requests to the run's cluster are";
        is_allowed.then_some(()).ok_or_else(|| Error::input(format!("`kubectl {subcommand}` is not allowed: {why}")))
    }

    fn check_files(&self) -> Result<(), Error> {
        let reads_file = |format: &&str| format.split('=').next().is_some_and(|name| name.ends_with("file"));
        if let Some(format) = self.values("output").find(reads_file) {
            return Err(Error::input(format!("the output format `{format}` reads a file")));
        }
        let is_in_contract_directory = |file: &&str| {
            let mut parts = Path::new(file).components();
            !file.contains([':', '"']) && parts.all(|part| matches!(part, Component::Normal(_) | Component::CurDir))
        };
        let outside = self.files().find(|file| !is_in_contract_directory(file));
        outside.map_or(Ok(()), |file| {
            Err(Error::input(format!("`{file}` is not in or below the directory of the contract")))
        })
    }

    fn verb(&self) -> &str {
        self.operands.first().map_or("", String::as_str)
    }

    fn values<'a>(&'a self, option: &'a str) -> impl Iterator<Item = &'a str> {
        self.options.iter().filter(move |(name, _)| name == option).map(|(_, value)| value.as_str())
    }

    /// The files and directories that the command reads, relative to its working directory.
    fn files(&self) -> impl Iterator<Item = &str> {
        let values = self.options.iter().filter(|(name, _)| has(FILES, name));
        // A value may be a list, and a file for a ConfigMap may be written as `key=file`.
        values.flat_map(|(_, value)| value.split([',', '=']))
    }
}

fn has(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|listed| listed == word)
}

fn long_name(letter: char, verb: &str) -> Option<&'static str> {
    Some(match (letter, verb) {
        ('f', "logs") => "follow",
        ('p', "logs") => "previous",
        ('A', _) => "all-namespaces",
        ('L', _) => "label-columns",
        ('R', _) => "recursive",
        ('c', _) => "container",
        ('e', _) => "env",
        ('f', _) => "filename",
        ('i', _) => "stdin",
        ('l', _) => "selector",
        ('n', _) => "namespace",
        ('o', _) => "output",
        ('p', _) => "patch",
        ('q', _) => "quiet",
        ('s', _) => "server",
        ('t', _) => "tty",
        ('w', _) => "watch",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_of_runbooks_are_allowed() {
        for text in [
            "kubectl -n shop rollout restart deployment/web",
            "kubectl exec -itn shop db-0 -c redis -- redis-cli --user admin -s /socket PING",
            "kubectl logs -f -p web-0 --tail -1",
            "kubectl patch deploy web --type=merge -p '{\"spec\": {\"paused\": true}}'",
            "kubectl create job once --from=cronjob/backup",
            "kubectl create configmap web --from-file=app.ini=settings/app.ini --dry-run=client -oyaml",
            "kubectl set resources deploy/web --containers web --limits=cpu=1,memory=1Gi",
            "kubectl apply -f deploy/a.yaml,./deploy/b.yaml",
        ] {
            assert_eq!(Command::parse(text).err(), None, "{text}");
        }
    }

    #[test]
    fn a_command_cannot_choose_a_cluster_start_a_program_or_leave_its_directory() {
        for (text, why) in [
            ("kubectl --context production delete configmap cache", "`--context` chooses a cluster"),
            ("kubectl get pods --kubeconfig=other", "`--kubeconfig` chooses"),
            ("kubectl get pods -Ashttps://other", "`--server` chooses"),
            ("kubectl get pods --as=admin", "`--as` chooses"),
            ("kubectl get pods --client_key k", "`--client_key` is not allowed"),
            ("kubectl get pods --name --context=other", "`--name` has no value"),
            ("kubectl get pods -n -- --context=other", "`--namespace` has no value"),
            ("kubectl get pods --cache-dir /home", "`--cache-dir` is not allowed"),
            ("kubectl config use-context production", "`kubectl config use-context` is not allowed"),
            ("kubectl -n get plugin", "`kubectl plugin` is not allowed"),
            ("kubectl create plugin", "is not allowed"),
            ("kubectl apply edit-last-applied deploy/web", "is not allowed"),
            ("kubectl diff -f web.yaml", "is not allowed"),
            ("kubectl cp web:/a b", "is not allowed"),
            ("kubectl cluster-info dump", "is not allowed"),
            ("kubectl", "is not allowed"),
            ("kubectl apply -f /etc/passwd", "not in or below"),
            ("kubectl apply -f=a.yaml,../b.yaml", "not in or below"),
            ("kubectl apply -fhttps://example.com/a.yaml", "not in or below"),
            ("kubectl create configmap a --from-file key=/etc/shadow", "not in or below"),
            ("kubectl get pods -o go-template-file=/etc/shadow", "reads a file"),
            ("kubectl get secret a -o yaml | kubectl apply -f -", "needs a shell"),
            ("kubectl exec web -- psql $DATABASE_URL", "needs a shell"),
            ("kubectl apply -k deploy", "`-k` is not allowed"),
            ("kubectl get 'pods", "unterminated quote"),
            ("rm -r /", "does not begin with `kubectl`"),
        ] {
            let found = Command::parse(text).unwrap_err();
            assert!(found.message.contains(why), "{text}: {found}");
        }
    }
}
