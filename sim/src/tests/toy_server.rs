//! A store on sockets and files, for tests. Node 1 logs each command before it answers. The other nodes pass connections on to it.

use crate::host::{Call, FileKind, HostCalls, HostEvent, HostId, ROOT, host_of};
use crate::prelude::*;
use crate::replica::Runtime;
use crate::{Design, ServerDesign, host};
use seaworthy_core::encoding::Encoding;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::raft::Refusal;
use seaworthy_core::state_machine::{Operation, Outcome, Request};
use seaworthy_core::types::Token;
use std::collections::BTreeMap;

const PORT: u16 = 7_000;
const TICK: std::time::Duration = std::time::Duration::from_millis(100);
const PRIMARY: NodeId = NodeId::new(1);

/// The ids of the syncs that answer no request.
const REWRITE: u64 = u64::MAX;
const MIGRATION: u64 = u64::MAX - 1;

#[derive(Default)]
pub(super) struct ToyServer {
    is_primary: bool,
    skips_sync: bool,
    store: Store,
    /// The number and the size of the log.
    log: (u64, u64),
    records: Vec<u8>,
    next_file: u64,
    /// The number and the size of the copy that the command `rewrite` is syncing.
    copy: Option<(u64, u64)>,
    ignores_failed_rewrite: bool,
    /// Until then, a command makes it panic.
    unready_until: Option<Instant>,
    /// With the bug `short-backlog`: the size of the log when each node was heard last.
    heard: Option<BTreeMap<HostId, u64>>,
    /// The answers that wait for a sync, by their streams.
    unsynced: BTreeMap<u64, Answer>,
    /// At a node that passes connections on: the other stream of each, and what waits until that is open.
    twins: BTreeMap<u64, (u64, Vec<u8>)>,
    /// At a client: the request of each stream.
    requests: BTreeMap<u64, (Token, Vec<u8>)>,
    streams: u64,
    /// The server's next timeout, if it has one.
    tick: Option<Instant>,
}

impl Replica for ToyServer {
    const SYSTEM: &'static str = "toy server";
    const RUNTIME: Runtime = host::runtime::<Self>();
    const BUGS: &'static [&'static str] = &[
        "no-sync",
        "no-reuse",
        "never-joins",
        "never-restarts",
        "ticks",
        "ignores-failed-rewrite",
        "unsynced-migration",
        "early-command",
        "short-backlog",
    ];

    type Application = Store;
    type Message = ();
    type Write = ();
    type DurableState = ();

    fn design() -> Design {
        let commands = ["greet", "fork", "quit", "stumble", "panic", "upload"];
        Design::new().server(
            commands.into_iter().fold(ServerDesign::new().revision(2), ServerDesign::operator_command),
        )
    }

    fn boot(boot: &Boot<'_>, now: Instant, (): &(), effects: &mut Effects<Self>) -> Self {
        let host = host_of(boot).expect("it is a server");
        let mut server = Self {
            is_primary: host.id == PRIMARY.into(),
            skips_sync: boot.has_bug("no-sync"),
            ..Self::default()
        };
        server.next_file = host.next_file;
        server.ignores_failed_rewrite = boot.has_bug("ignores-failed-rewrite");
        server.unready_until = boot.has_bug("early-command").then_some(now + TICK / 20);
        server.heard = boot.has_bug("short-backlog").then(BTreeMap::new);
        if let Some(log) = host.files.iter().find(|stored| stored.kind == FileKind::File) {
            let bytes =
                log.extents.first().filter(|first| first.offset == 0).map_or(&[][..], |first| &first.data);
            let mut rest = bytes;
            // A record is the command between two marks, so that a torn one ends the log.
            while let Some((command, [1, later @ ..])) =
                rest.strip_prefix(&[1]).and_then(|it| Command::decode(it).ok())
            {
                server.store.apply(&command);
                rest = later;
            }
            server.log = (log.file, (bytes.len() - rest.len()) as u64);
            effects.call(Call::Resize { file: log.file, size: server.log.1 });
            server.records = bytes[..server.log.1 as usize].to_vec();
            let is_old = host.files.iter().any(|directory| directory.entries.contains_key("log"));
            if is_old && !boot.is_old_version() && boot.has_bug("unsynced-migration") {
                server.log.0 = server.copy_log("moved", effects);
                effects.call(Call::Remove { directory: ROOT, name: "log".into() });
                effects.call(Call::Sync { file: server.log.0, id: MIGRATION });
            }
        } else if server.is_primary {
            server.log = (server.create("log", effects), 0);
        }
        server.tick = (boot.has_bug("ticks") || server.heard.is_some()).then_some(now + TICK);
        if boot.has_bug("no-reuse") && host.lingering.iter().any(|taken| taken.port == PORT) {
            effects.call(Call::Exit { text: "the address is in use".into() });
        } else if boot.has_bug("never-joins") && host.id == NodeId::new(2).into() {
            effects.call(Call::Exit { text: "cannot join".into() });
        } else if boot.has_bug("never-restarts")
            && host.files.iter().any(|stored| stored.kind == FileKind::File)
        {
            for line in ["page 45 is corrupt", "no engine", "no plugin", "no table", "no user", "aborting"] {
                effects.call(Call::Print { line: line.into() });
            }
            effects.call(Call::Exit { text: "aborting".into() });
        }
        if host.wall_offset != 0 {
            effects.log(format!("it starts with the offset {}", host.wall_offset));
        }
        effects.call(Call::Listen { port: PORT });
        effects.call(Call::Print { line: format!("the \x1b[1;32mlog\x1b[0m has {} bytes", server.log.1) });
        server
    }

    fn step(&mut self, now: Instant, _: InputOf<Self>, effects: &mut Effects<Self>) {
        self.tick = self.tick.map(|_| now + TICK);
        effects.log("it ticks");
        if self.heard.is_some() && !self.is_primary && self.requests.is_empty() {
            effects.call(Call::Datagram {
                to: PRIMARY.into(),
                port: PORT,
                from_port: 1,
                data: "alive".into(),
            });
        }
    }

    fn deadline(&self) -> Instant {
        self.tick.unwrap_or(Instant::NEVER)
    }

    fn persist((): &mut (), (): ()) {}
}

