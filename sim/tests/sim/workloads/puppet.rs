//! A server that does what a script says, so that a few lines make each way to lose an update.
//!
//! A line is a fault, such as `crash 1 2`, or an operation with the steps of the nodes: `n1 write b 7000001: append log, reply`.
//! The line `at a restart: STEPS` is for each node that starts with files.
//!
//! | step | the node |
//! |---|---|
//! | `append FILE [TEXT]` | writes the text, or else the last word of the operation |
//! | `sync FILE` | waits for the sync, and ignores its error |
//! | `cut FILE`, `remove FILE`, `rename FILE NAME` | does that |
//! | `tell NODE [TEXT]` | sends such a text, and leaves the further steps to that node |
//! | `reply [ANSWER]` | answers `nil`, a number or `unknown`, or else acknowledges |
//! | `part LENGTH` | says that its next write is a part of a longer call |
//! | `panic` | ends the run |

use super::diary;
use super::server::Server;
use seaworthy_sim::host::{Call, FileKind, HostCalls, HostEvent, HostId, HostStart, ROOT};
use seaworthy_sim::prelude::*;
use seaworthy_sim::workloads::{Answer, Command};
use serde_json::{Value, json};
use std::cell::Cell;
use std::collections::BTreeMap;

const PORT: u16 = 7_000;
const AT_RESTART: &str = "at a restart";

thread_local! {
    /// Unless it is empty, the server of this test is a puppet.
    pub(super) static SCRIPT: Cell<&'static [&'static str]> = Cell::default();
}

/// The timeline of a script. Its lines come a tenth of a second apart.
pub(super) fn timeline(script: &[&str]) -> Vec<Value> {
    let number = |word: &str| word.trim_start_matches('n').parse::<u64>().unwrap();
    let action = |line: &str| {
        let words = Vec::from_iter(line.split(':').next().unwrap().split(' '));
        let command = match words[..] {
            [fault @ ("crash" | "kill" | "restart"), ref nodes @ ..] => {
                return json!({fault: Vec::from_iter(nodes.iter().map(|node| number(node)))});
            }
            [fault, node] => return json!({fault: number(node)}),
            [_, kind, key] => json!({"type": kind, "key": key}),
            [_, kind, key, value] => json!({"type": kind, "key": key, "value": number(value)}),
            _ => panic!("{line}"),
        };
        json!({"invoke": {"client": 1, "node": number(words[0]), "stay": true, "command": command}})
    };
    let lines = script.iter().filter(|line| !line.starts_with(AT_RESTART));
    (1..).zip(lines).map(|(tenth, line)| json!({"at": format!("{tenth}00ms"), "do": action(line)})).collect()
}

/// A line of the script, and one of its steps.
type Place = (usize, usize);

#[derive(Default)]
pub(super) struct Puppet {
    /// The number and the size of each file.
    files: BTreeMap<String, (u64, u64)>,
    next_file: u64,
    /// The stream of the last request.
    stream: u64,
    /// The steps that follow the running sync.
    after_sync: Place,
    /// At the client: the number of its operations, and the open one.
    operations: usize,
    request: Option<(Token, Command)>,
}

impl Puppet {
    /// `None` without a script.
    pub(super) fn boot(host: &HostStart, effects: &mut Effects<Server>) -> Option<Self> {
        SCRIPT.get().first()?;
        let mut puppet = Self { next_file: host.next_file, ..Self::default() };
        for (name, file) in host.files.iter().flat_map(|directory| &directory.entries) {
            let stored = host.files.iter().find(|stored| stored.file == *file).unwrap();
            puppet.files.insert(name.clone(), (*file, stored.size));
        }
        if host.id.node().is_some() {
            effects.call(Call::Listen { port: PORT });
        }
        let restart = SCRIPT.get().iter().position(|line| line.starts_with(AT_RESTART));
        if let Some(line) = restart.filter(|_| !puppet.files.is_empty()) {
            puppet.go_on((line, 0), effects);
        }
        Some(puppet)
    }

    pub(super) fn ask(
        &mut self,
        node: NodeId,
        token: Token,
        command: Command,
        effects: &mut Effects<Server>,
    ) {
        self.operations += 1;
        self.request = Some((token, command));
        let stream = 2 * self.operations as u64 + 1;
        effects.call(Call::Connect { stream, to: node.into(), port: PORT, from_port: stream as u16 });
    }

