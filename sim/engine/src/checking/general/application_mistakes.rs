//! Mistakes of an application that make replicas differ, although consensus is right: a command whose result depends on
//! more than the state, and a state that its snapshot does not restore.
//!
//! Other checkers would only see the consequence, two different hashes. This one runs the commands of the run on a copy
//! of the application, and runs them again when the run is over. Real time has passed by then, and new hash maps have
//! other orders.

use crate::base::history::{HistoryEvent, OperationId};
use crate::base::property::{About, Property, Quoted, Violation};
use crate::base::text::short_text::short_debug;
use crate::checking::ApplicationChecker;
use seaworthy_core::Application;
use seaworthy_core::encoding::{Encoding, PieceReader};
use seaworthy_core::types::LogIndex;
use std::fmt::Debug;
use xxhash_rust::xxh3::xxh3_64;

/// A snapshot is tried after each of the first commands up to this number, and then once in this many commands.
const SNAPSHOT_INTERVAL: usize = 64;

/// How often the commands are run again to explain a violation. Two entries of a hash map keep their order half of the
/// time.
const REPETITIONS: usize = 16;

// The likely causes that a violation names.
const HASH_MAP_HINT: &str =
    "only the order differs, as it does when iterating over a HashMap or HashSet: use a BTreeMap or BTreeSet";
const CLOCK_HINT: &str =
    "the application reads a clock, random numbers or a global variable: pass such values in the command";
const ATTRIBUTES_HINT: &str =
    "the serde attributes `skip`, `skip_serializing_if`, `tag` and `untagged` do not work here";

/// A copy of the application, and what each command did to it.
pub(crate) struct ApplicationMistakes<A: Application> {
    state: A,
    executions: Vec<Execution<A>>,
}

struct Execution<A: Application> {
    command: A::Command,
    answer: A::Answer,
    /// The checksums of the state after a write. This is `None` for a read.
    state: Option<Checksums>,
}

/// When a repetition of the commands checks that a snapshot restores the state.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Snapshots {
    Never,
    AfterEachCommand,
}

/// Two checksums of some bytes, which tell whether two byte strings differ only in their order.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Checksums {
    in_order: u64,
    in_any_order: u64,
}

impl Checksums {
    fn of(bytes: &[u8]) -> Self {
        // A sum ignores the order. The power makes it less likely that different bytes have the same sum.
        let in_any_order = bytes.iter().map(|byte| u64::from(*byte).pow(5)).fold(0, u64::wrapping_add);
        Self { in_order: xxh3_64(bytes), in_any_order }
    }

    fn of_state(state: &impl Application) -> Self {
        Self::of(&state.encode_in_pieces().collect::<Vec<_>>().concat())
    }

    /// The likely cause of a difference; `None` if there is none.
    fn cause(self, other: Self) -> Option<&'static str> {
        if self == other {
            None
        } else if self.in_any_order == other.in_any_order {
            Some(HASH_MAP_HINT)
        } else {
            Some(CLOCK_HINT)
        }
    }
}

impl<A: Application> Execution<A> {
    fn run(state: &mut A, command: &A::Command) -> Result<Self, Violation> {
        let command = command.clone();
        if !A::is_read(&command) {
            let answer = state.apply(&command);
            return Ok(Self { command, answer, state: Some(Checksums::of_state(state)) });
        }
        let answer = state.read(&command).ok_or_else(|| {
            let detail = format!(
                "`read` answers {} in the initial state, but not in a later one",
                short_debug(&command)
            )
            .about(&[&Quoted(&short_debug(&command))]);
            Violation::new(Property::DeterministicApplication, detail)
        })?;
        Ok(Self { command, answer, state: None })
    }

    /// Compares two executions of one command in equal states.
    fn compare(&self, again: &Self) -> Result<(), Violation> {
        let [first, second] = [self, again].map(|execution| Checksums::of(&execution.answer.to_bytes()));
        let finding = if let Some(cause) = first.cause(second) {
            let [first, second] = [&self.answer, &again.answer].map(short_debug);
            format!("answered {first} and then {second}; {cause}")
        } else if let Some(cause) =
            self.state.zip(again.state).and_then(|(first, second)| first.cause(second))
        {
            format!("led to different states; {cause}")
        } else {
            return Ok(());
        };
        let detail = format!("{} ran twice in the same state, and {finding}", short_debug(&self.command))
            .about(&[&Quoted(&short_debug(&self.command))]);
        Err(Violation::new(Property::DeterministicApplication, detail))
    }
}

