//! Measures the single costs of a step: applying an entry, encoding and decoding the state, hashing the log. The
//! simulator lets steps take time by these figures (`sim/src/engine/cpu.rs`).
//!
//! `cargo bench -p seaworthy-core --bench state_machine_and_journal`

// A benchmark reads a clock. No run sees it.
#![allow(clippy::disallowed_types, clippy::float_arithmetic)]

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