impl host::Server for ToyServer {
    fn on_host_events(&mut self, now: Instant, events: Vec<HostEvent>, effects: &mut Effects<Self>) {
        for event in events {
            match event {
                HostEvent::Terminate => effects.call(Call::Exit { text: "goodbye".into() }),
                HostEvent::Operate { command, to } => effects.call(match command.as_str() {
                    "fork" => Call::Unsupported { text: "fork at main.rs:7".into() },
                    "stumble" => Call::InternalError { text: "no such descriptor".into() },
                    "upload" => Call::Connect { stream: 1, to, port: PORT, from_port: 1 },
                    _ => Call::Datagram { to, port: PORT, from_port: 1, data: command.into() },
                }),
                HostEvent::Datagram { data, .. } if data == b"quit" => {
                    effects.call(Call::Exit { text: "bored".into() })
                }
                HostEvent::Datagram { data, .. } if data == b"panic" => {
                    effects.call(Call::Panic { text: "lost".into() })
                }
                HostEvent::Datagram { data, from, .. } if data == b"alive" => self.hear(from, effects),
                HostEvent::Datagram { data, .. } if data == b"rewrite" => self.begin_rewrite(now, effects),
                HostEvent::Datagram { .. } => effects.mark("greeted"),
                HostEvent::Connected { stream: 1 } => {
                    effects.call(Call::Send { stream: 1, data: vec![0; 3_000] })
                }
                HostEvent::Received { data, .. }
                    if data.iter().all(|byte| *byte == 0) && 100 < data.len() =>
                {
                    effects.log(format!("it reads {} bytes", data.len()));
                }
                HostEvent::WallClock { .. } | HostEvent::DatagramRefused { .. } | HostEvent::LateTimers => {
                    effects.log(format!("{event:?}"));
                }
                event if self.is_primary => self.serve(event, effects),
                event if self.requests.is_empty() => self.pass_on(event, effects),
                event => self.ask(event, effects),
            }
        }
    }

    fn perform(
        &mut self,
        _: Instant,
        node: NodeId,
        token: Token,
        request: Request<Command>,
        effects: &mut Effects<Self>,
    ) {
        let Operation::Command(command) = request.operation else { unreachable!("a server has no sessions") };
        let stream = self.connect(node.into(), effects);
        self.requests.insert(stream, (token, command.to_bytes()));
    }
}

impl ToyServer {
    fn create(&mut self, name: &str, effects: &mut Effects<Self>) -> u64 {
        let (name, file) = (name.to_owned(), self.next_file);
        self.next_file += 1;
        effects.call(Call::Create { directory: ROOT, name, file, kind: FileKind::File, mode: 0o600 });
        file
    }

    fn copy_log(&mut self, name: &str, effects: &mut Effects<Self>) -> u64 {
        let file = self.create(name, effects);
        effects.call(Call::Write { file, offset: 0, data: self.records.clone() });
        file
    }

