//! The server around the store, its clients and its operator. Node 1 syncs each request to a journal before it answers.

use super::diary;
use super::puppet::{Puppet, SCRIPT};
use super::store::{Asked, Reply, Store};
use seaworthy_sim::host::{
    Call, FileKind, HostCalls, HostEvent, HostId, HostStart, MemberStep, ROOT, StreamError, host_of,
};
use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::Runtime;
use seaworthy_sim::workloads::{Answer, Command, Start, Workloads};
use seaworthy_sim::{ServerDesign, host};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

const PORT: u16 = 7_000;
const PRIMARY: NodeId = NodeId::new(1);

thread_local! {
    /// What the server of this test declares. A type for each declaration would compile the simulator again and again.
    pub(super) static DESIGN: RefCell<ServerDesign> = RefCell::default();
    /// Whether scenarios may have faults of disks, which only the nodes without a journal survive.
    pub(super) static HAS_DISK_FAULTS: Cell<bool> = const { Cell::new(false) };
}

#[derive(Default)]
pub(super) struct Server {
    behaviour: &'static str,
    /// If set, the puppet replaces all the server's other behaviour.
    puppet: Option<Puppet>,
    store: Store,
    /// Whether the server forwards each request to node 2, and stores nothing.
    is_proxy: bool,
    /// What leaves the journal after its sync.
    checkpoint: Option<Vec<u8>>,
    next_file: u64,
    /// The number and the size of the journal.
    journal: (u64, u64),
    /// The beginning of a line, or a reply that waits for its sync, by stream.
    lines: BTreeMap<u64, Vec<u8>>,
    /// At a client: the request of each stream.
    requests: BTreeMap<u64, (Option<Token>, Asked)>,
    streams: u64,
    /// At a client: the next position of its subscription, and the number of its answers.
    subscription: (u64, u32),
    /// At the operator: the nodes that it has removed.
    removed: Vec<HostId>,
}

impl Replica for Server {
    const SYSTEM: &'static str = "workloads";
    const RUNTIME: Runtime = host::runtime::<Self>();
    #[rustfmt::skip]
    const BUGS: &'static [&'static str] = &[
        "no sync", "forgets deletes", "lagging replica", "invents", "applies twice", "half applies", "never compares", "delivers again",
        "snapshots", "snapshots without conflicts", "snapshot per list", "forks", "keeps aborted", "shows halves", "reorders",
        "misses own appends", "writes overtake", "readers overtake",
        "positions descend", "starts late", "starts early", "skips", "stalls", "never redelivers", "takes remove",
        "false at a node", "false at a client", "never promotes", "exits until promoted", "never reads", "swallows",
        "unsynced checkpoint", "scrambles", "proxy forgets", "blank replica",
        "keeps two values", "reconciles late", "standby", "read-only replica", "stays away", "stays read-only", "returns late",
        "returns late and blank", "locks stay", "locks expire", "swallows and forgets", "hides errors", "deletes stop", "repeats its head",
        "swallows every ninth", "swallows at first", "swallows beside a standby", "spoils first joins",
    ];

    type Application = Workloads;
    type Message = ();
    type Write = ();
    type DurableState = ();

    fn design() -> Design {
        let faults = ["fail_sync", "fill_disk", "corrupt_disk"]
            .into_iter()
            .filter(|_| SCRIPT.get().is_empty() && !HAS_DISK_FAULTS.get());
        let server = DESIGN.with_borrow(Clone::clone).revision(3).max_value_size(2_000);
        Design::new().cluster_sizes([2, 3]).server(faults.fold(server, ServerDesign::without_fault))
    }

    fn boot(boot: &Boot<'_>, _: Instant, (): &(), effects: &mut Effects<Self>) -> Self {
        let host = host_of(boot).expect("it is a server");
        diary::note_start(host, effects);
        if let puppet @ Some(_) = Puppet::boot(host, effects) {
            return Self { puppet, ..Self::default() };
        }
        let behaviour = Self::BUGS.iter().copied().find(|name| boot.has_bug(name)).unwrap_or_default();
        let mut server = Self { behaviour, store: Store::new(behaviour), ..Self::default() };
        server.is_proxy = behaviour == "proxy forgets" && host.id == PRIMARY.into();
        if host.id == PRIMARY.into() || behaviour == "proxy forgets" && host.id == NodeId::new(2).into() {
            server.recover(host, effects);
        } else if host.joins {
            let members = Vec::from_iter(host.members.iter().map(HostId::to_string)).join(" ");
            effects.mark(format!("{} joins {members}", host.id).leak());
            if behaviour == "exits until promoted" {
                effects.call(Call::Exit { text: "no member knows me".into() });
            }
        }
        server
    }

    fn step(&mut self, _: Instant, _: InputOf<Self>, _: &mut Effects<Self>) {}

    fn deadline(&self) -> Instant {
        Instant::NEVER
    }

    fn persist((): &mut (), (): ()) {}
}