    pub(super) fn handle(&mut self, event: HostEvent, effects: &mut Effects<Server>) {
        let text = |data: Vec<u8>| String::from_utf8(data).unwrap();
        let place = |text: String| {
            let mut numbers = text.split(' ').map(|word| word.parse().unwrap());
            (numbers.next().unwrap(), numbers.next().unwrap())
        };
        match event {
            HostEvent::Connected { stream } => {
                let lines = SCRIPT.get().iter().enumerate();
                let mut operations = lines.filter(|(_, line)| line.starts_with('n'));
                let (position, line) = operations.nth(self.operations - 1).unwrap();
                let data = format!("{position} 0 {}", line.split(':').next().unwrap()).into();
                effects.call(Call::Send { stream, data });
            }
            HostEvent::Received { stream, data } => match self.request.take() {
                Some((token, command)) => {
                    let answer = match (command, text(data)) {
                        (_, text) if text == "unknown" => Err(Refusal::Unknown { leader: None }),
                        (Command::Read { .. }, value) => Ok(Answer::Value((value != "nil").then_some(value))),
                        (Command::ReadCounter { .. }, sum) => Ok(Answer::Sum(sum.parse().unwrap())),
                        _ => Ok(Answer::Done),
                    };
                    effects.reply(token, answer.map(Outcome::Answer));
                    effects.call(Call::Close { stream });
                }
                None => {
                    self.stream = stream;
                    self.go_on(place(text(data)), effects);
                }
            },
            HostEvent::Datagram { data, .. } => self.go_on(place(text(data)), effects),
            HostEvent::Synced { .. } => self.go_on(self.after_sync, effects),
            _ => {}
        }
    }

    /// Takes steps until the line ends, or has to wait.
    fn go_on(&mut self, (line, first): Place, effects: &mut Effects<Server>) {
        let (operation, steps) = SCRIPT.get()[line].split_once(": ").unwrap();
        let value = operation.rsplit(' ').next().unwrap();
        for (position, step) in steps.split(", ").enumerate().skip(first) {
            let words = Vec::from_iter(step.split(' '));
            let text = words.get(2).unwrap_or(&value);
            let directory = ROOT;
            match words[..] {
                ["append", name, ..] => {
                    let (file, offset) = self.open(name, effects);
                    let data = format!("<{text}>").into_bytes();
                    self.files.insert(name.into(), (file, offset + data.len() as u64));
                    diary::write(file, offset, data, effects);
                }
                ["sync", name] => {
                    let file = if name == "/" { ROOT } else { self.files[name].0 };
                    self.after_sync = (line, position + 1);
                    return effects.call(Call::Sync { file, id: 1 });
                }
                ["cut", name] => {
                    let (file, _) = self.files[name];
                    self.files.insert(name.into(), (file, 0));
                    effects.call(Call::Resize { file, size: 0 });
                }
                ["remove", name] => {
                    self.files.remove(name);
                    effects.call(Call::Remove { directory, name: name.into() });
                }
                ["rename", name, new] => {
                    let file = self.files.remove(name).unwrap();
                    self.files.insert(new.into(), file);
                    let name = name.into();
                    let to_name = new.into();
                    effects.call(Call::Rename { directory, name, to_directory: ROOT, to_name });
                }
                ["tell", node, ..] => {
                    let to = HostId::from(NodeId::new(node.parse().unwrap()));
                    let data = format!("{line} {} {text}", position + 1).into();
                    return effects.call(Call::Datagram { to, port: PORT, from_port: 1, data });
                }
                ["reply", ref answer @ ..] => {
                    let data = answer.first().unwrap_or(&"ok").as_bytes().to_vec();
                    effects.call(Call::Send { stream: self.stream, data });
                }
                ["part", length] => effects.call(Call::PartOfWrite { length: length.parse().unwrap() }),
                ["panic"] => effects.call(Call::Panic { text: "it gives up".into() }),
                _ => panic!("{step}"),
            }
        }
    }

    /// Creates the file if it is missing.
    fn open(&mut self, name: &str, effects: &mut Effects<Server>) -> (u64, u64) {
        *self.files.entry(name.into()).or_insert_with(|| {
            let name = name.to_owned();
            let file = self.next_file;
            self.next_file += 1;
            effects.call(Call::Create { directory: ROOT, name, file, kind: FileKind::File, mode: 0o600 });
            (file, 0)
        })
    }
}
