//! Defines the syntax and the help of the prompt's operator commands, which control the cluster. The key-value store
//! defines its own commands.

use seaworthy_core::kv::{SYNOPSES, Synopsis};
use seaworthy_core::types::NodeId;
use seaworthy_history::formats::parse_duration;
use std::path::PathBuf;
use std::time::Duration;

/// A command that controls the cluster instead of reading or writing data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum OperatorCommand {
    Help(Option<String>),
    Status,
    Add(NodeId),
    Remove(NodeId),
    Promote(NodeId),
    Transfer(NodeId),
    Snapshot(NodeId),
    Save(PathBuf),
    Fault(Fault),
    Exit,
}

/// A fault, or its repair. Only clusters that run in this process support it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    Crash(Target),
    Restart(NodeId),
    Partition(Vec<Vec<NodeId>>),
    Isolate(Target),
    Heal,
    /// A delay for every message. Zero ends it.
    Delay(Duration),
    /// The share of messages that is lost, in percent.
    Loss(u32),
}

/// The server that a command is about, by its id or its role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Target {
    Node(NodeId),
    Leader,
}

const fn synopsis(name: &'static str, arguments: &'static str, summary: &'static str) -> Synopsis {
    Synopsis { name, arguments, summary }
}

/// All operator commands, in the order in which help lists them.
pub(super) const OPERATOR_COMMANDS: [Synopsis; 16] = [
    synopsis("STATUS", "", "shows all servers of the cluster"),
    synopsis("ADD", "node", "adds a server as a voter; starts it first if the cluster runs here"),
    synopsis("REMOVE", "node", "removes a server from the cluster"),
    synopsis("PROMOTE", "node", "makes a learner a voter"),
    synopsis("TRANSFER", "node", "transfers the leadership to a server"),
    synopsis("SNAPSHOT", "node", "makes a server take a snapshot"),
    synopsis("CRASH", "node|leader", "stops a server abruptly; its disk stays"),
    synopsis("RESTART", "node", "starts a server from its disk; crashes it first if it runs"),
    synopsis("PARTITION", "node … | node … [| …]", "splits the network; unnamed servers form a group, too"),
    synopsis("ISOLATE", "node|leader", "disconnects a server from all others"),
    synopsis("HEAL", "", "ends PARTITION, ISOLATE, DELAY and LOSS"),
    synopsis("DELAY", "time", "delays every message between servers, e.g. by 50ms"),
    synopsis("LOSS", "percent", "drops a share of the messages between servers, e.g. 10%"),
    synopsis("SAVE", "file", "saves this session as a scenario (simulated cluster only)"),
    synopsis("HELP", "[command]", "explains one command, or lists all"),
    synopsis("EXIT", "", "exits"),
];

impl OperatorCommand {
    /// Parses a line; `None` if its first word is not an operator command.
    ///
    /// # Errors
    /// The usage of the command, if its arguments are wrong.
    pub(super) fn parse(line: &str) -> Option<Result<Self, String>> {
        let mut words = line.split_ascii_whitespace();
        let first = words.next()?;
        let synopsis = OPERATOR_COMMANDS.iter().find(|synopsis| first.eq_ignore_ascii_case(synopsis.name))?;
        let words: Vec<&str> = words.collect();
        let command = Self::build(synopsis.name, &words);
        Some(command.ok_or_else(|| format!("usage: {}", usage(synopsis))))
    }

    fn build(name: &str, words: &[&str]) -> Option<Self> {
        let fault = |fault| Some(Self::Fault(fault));
        let no_more = |command| words.is_empty().then_some(command);
        let one = || match words {
            [word] => node(word).ok(),
            _ => None,
        };
        match name {
            "STATUS" => no_more(Self::Status),
            "ADD" => one().map(Self::Add),
            "REMOVE" => one().map(Self::Remove),
            "PROMOTE" => one().map(Self::Promote),
            "TRANSFER" => one().map(Self::Transfer),
            "SNAPSHOT" => one().map(Self::Snapshot),
            "CRASH" => fault(Fault::Crash(target(words)?)),
            "RESTART" => fault(Fault::Restart(one()?)),
            "PARTITION" => fault(Fault::Partition(groups(words)?)),
            "ISOLATE" => fault(Fault::Isolate(target(words)?)),
            "HEAL" => no_more(Self::Fault(Fault::Heal)),
            "DELAY" => fault(Fault::Delay(delay(words)?)),
            "LOSS" => fault(Fault::Loss(percent(words)?)),
            "SAVE" => match words {
                [path] => Some(Self::Save(path.into())),
                _ => None,
            },
            "HELP" => match words {
                [] => Some(Self::Help(None)),
                [word] => Some(Self::Help(Some(word.to_ascii_uppercase()))),
                _ => None,
            },
            "EXIT" => no_more(Self::Exit),
            _ => unreachable!("`OPERATOR_COMMANDS` has no other names"),
        }
    }
}

