//! Starts the commands of a system file as jobs, and builds their environment variables.

use crate::io::{self, DriverPipe, Stdio};
use crate::kernel::Kernel;
use crate::machine::OPERATOR;
use crate::machine::host_names::HostNames;
use crate::outcome::{Errno, Stop};
use crate::process::{Command, Exit, Pid};
use crate::simulator::output::Ending;
use crate::simulator::protocol::Start;
use seaworthy_shared_types::HostId;
use seaworthy_wire::commands::{CommandLine, Commands};
use seaworthy_wire::requests::as_text;
use serde_json::Value;
use std::collections::BTreeMap;

const SHELL: &str = "/bin/sh";

/// A run must not depend on the shell from which it is started, so the real `PATH` does not count.
const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// The exit codes of a shell that cannot run a command, or does not find it.
const CANNOT_RUN: u8 = 126;
const NOT_FOUND: u8 = 127;

/// The streams of a command whose output belongs to the log of its node.
pub(super) const LOGGED: [Stdio; 3] = [Stdio::Null, Stdio::Log, Stdio::Log];

pub(super) type Variables = BTreeMap<String, String>;

#[derive(Clone)]
pub(super) struct Shell {
    folder: String,
    /// The variables that Seaworthy sets for every command on this host.
    given: Variables,
    /// The system file's variables, which may refer to the given ones.
    declared: Variables,
    /// The role's variables, which may refer to all the others.
    role_variables: Variables,
    /// The names of the variables that the role removes.
    unset: Vec<String>,
    names: HostNames,
    /// Whether the host is a container without an init process.
    lacks_init: bool,
    image_sets_home: bool,
}

/// A started command, together with all its descendant processes.
pub(super) struct Job {
    /// The process id of the job's shell.
    pub(super) pid: Pid,
    exit: Option<Exit>,
}

impl Shell {
    pub(super) fn new(kernel: &Kernel, start: &Start, commands: &Commands) -> Self {
        let container = commands.container_of(&start.role);
        let folder = container
            .working_dir
            .clone()
            .unwrap_or_else(|| crate::machine::shown_folder::path_of(&commands.folder, &kernel.machine.root));
        let service = commands.role_of_host(start.node).map(|role| &role.service);
        let role_variables = service.map(|service| service.variables.clone()).unwrap_or_default();
        let unset = service.map(|service| service.unset_variables.clone()).unwrap_or_default();
        let declared = commands.variables.clone();
        let names = kernel.machine.names.clone();
        let lacks_init = container.unpacked.is_some() && container.init != Some(true);
        let mut shell = Self {
            folder,
            given: Variables::new(),
            declared,
            role_variables,
            unset,
            names,
            lacks_init,
            image_sets_home: false,
        };
        let mut given = variables([
            ("PATH", PATH.to_owned()),
            ("PWD", shell.folder.clone()),
            ("HOME", "/data".to_owned()),
            ("USER", "user".to_owned()),
            ("HOSTNAME", kernel.machine.name()),
            ("TZ", "UTC0".to_owned()),
            // AddressSanitizer looks for leaks by tracing its own process, which a host cannot do.
            ("LSAN_OPTIONS", "detect_leaks=0".to_owned()),
            ("IDS", list(&start.nodes, |id| id.to_string())),
            ("IPS", list(&start.nodes, |id| shell.address(id))),
            ("BUGS", start.bugs.join(" ")),
        ]);
        if let Some(home) = &kernel.users.home {
            given.remove("USER");
            given.insert("HOME".into(), home.clone());
        }
        if start.node < OPERATOR {
            given.extend(shell.of_node(start.node));
            let fires = Vec::from_iter(
                start.fires.iter().filter(|name| commands.fault_points.contains(name)).cloned(),
            );
            given.extend(variables([("ROLE", start.role.clone()), ("FAULT_POINTS", fires.join(" "))]));
            if commands.members.is_some() {
                given.extend(shell.member_variables(&start.host.members));
                given.insert("JOINS".into(), start.host.joins.to_string());
            }
        }
        if let Some(image) = &container.unpacked {
            given.remove("TZ");
            let pairs = image.config.env.iter().flatten().filter_map(|pair| pair.split_once('='));
            let pairs = pairs.map(|(name, value)| (name.to_owned(), value.to_owned()));
            let image_variables = Variables::from_iter(pairs.filter(|(name, _)| !shell.unset.contains(name)));
            shell.image_sets_home = image_variables.contains_key("HOME");
            given.extend(image_variables);
        }
        for (name, values) in &commands.settings {
            let value = start.host.settings.get(name).or(values.first().map(|default| &default.0));
            if let Some(value) = value {
                given.insert(name.clone(), value.clone());
            }
        }
        // These override the image's values, which would send assertions to a place where they are lost.
        given.extend(variables([
            ("ANTITHESIS_OUTPUT_DIR", crate::io::SDK_FOLDER.to_owned()),
            ("ANTITHESIS_SDK_LOCAL_OUTPUT", format!("{}/sdk.jsonl", crate::io::SDK_FOLDER)),
            ("ANTITHESIS_STOP_FAULTS", crate::io::STOP_FAULTS_PATH.to_owned()),
        ]));
        Self { given, ..shell }
    }

