//! Clients that read and write all the time, and record the history of their operations.

use crate::client::{Client, ClientError, Settings};
use crate::grpc::Endpoints;
use crate::randomness;
use crate::unpoisoned_lock::lock_unpoisoned;
use seaworthy_core::kv::Command;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::Bytes;
use seaworthy_sim::internal::history::{ClientId, Completion, HistoryEvent, OperationId};
use seaworthy_sim::time::Time;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::task::JoinSet;
use tokio::time::Instant;

/// The number of keys in use at a time. It is small, so that the operations of different clients conflict.
const KEYS: u64 = 6;

/// The running clients, and the history that they record.
pub(super) struct LoadGenerator {
    recorder: Arc<Recorder>,
    endpoints: Endpoints,
    settings: Settings,
    clients: JoinSet<()>,
}

/// One client. It reads through a separate client, which stays with the same server until that one fails. A server that
/// answers reads on its own is therefore still asked after another one has become the leader.
struct Worker {
    writer: Client<Endpoints>,
    reader: Client<Endpoints>,
    reads: ReadMode,
}

/// The history so far, shared by all clients.
struct Recorder {
    begun: Instant,
    state: Mutex<RecorderState>,
    answered: AtomicU64,
    /// The number of the current set of keys. It changes regularly: each write of unknown outcome makes a key more
    /// expensive to check.
    generation: AtomicU64,
    stopped: AtomicBool,
}

#[derive(Default)]
struct RecorderState {
    history: Vec<HistoryEvent>,
    operations: u64,
    clients: u32,
    keys: BTreeSet<Bytes>,
    /// When each successful write began and ended, since the last change of keys.
    writes: Vec<(Instant, Instant)>,
}

impl LoadGenerator {
    pub(super) fn start(endpoints: Endpoints, settings: Settings, clients: u32, reads: ReadMode) -> Self {
        let recorder = Arc::new(Recorder {
            begun: Instant::now(),
            state: Mutex::default(),
            answered: AtomicU64::new(0),
            generation: AtomicU64::new(0),
            stopped: AtomicBool::new(false),
        });
        let mut tasks = JoinSet::new();
        for _ in 0..clients {
            let recorder = Arc::clone(&recorder);
            let mut worker = Worker::new(&endpoints, settings, reads);
            tasks.spawn(async move { worker.work(&recorder).await });
        }
        Self { recorder, endpoints, settings, clients: tasks }
    }

    /// Number of successful operations so far.
    pub(super) fn answered(&self) -> u64 {
        self.recorder.answered.load(Ordering::Relaxed)
    }

    /// Makes all clients use new keys from now on.
    pub(super) fn next_keys(&self) {
        self.recorder.generation.fetch_add(1, Ordering::Relaxed);
        self.recorder.state().writes.clear();
    }

    /// When the first write that began after `instant` succeeded; `None` if none has yet.
    pub(super) fn first_write_since(&self, instant: Instant) -> Option<Instant> {
        let state = self.recorder.state();
        let later = state.writes.iter().filter(|(begun, _)| instant < *begun);
        later.map(|(_, answered)| *answered).min()
    }

    /// Stops the clients, and reads every key that was ever written, so that the history shows lost writes.
    pub(super) async fn finish(mut self) -> Vec<HistoryEvent> {
        self.recorder.stopped.store(true, Ordering::Relaxed);
        while self.clients.join_next().await.is_some() {}
        let mut worker = Worker::new(&self.endpoints, self.settings, ReadMode::Leader);
        let keys = self.recorder.state().keys.clone();
        let mut id = self.recorder.next_client();
        for key in keys {
            id = worker.run_operation(&self.recorder, id, final_read(key)).await;
        }
        std::mem::take(&mut self.recorder.state().history)
    }
}

impl Recorder {
    fn state(&self) -> MutexGuard<'_, RecorderState> {
        lock_unpoisoned(&self.state)
    }

    fn now(&self) -> Time {
        Time(self.begun.elapsed().as_nanos() as u64)
    }

    fn next_client(&self) -> ClientId {
        let mut state = self.state();
        state.clients += 1;
        ClientId(state.clients)
    }
}