/// The command with its arguments, as in `ADD node`.
fn usage(synopsis: &Synopsis) -> String {
    synopsis.to_string().trim_end().to_owned()
}

/// All commands of the prompt, one per line.
pub(super) fn help() -> String {
    let all = SYNOPSES.iter().chain(&OPERATOR_COMMANDS);
    let width = all.clone().map(|synopsis| usage(synopsis).chars().count()).max().unwrap_or(0);
    let lines = all.map(|synopsis| format!("{:width$}  {}", usage(synopsis), synopsis.summary));
    lines.collect::<Vec<_>>().join("\n")
}

/// The usage and summary of one command, whose name is in capitals.
///
/// # Errors
/// There is no such command.
pub(super) fn command_help(name: &str) -> Result<String, String> {
    let found = SYNOPSES.iter().chain(&OPERATOR_COMMANDS).find(|synopsis| synopsis.name == name);
    let help = found.map(|synopsis| format!("{}  {}", usage(synopsis), synopsis.summary));
    help.ok_or_else(|| format!("there is no command {name}: HELP lists all commands"))
}

/// Parses the id of a server: `3` or `n3`.
pub(super) fn node(text: &str) -> Result<NodeId, String> {
    let number = text.strip_prefix('n').unwrap_or(text).parse().ok().filter(|number| *number < 1 << 63);
    number.and_then(NodeId::try_new).ok_or_else(|| "a server id is a number from 1, such as 3".to_owned())
}

fn target(words: &[&str]) -> Option<Target> {
    match words {
        [word] if word.eq_ignore_ascii_case("leader") => Some(Target::Leader),
        [word] => node(word).ok().map(Target::Node),
        _ => None,
    }
}

/// Parses groups of servers, separated by `|`. No server may be in two groups, and no group may be empty.
fn groups(words: &[&str]) -> Option<Vec<Vec<NodeId>>> {
    let mut groups = vec![Vec::new()];
    let mut seen = Vec::new();
    for word in words.join(" ").replace('|', " | ").split_ascii_whitespace() {
        if word == "|" {
            groups.push(Vec::new());
            continue;
        }
        let node = node(word).ok().filter(|node| !seen.contains(node))?;
        seen.push(node);
        groups.last_mut().expect("there is at least one group").push(node);
    }
    groups.iter().all(|group| !group.is_empty()).then_some(groups)
}

/// Parses a delay of up to a minute, such as `50ms` or `2s`.
fn delay(words: &[&str]) -> Option<Duration> {
    parse_duration(&words.join(" ")).filter(|delay| *delay <= Duration::from_secs(60))
}

fn percent(words: &[&str]) -> Option<u32> {
    let [word] = words else { return None };
    word.strip_suffix('%')?.parse().ok().filter(|percent| *percent <= 100)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(line: &str) -> Result<OperatorCommand, String> {
        OperatorCommand::parse(line).expect("the line begins with an operator command")
    }

    #[test]
    fn operator_commands_are_case_insensitive() {
        let [one, two, three] = [1, 2, 3].map(NodeId::new);
        let cases = [
            ("status", OperatorCommand::Status),
            ("Add n3", OperatorCommand::Add(three)),
            ("CRASH Leader", OperatorCommand::Fault(Fault::Crash(Target::Leader))),
            ("partition 1 2|3", OperatorCommand::Fault(Fault::Partition(vec![vec![one, two], vec![three]]))),
            ("DELAY 50ms", OperatorCommand::Fault(Fault::Delay(Duration::from_millis(50)))),
            ("LOSS 10%", OperatorCommand::Fault(Fault::Loss(10))),
            ("help crash", OperatorCommand::Help(Some("CRASH".to_owned()))),
        ];
        for (line, command) in cases {
            assert_eq!(parsed(line), Ok(command), "{line}");
        }
        assert_eq!(OperatorCommand::parse("GET status"), None);
        assert_eq!(OperatorCommand::parse("  "), None);
    }

    #[test]
    fn wrong_arguments_are_answered_with_the_usage() {
        let cases = [
            ("ADD", "usage: ADD node"),
            ("ADD 0", "usage: ADD node"),
            ("CRASH 1 2", "usage: CRASH node|leader"),
            ("PARTITION 1 | 1", "usage: PARTITION node … | node … [| …]"),
            ("PARTITION 1 |", "usage: PARTITION node … | node … [| …]"),
            ("DELAY 50", "usage: DELAY time"),
            ("DELAY 61s", "usage: DELAY time"),
            ("LOSS 101%", "usage: LOSS percent"),
            ("HEAL all", "usage: HEAL"),
        ];
        for (line, usage) in cases {
            assert_eq!(parsed(line), Err(usage.to_owned()), "{line}");
        }
    }
}