    /// Sets the directory that commands start in.
    pub(super) fn enter(&mut self, folder: &str) {
        folder.clone_into(&mut self.folder);
        self.given.insert("PWD".into(), folder.to_owned());
    }

    /// Gives commands another user's home directory, unless the image sets `HOME`.
    pub(super) fn replace_home(&mut self, home: String) {
        if !self.image_sets_home {
            self.given.insert("HOME".into(), home);
        }
    }

    /// Adds the system file's variables, and then applies the role's changes.
    fn with_declared(&self, mut all: Variables) -> Variables {
        all.extend(Vec::from_iter(
            self.declared.iter().map(|(name, value)| (name.clone(), expand(value, &all))),
        ));
        // In a role's variables, `$$` stands for a dollar sign.
        let expand_with_escapes =
            |value: &str| Vec::from_iter(value.split("$$").map(|part| expand(part, &all))).join("$");
        let role_variables = Vec::from_iter(
            self.role_variables.iter().map(|(name, value)| (name.clone(), expand_with_escapes(value))),
        );
        // `HOME` can't be unset, because a container runtime sets it if it is missing.
        all.retain(|name, _| name == "HOME" || !self.unset.contains(name));
        all.extend(role_variables);
        all
    }

    /// The variables that name a node.
    pub(super) fn of_node(&self, id: u64) -> Variables {
        variables([("ID", id.to_string()), ("IP", self.address(id))])
    }

    pub(super) fn member_variables(&self, members: &[HostId]) -> Variables {
        let members = &Vec::from_iter(members.iter().map(|member| member.number()));
        variables([
            ("MEMBER_IDS", list(members, |id| id.to_string())),
            ("MEMBER_IPS", list(members, |id| self.address(id))),
        ])
    }

    pub(super) fn address(&self, id: u64) -> String {
        self.names.address_of(id).to_string()
    }

    pub(super) fn run(
        &self,
        kernel: &mut Kernel,
        script: &str,
        extra_variables: Variables,
        stdio: [Stdio; 3],
    ) -> Job {
        self.run_line(kernel, &CommandLine::Script(script.to_owned()), extra_variables, stdio)
    }

    /// Starts a command with `extra_variables` added. If the program fails to start, the host ends.
    pub(super) fn run_line(
        &self,
        kernel: &mut Kernel,
        line: &CommandLine,
        extra_variables: Variables,
        stdio: [Stdio; 3],
    ) -> Job {
        let is_init = false;
        self.spawn(kernel, line, extra_variables, stdio, is_init)
    }

    /// Starts the server of a node, which may be the first process of a container.
    pub(super) fn run_server(&self, kernel: &mut Kernel, line: &CommandLine, stdio: [Stdio; 3]) -> Job {
        let is_init = self.lacks_init && line.script().is_none();
        self.spawn(kernel, line, Variables::new(), stdio, is_init)
    }

    fn spawn(
        &self,
        kernel: &mut Kernel,
        line: &CommandLine,
        extra_variables: Variables,
        stdio: [Stdio; 3],
        is_init: bool,
    ) -> Job {
        let mut all = self.given.clone();
        // Add the extra variables first so that declared ones can refer to them, and again so that they take precedence.
        all.extend(extra_variables.clone());
        let mut all = self.with_declared(all);
        all.extend(extra_variables);
        let (program, arguments) = match line {
            CommandLine::Script(script) => (SHELL, vec!["sh", "-ec", script]),
            CommandLine::Arguments(words) => {
                (words.first().map_or("", String::as_str), words.iter().map(String::as_str).collect())
            }
        };
        let mut paths = path_in(&all).split(':').map(|folder| format!("{folder}/{program}"));
        let found = if program.contains('/') {
            None
        } else {
            paths.find(|path| io::is_program(kernel, path.as_bytes()))
        };
        let command = Command {
            path: found.as_deref().unwrap_or(program).into(),
            arguments: arguments.into_iter().map(Vec::from).collect(),
            environment: all.iter().map(|(name, value)| format!("{name}={value}").into_bytes()).collect(),
            directory: self.folder.clone().into_bytes(),
            stdio,
            is_init,
        };
        match kernel.spawn(command) {
            Ok(pid) => Job { pid, exit: None },
            Err(stop) => {
                let text = |cause: &str| format!("{program} does not start in {}: {cause}", self.folder);
                kernel.output.end(match stop {
                    Stop::Error(Errno::NOENT) if line.script().is_some() => Ending::Unsupported(text(
                        "it is missing, or that directory is. Without a shell, write the command as a list",
                    )),
                    Stop::Error(Errno::NOENT) => Ending::Error(text(&format!(
                        "it is missing, or its interpreter or that directory is (PATH is {})",
                        path_in(&all)
                    ))),
                    Stop::Error(error) => Ending::Error(text(&error.to_string())),
                    Stop::Unsupported(cause) => Ending::Unsupported(text(&cause)),
                    Stop::Wait(_) => unreachable!("a start does not wait"),
                });
                Job { pid: 0, exit: Some(Exit::Code(CANNOT_RUN)) }
            }
        }
    }

