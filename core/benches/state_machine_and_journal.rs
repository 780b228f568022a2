//! Measures the single costs of a step: applying an entry, encoding and decoding the state, hashing the log. The
//! simulator lets steps take time by these figures (`sim/engine/src/engine/host/cpu.rs`).
//!
//! `cargo bench -p seaworthy-core --bench state_machine_and_journal`

// A benchmark reads a clock. No run sees it.
#![allow(clippy::disallowed_types, clippy::float_arithmetic)]

use seaworthy_core::Application;
use seaworthy_core::effect::Record;
use seaworthy_core::kv::Command;
use seaworthy_core::kv::state_machine::{Operation, Request, StateMachine};
use seaworthy_core::message::{Entry, Payload};
use seaworthy_core::types::{Bytes, EntryId, LogIndex, SessionId};
use std::hint::black_box;
use std::time::Instant;

const KEYS: u64 = 100_000;
const ROUNDS: u32 = 5;

/// The shortest of some runs, in nanoseconds per unit: disturbances only add time.
fn cost(units: u64, mut run: impl FnMut()) -> f64 {
    let mut time = || {
        let start = Instant::now();
        run();
        start.elapsed().as_nanos()
    };
    let shortest = (0..ROUNDS).map(|_| time()).min().expect("there are rounds");
    shortest as f64 / units as f64
}

fn request(sequence: u64, operation: Operation) -> Bytes {
    Request { session: SessionId(1), sequence, operation }.encode()
}

fn main() {
    let set = |number: u64| {
        let key = Bytes::from(format!("key{number:08}").as_str());
        request(number + 1, Operation::Command(Command::Set { key, value: Bytes::new(&[7; 100]) }))
    };
    let requests: Vec<Bytes> = (0..KEYS).map(set).collect();
    let mut machine = StateMachine::default();
    let apply = cost(KEYS, || {
        machine = StateMachine::default();
        machine.apply(LogIndex(1), &request(0, Operation::Register));
        for (request, index) in requests.iter().zip(2..) {
            black_box(machine.apply(LogIndex(index), request));
        }
    });
    println!("apply an entry       {apply:8.1} ns");

    let state = machine.encode();
    let bytes = state.len() as u64;
    println!("encode the state     {:8.2} ns/byte", cost(bytes, || drop(black_box(machine.encode()))));
    println!(
        "decode the state     {:8.2} ns/byte",
        cost(bytes, || drop(black_box(StateMachine::decode(&state))))
    );

    let entry = |(request, index): (&Bytes, u64)| Entry {
        id: EntryId::new(1, index),
        payload: Payload::Data(request.clone()),
    };
    let entries: Vec<Entry> = requests.iter().zip(1..).map(entry).collect();
    let log_bytes: usize = entries.iter().map(Entry::size).sum();
    let journal = cost(log_bytes as u64, || {
        let mut journal = journal();
        for batch in entries.chunks(64) {
            journal.append(Record::Append(batch.to_vec()));
            journal.sync();
            while let Some(operation) = journal.next_operation() {
                black_box(operation);
            }
        }
    });
    println!("write entries        {journal:8.2} ns/byte");

    compare_prefetching();
}

/// Overwrites scattered keys of a large store in batches, with and without [`Application::prefetch`] in turn.
fn compare_prefetching() {
    const LARGE: u64 = 1_000_000;
    const PAIRS: usize = 21;
    let mut writes = (0..).map(|number: u64| {
        // The factor is prime to `LARGE`, so that the first writes create each key once.
        let key = Bytes::from(format!("key{:08}", number * 618_031 % LARGE).as_str());
        let set = Command::Set { key, value: Bytes::new(&[7; 100]) };
        (LogIndex(number + 2), request(number + 1, Operation::Command(set)))
    });
    let mut machine = StateMachine::default();
    machine.apply(LogIndex(1), &request(0, Operation::Register));
    for (index, data) in writes.by_ref().take(LARGE as usize) {
        machine.apply(index, &data);
    }
    let command = |(_, data): &(LogIndex, Bytes)| match Request::decode(data)?.operation {
        Operation::Command(command) => Some(command),
        Operation::Register => None,
    };
    for batch in [2, 8, 32] {
        let mut time = |prefetches: bool| {
            let entries = Vec::from_iter(writes.by_ref().take(512));
            let start = Instant::now();
            for entries in entries.chunks(batch) {
                if prefetches {
                    machine.application().prefetch(entries.iter().filter_map(command));
                }
                entries.iter().for_each(|(index, data)| assert!(machine.apply(*index, data).executed));
            }
            start.elapsed().as_secs_f64()
        };
        let mut ratios = [(); PAIRS].map(|()| time(true) / time(false));
        ratios.sort_by(f64::total_cmp);
        println!("prefetch {batch:2} entries  {:8.2} of the time without", ratios[PAIRS / 2]);
    }
}

fn journal() -> seaworthy_core::journal::Journal {
    use seaworthy_core::durable_state::DurableState;
    use seaworthy_core::injected_bug::NoBugs;
    use seaworthy_core::journal::{Identity, Journal, JournalConfig};
    use seaworthy_core::types::NodeId;
    let identity = Identity { cluster: 1, node: NodeId::new(1) };
    let config = JournalConfig::default();
    Journal::format(identity, config, NoBugs, &DurableState::default())
}