impl host::Server for Server {
    fn on_host_events(&mut self, now: Instant, events: Vec<HostEvent>, effects: &mut Effects<Self>) {
        events.iter().for_each(|event| diary::note_event(event, effects));
        if let Some(puppet) = &mut self.puppet {
            return events.into_iter().for_each(|event| puppet.handle(event, effects));
        }
        for event in events {
            match event {
                HostEvent::Terminate => effects.call(Call::Exit { text: "goodbye".into() }),
                HostEvent::Operate { .. } => {
                    self.send(None, Asked { command: None, answers: 0, node: 1, at: 0 }, effects)
                }
                HostEvent::ChangeMembers { id, step, node, .. } => {
                    self.removed.extend((step == MemberStep::Remove).then_some(node));
                    let is_spoiled = self.behaviour == "spoils first joins" && !self.removed.contains(&node);
                    let is_stuck =
                        step == MemberStep::Promote && (is_spoiled || self.behaviour == "never promotes");
                    effects.call(Call::MembersChanged { id, done: id.is_multiple_of(3) && !is_stuck });
                }
                HostEvent::Connected { stream } => {
                    effects.call(Call::Send { stream, data: line_of(&self.requests[&stream].1) });
                }
                HostEvent::Received { stream, data } => self.receive(now, stream, &data, effects),
                HostEvent::Synced { id: stream, .. } => {
                    self.answer(stream, effects);
                    if let Some(data) = self.checkpoint.take() {
                        self.copy_without_sync(data, effects);
                        self.journal.1 = 0;
                        effects.call(Call::Resize { file: self.journal.0, size: 0 });
                        effects.call(Call::Sync { file: self.journal.0, id: u64::MAX });
                    }
                }
                HostEvent::Failed { stream, error: StreamError::Refused } => {
                    self.end(stream, Reply::Refused, effects)
                }
                HostEvent::Failed { stream, .. } | HostEvent::Ended { stream } => {
                    self.end(stream, Reply::Silence, effects)
                }
                _ => {}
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
        let Operation::Command(mut command) = request.operation else {
            unreachable!("a server has no sessions")
        };
        if let Some(puppet) = &mut self.puppet {
            return puppet.ask(node, token, command, effects);
        }
        let holds = self.behaviour != "false at a client" || request.sequence < 20;
        effects.call(Call::Assert {
            name: "a client is young".into(),
            holds,
            text: format!("it asks {node}"),
        });
        match command {
            Command::Subscribe { from: Start::Position(from), .. } => self.subscription = (from, 0),
            Command::Receive { wait_ms } => {
                command = Command::Subscribe { from: Start::Position(self.subscription.0), wait_ms }
            }
            _ => {}
        }
        self.send(
            Some(token),
            Asked { command: Some(command), answers: self.subscription.1, node: node.get(), at: 0 },
            effects,
        );
    }
}

fn line_of(value: &impl serde::Serialize) -> Vec<u8> {
    (serde_json::to_string(value).unwrap() + "\n").into()
}

impl Server {
    fn recover(&mut self, host: &HostStart, effects: &mut Effects<Self>) {
        effects.call(Call::Listen { port: PORT });
        self.next_file = host.next_file;
        let Some(journal) = host.files.iter().find(|stored| stored.kind == FileKind::File) else {
            let name = "journal".into();
            let file = host.next_file;
            self.journal = (file, 0);
            return effects.call(Call::Create {
                directory: ROOT,
                name,
                file,
                kind: FileKind::File,
                mode: 0o600,
            });
        };
        self.journal = (journal.file, 0);
        let mut bytes = vec![0; journal.size as usize];
        for extent in &journal.extents {
            bytes[extent.offset as usize..][..extent.data.len()].copy_from_slice(&extent.data);
        }
        for line in bytes.split_inclusive(|byte| *byte == b'\n').take_while(|line| line.ends_with(b"\n")) {
            let Ok(asked) = serde_json::from_slice::<Asked>(line) else { break };
            if self.behaviour != "forgets deletes" || !matches!(asked.command, Some(Command::Delete { .. })) {
                self.store.apply(&asked);
            }
            self.journal.1 += line.len() as u64;
        }
        self.store.note_restart();
        // What follows a torn line must not come back behind later ones.
        effects.call(Call::Resize { file: journal.file, size: self.journal.1 });
        effects.call(Call::Install);
    }

    fn send(&mut self, token: Option<Token>, asked: Asked, effects: &mut Effects<Self>) {
        self.streams += 2;
        let stream = self.streams + 1;
        self.requests.insert(stream, (token, asked));
        let to = if self.is_proxy { NodeId::new(2).into() } else { PRIMARY.into() };
        effects.call(Call::Connect { stream, to, port: PORT, from_port: stream as u16 });
    }

    fn receive(&mut self, now: Instant, stream: u64, data: &[u8], effects: &mut Effects<Self>) {
        let line = self.lines.entry(stream).or_default();
        line.extend(data);
        if !line.ends_with(b"\n") {
            return;
        }
        if self.requests.contains_key(&stream) {
            let reply = serde_json::from_slice(line).unwrap();
            return self.end(stream, reply, effects);
        }
        let asked = Asked { at: now.0 / 1_000_000, ..serde_json::from_slice(line).unwrap() };
        *line = line_of(&self.store.apply(&asked));
        if self.is_proxy {
            self.store = Store::new(self.behaviour);
            self.send(None, asked, effects);
            return self.answer(stream, effects);
        }
        let (file, offset) = self.journal;
        let mut data = line_of(&asked);
        self.journal.1 += data.len() as u64;
        if self.behaviour == "scrambles" {
            self.copy_without_sync(data.clone(), effects);
            data.reverse();
        } else if self.behaviour == "unsynced checkpoint" {
            self.checkpoint = Some(data.clone());
        }
        diary::write(file, offset, data, effects);
        let holds = self.behaviour != "false at a node" || offset < 2_000;
        effects.call(Call::Assert { name: "the journal is short".into(), holds, text: String::new() });
        match self.behaviour {
            "no sync" => self.answer(stream, effects),
            _ => effects.call(Call::Sync { file, id: stream }),
        }
    }

    fn copy_without_sync(&mut self, data: Vec<u8>, effects: &mut Effects<Self>) {
        self.next_file += 1;
        let file = self.next_file;
        let name = format!("copy{}", self.next_file);
        effects.call(Call::Create { directory: ROOT, name, file, kind: FileKind::File, mode: 0o600 });
        diary::write(file, 0, data, effects);
    }

    fn answer(&mut self, stream: u64, effects: &mut Effects<Self>) {
        if let Some(data) = self.lines.remove(&stream) {
            effects.call(Call::Send { stream, data });
            effects.call(Call::Close { stream });
        }
    }

    /// Closes a stream. If it is that of a request, this is the reply.
    fn end(&mut self, stream: u64, reply: Reply, effects: &mut Effects<Self>) {
        self.lines.remove(&stream);
        effects.call(Call::Close { stream });
        let Some((Some(token), asked)) = self.requests.remove(&stream) else { return };
        // A late answer belongs to an earlier subscription.
        let is_current = matches!(asked.command, Some(Command::Subscribe { from: Start::Position(from), .. }) if from == self.subscription.0);
        if let (Reply::Answer(Answer::Entries(part)), true) =
            (&reply, is_current && stream == self.streams + 1)
        {
            self.subscription = (
                part.entries.last().map_or(self.subscription.0, |last| last.position + 1),
                asked.answers + u32::from(!part.entries.is_empty()),
            );
        }
        if matches!(reply, Reply::Refused) && self.behaviour == "hides errors" {
            effects.call(Call::Print { line: "connection refused".into() });
        }
        effects.reply(
            token,
            match reply {
                Reply::Answer(answer) => Ok(Outcome::Answer(answer)),
                Reply::Refused if self.behaviour == "hides errors" => {
                    let is_read = matches!(asked.command, Some(Command::Read { .. }));
                    Ok(Outcome::Answer(if is_read { Answer::Value(None) } else { Answer::Done }))
                }
                Reply::Refused => Err(Refusal::Busy),
                Reply::Silence => Err(Refusal::Unknown { leader: None }),
            },
        );
    }
}