impl<A: Application + PartialEq> ApplicationMistakes<A> {
    pub(crate) fn new() -> Self {
        Self { state: A::default(), executions: Vec::new() }
    }

    fn run(&mut self, command: &A::Command) -> Result<(), Violation> {
        let execution = Execution::run(&mut self.state, command)?;
        let answer_decodes = check_decodes(&execution.answer);
        self.executions.push(execution);
        let count = self.executions.len();
        if count < SNAPSHOT_INTERVAL || count.is_multiple_of(SNAPSHOT_INTERVAL) {
            check_snapshot(&self.state, command)?;
        }
        answer_decodes
    }

    /// Runs all commands on a fresh copy, and compares the results with the first ones.
    fn run_again(&self, snapshots: Snapshots) -> Result<(), Violation> {
        let mut state = A::default();
        for first in &self.executions {
            let again = Execution::run(&mut state, &first.command)?;
            first.compare(&again)?;
            if snapshots == Snapshots::AfterEachCommand {
                check_snapshot(&state, &first.command)?;
            }
        }
        Ok(())
    }
}

impl<A: Application + PartialEq> ApplicationChecker<A> for ApplicationMistakes<A> {
    fn on_client(&mut self, event: &HistoryEvent<A::Command, A::Answer>) -> Result<(), Violation> {
        let HistoryEvent::Invoked { command, .. } = event else { return Ok(()) };
        check_decodes(command)?;
        // A read runs at once. A write runs in `on_executed`, in the order of the log.
        if A::is_read(command) { self.run(command) } else { Ok(()) }
    }

    fn on_executed(&mut self, _: LogIndex, _: OperationId, command: &A::Command) -> Result<(), Violation> {
        self.run(command)
    }

    fn was_exercised(&self, property: Property) -> bool {
        matches!(property, Property::DeterministicApplication | Property::CompleteEncoding)
            && !self.executions.is_empty()
    }

    fn needs_executions(&self) -> bool {
        true
    }

    fn on_end(&mut self, violated: Option<Property>) -> Result<(), Violation> {
        use Property::{Linearizability, ReplicasAgree, SnapshotMatchesLog, StaleReads};
        match violated {
            None => self.run_again(Snapshots::Never),
            // A mistake of the application may be the cause of these, so search harder for one.
            Some(Linearizability | ReplicasAgree | SnapshotMatchesLog | StaleReads) => {
                self.run_again(Snapshots::AfterEachCommand)?;
                (1..REPETITIONS).try_for_each(|_| self.run_again(Snapshots::Never))
            }
            Some(_) => Ok(()),
        }
    }
}

/// Checks that a snapshot restores the state to which `command` has led.
fn check_snapshot<A: Application + PartialEq>(state: &A, command: &A::Command) -> Result<(), Violation> {
    let finding = match A::restore(&mut PieceReader::new(&mut state.encode_in_pieces().fuse())) {
        Ok(restored) if restored == *state => return Ok(()),
        Ok(_) => {
            "restores a different state; a field is missing from the snapshot, for example because of `#[serde(skip)]`"
                .into()
        }
        Err(error) => format!("cannot be restored ({error}); {ATTRIBUTES_HINT}"),
    };
    let command = short_debug(command);
    let detail = format!("a snapshot after {command} {finding}").about(&[&Quoted(&command)]);
    Err(Violation::new(Property::CompleteEncoding, detail))
}

fn check_decodes<T: Encoding + Debug>(value: &T) -> Result<(), Violation> {
    if T::decode(&value.to_bytes()).is_ok_and(|(_, rest)| rest.is_empty()) {
        return Ok(());
    }
    let value = short_debug(value);
    let detail =
        format!("{value} cannot be decoded from its own bytes; {ATTRIBUTES_HINT}").about(&[&Quoted(&value)]);
    Err(Violation::new(Property::CompleteEncoding, detail))
}