    fn begin_rewrite(&mut self, now: Instant, effects: &mut Effects<Self>) {
        if self.unready_until.is_some_and(|until| now < until) {
            effects.call(Call::Panic { text: "it is not ready".into() });
        } else if self.is_primary && self.copy.is_none() {
            let file = self.copy_log("log.new", effects);
            self.copy = Some((file, self.log.1));
            effects.call(Call::Sync { file, id: REWRITE });
        }
    }

    /// The copy replaces the log, unless that has grown meanwhile.
    fn end_rewrite(&mut self, effects: &mut Effects<Self>) {
        if let Some(copy) = self.copy.take().filter(|(_, size)| *size == self.log.1) {
            let (name, to_name) = ("log.new".into(), "log".into());
            effects.call(Call::Rename { directory: ROOT, name, to_directory: ROOT, to_name });
            self.log = copy;
        }
    }

    fn hear(&mut self, node: HostId, effects: &mut Effects<Self>) {
        let before = self.heard.as_mut().and_then(|heard| heard.insert(node, self.log.1));
        if before.is_some_and(|before| before + 5_000 < self.log.1) {
            effects.call(Call::Panic { text: format!("{node} is too far behind") });
        }
    }

    fn connect(&mut self, to: HostId, effects: &mut Effects<Self>) -> u64 {
        self.streams += 2;
        effects.call(Call::Connect {
            stream: self.streams + 1,
            to,
            port: PORT,
            from_port: self.streams as u16,
        });
        self.streams + 1
    }

    fn serve(&mut self, event: HostEvent, effects: &mut Effects<Self>) {
        match event {
            HostEvent::Received { stream, data } => {
                let (command, _) = Command::decode(&data).expect("a request is one packet");
                let (file, offset, data) = (self.log.0, self.log.1, [&[1], &data[..], &[1]].concat());
                self.log.1 += data.len() as u64;
                self.records.extend(&data);
                effects.call(Call::Write { file, offset, data });
                self.unsynced.insert(stream, self.store.apply(&command));
                match self.skips_sync {
                    true => self.serve(HostEvent::Synced { id: stream, failed: false }, effects),
                    false => effects.call(Call::Sync { file, id: stream }),
                }
            }
            HostEvent::Synced { id: REWRITE, failed } if !failed || self.ignores_failed_rewrite => {
                self.end_rewrite(effects)
            }
            HostEvent::Synced { id: MIGRATION, failed: false } => {}
            HostEvent::Synced { failed: true, .. } => {
                effects.call(Call::Exit { text: "the sync has failed".into() })
            }
            HostEvent::Synced { id: stream, .. } => {
                let answer = self.unsynced.remove(&stream).expect("it has begun the sync");
                effects.call(Call::Send { stream, data: answer.to_bytes() });
                effects.call(Call::Close { stream });
            }
            _ => {}
        }
    }

    fn pass_on(&mut self, event: HostEvent, effects: &mut Effects<Self>) {
        match event {
            HostEvent::Received { stream, data } if stream.is_multiple_of(2) => {
                let twin = self.connect(PRIMARY.into(), effects);
                self.twins.insert(twin, (stream, data));
            }
            HostEvent::Connected { stream } => {
                effects.call(Call::Send { stream, data: self.twins[&stream].1.clone() })
            }
            HostEvent::Received { stream, data } => {
                let twin = self.twins[&stream].0;
                effects.call(Call::Send { stream: twin, data });
                [stream, twin].into_iter().for_each(|stream| effects.call(Call::Close { stream }));
            }
            _ => {}
        }
    }

    fn ask(&mut self, event: HostEvent, effects: &mut Effects<Self>) {
        let (stream, result) = match event {
            HostEvent::Connected { stream } => {
                return effects.call(Call::Send { stream, data: self.requests[&stream].1.clone() });
            }
            HostEvent::Received { stream, data } => {
                effects.log("an answer");
                (stream, Ok(Outcome::Answer(Answer::decode(&data).expect("an answer is one packet").0)))
            }
            HostEvent::Failed { stream, error: crate::host::StreamError::Refused } => {
                (stream, Err(Refusal::Busy))
            }
            HostEvent::Failed { stream, .. } | HostEvent::Ended { stream } => {
                (stream, Err(Refusal::Unknown { leader: None }))
            }
            _ => return,
        };
        effects.reply(self.requests[&stream].0, result);
        effects.call(Call::Close { stream });
    }
}