/// Counts the operations that succeeded, failed, and have an unknown outcome.
pub(super) fn count(history: &[HistoryEvent]) -> (u64, u64, u64) {
    let mut ok = 0;
    let mut failed = 0;
    let mut unknown = 0;
    for event in history {
        let HistoryEvent::Completed { completion, .. } = event else { continue };
        match completion {
            Completion::Ok(_) => ok += 1,
            Completion::Failed => failed += 1,
            Completion::Unknown => unknown += 1,
        }
    }
    (ok, failed, unknown)
}

impl Worker {
    fn new(endpoints: &Endpoints, settings: Settings, reads: ReadMode) -> Self {
        let client = || Client::new(endpoints.clone(), settings);
        Self { writer: client(), reader: client(), reads }
    }

    async fn work(&mut self, recorder: &Recorder) {
        let mut id = recorder.next_client();
        while !recorder.stopped.load(Ordering::Relaxed) {
            let generation = recorder.generation.load(Ordering::Relaxed);
            id = self.run_operation(recorder, id, command(generation, id)).await;
        }
    }

    /// Runs and records one operation. Returns the client id for the next one: a new id if the outcome is unknown,
    /// since a client in a history has only one operation at a time, and this one may still take effect.
    async fn run_operation(&mut self, recorder: &Recorder, id: ClientId, command: Command) -> ClientId {
        let begun = Instant::now();
        let writes = !command.is_read();
        let operation = {
            let mut state = recorder.state();
            let operation = OperationId(state.operations);
            state.operations += 1;
            state.keys.insert(command.key().clone());
            // Record every read as linearizable, whatever its mode, so that the checker finds stale reads.
            let command = command.clone();
            let mode = ReadMode::Leader;
            let at = recorder.now();
            state.history.push(HistoryEvent::Invoked { operation, client: id, command, mode, at });
            operation
        };
        let answer = if writes {
            self.writer.execute(command).await
        } else {
            self.reader.execute_with_mode(command, self.reads).await
        };
        let completion = match answer {
            Ok(answer) => Completion::Ok(answer),
            Err(ClientError::Unavailable { .. } | ClientError::Refused { .. }) => Completion::Failed,
            Err(ClientError::Unknown { .. }) => Completion::Unknown,
        };
        let lost = completion == Completion::Unknown;
        let mut state = recorder.state();
        if let Completion::Ok(_) = completion {
            recorder.answered.fetch_add(1, Ordering::Relaxed);
            if writes {
                state.writes.push((begun, Instant::now()));
            }
        }
        state.history.push(HistoryEvent::Completed { operation, client: id, completion, at: recorder.now() });
        drop(state);
        if lost { recorder.next_client() } else { id }
    }
}

/// A random command on one of the keys in use. The number in the key's name determines its type.
fn command(generation: u64, client: ClientId) -> Command {
    let number = randomness::random_below(KEYS);
    let key = Bytes::from(format!("{generation}/{number}").as_str());
    let element = Bytes::from(format!("m{}", randomness::random_below(3)).as_str());
    // A unique value per write, so that a read shows which write it has seen.
    let new = Bytes::from(format!("{}.{:x};", client.0, randomness::random_u64() & 0xffff_ffff).as_str());
    let choice = randomness::random_below(6);
    match (number % 3, choice) {
        (0, 0 | 1) => Command::Get { key },
        (0, 2) => Command::Set { key, value: new },
        (0, 3) => Command::Del { key },
        (0, 4) => Command::Cas { key, expected: None, new },
        (0, _) => Command::Append { key, value: new },
        (1, 0 | 1) => Command::HGetAll { key },
        (1, 2) => Command::HDel { key, fields: vec![element] },
        (1, _) => Command::HSet { key, pairs: vec![(element, new)] },
        (_, 0 | 1) => Command::SMembers { key },
        (_, 2) => Command::SDel { key, members: vec![element] },
        (_, _) => Command::SSet { key, members: vec![element] },
    }
}

/// The command that reads everything that a key holds.
fn final_read(key: Bytes) -> Command {
    let number = key.last().map_or(0, |digit| u64::from(digit - b'0'));
    match number % 3 {
        0 => Command::Get { key },
        1 => Command::HGetAll { key },
        _ => Command::SMembers { key },
    }
}