    /// Resolves a path relative to the commands' working directory.
    pub(super) fn absolute(&self, path: &str) -> String {
        if path.starts_with('/') { path.to_owned() } else { format!("{}/{path}", self.folder) }
    }

    /// The value that a variable would have in a command for this node, with these fields of an operation.
    pub(super) fn variable(&self, name: &str, node: u64, fields: &BTreeMap<String, Value>) -> Option<String> {
        let mut all = self.given.clone();
        all.extend(self.of_node(node));
        let Some(declared) = self.declared.get(name) else { return all.remove(name) };
        all.extend(fields.iter().map(|(name, value)| (name.clone(), as_text(value.clone()))));
        Some(expand(declared, &all))
    }

    /// If the exit code means that a command couldn't be run, returns the shell's error message with a suggested fix.
    pub(super) fn missing_command(&self, kernel: &Kernel, exit: Exit) -> Option<String> {
        if !matches!(exit, Exit::Code(CANNOT_RUN | NOT_FOUND)) {
            return None;
        }
        let all = self.with_declared(self.given.clone());
        let path = path_in(&all);
        let printed = kernel.output.last_lines();
        let started = kernel.failures.script_with_crlf.as_deref();
        // Search two lines, because `env` adds a line of advice to its complaint.
        for cause in printed.lines().rev().take(2) {
            if let Some(script) = script_with_crlf(cause, started) {
                return Some(format!(
                    "{cause} ({script} has the line ends of Windows, CRLF; save it with LF)"
                ));
            }
        }
        let cause = printed.lines().last().unwrap_or_default();
        Some(format!("{cause} (PATH is {path}; `variables` can change it)"))
    }
}

impl Job {
    /// A job that has no processes, and never ends.
    pub(super) const IDLE: Self = Self { pid: 0, exit: None };

    /// The exit status of the job's shell, or `None` while it is running.
    pub(super) fn exit(&mut self, kernel: &mut Kernel) -> Option<Exit> {
        self.exit = self.exit.or_else(|| kernel.job_exits.remove(&self.pid));
        self.exit
    }

    pub(super) fn has_processes(&self, kernel: &Kernel) -> bool {
        kernel.has_job(self.pid)
    }

    pub(super) fn signal(&self, kernel: &mut Kernel, signal: i32) {
        kernel.signal_job(self.pid, signal);
    }
}

/// The script whose CRLF line endings explain an error from a shell or from `env`. `started` is the most recent script
/// with a carriage return in its `#!` line.
fn script_with_crlf<'a>(complaint: &str, started: Option<&'a str>) -> Option<&'a str> {
    let shows_return = ["\r", "\\r"].iter().any(|form| complaint.contains(form));
    if shows_return {
        return Some(started.unwrap_or("the script"));
    }
    started.filter(|path| path.rsplit('/').next().is_some_and(|name| complaint.contains(name)))
}

fn path_in(variables: &Variables) -> &str {
    variables.get("PATH").map_or(PATH, String::as_str)
}

fn list(nodes: &[u64], text: impl Fn(u64) -> String) -> String {
    Vec::from_iter(nodes.iter().copied().map(text)).join(" ")
}

/// Takes everything that a command has written to a pipe, without trailing line breaks.
pub(super) fn printed(kernel: &mut Kernel, pipe: &DriverPipe) -> String {
    String::from_utf8_lossy(&pipe.take(kernel)).trim_end_matches(['\r', '\n']).to_owned()
}

fn variables<const N: usize>(pairs: [(&str, String); N]) -> Variables {
    pairs.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// Replaces `$NAME` and `${NAME}` with the values of `known` variables. Any other dollar sign stays.
fn expand(text: &str, known: &Variables) -> String {
    let mut parts = text.split('$');
    let mut expanded = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let length =
            part.find(|next: char| !next.is_ascii_alphanumeric() && next != '_').unwrap_or(part.len());
        let braced = part.strip_prefix('{').and_then(|rest| rest.split_once('}'));
        let (name, rest) = braced.unwrap_or(part.split_at(length));
        match known.get(name) {
            Some(value) => expanded.extend([value.as_str(), rest]),
            None => expanded.extend(["$", part]),
        }
    }
    expanded
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_known_variables_are_expanded() {
        let known = variables([("ID", "2".into()), ("IP", "10.0.0.2".into())]);
        assert_eq!(expand("$IP:${ID}x $IPX $ ${ID $(id) $", &known), "10.0.0.2:2x $IPX $ ${ID $(id) $");
    }
}
