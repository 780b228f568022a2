//! Fuzz target for the histories that `seaworthy check` reads.

use seaworthy_history::models::{Keyed, Register};
use seaworthy_history::{Budget, Verdict, brute_force, check};
use seaworthy_history_files::formats::{Events, Format, ReadError, read_history};

/// The maximum number of operations for which the brute-force checker tries every order.
const OPERATIONS_MAX: usize = 6;

/// Reads arbitrary bytes as a history in each format. An error must point to a place in the text, and the verdict for a
/// short history must match the brute-force checker's.
///
/// # Panics
/// If this does not hold.
pub fn recorded_history(bytes: &[u8]) {
    for format in [None, Some(Format::Edn), Some(Format::Json), Some(Format::JepsenLog), Some(Format::Csv)] {
        let read =
            Events::new(bytes, format).and_then(|mut events| read_history::<Keyed<Register>, _>(&mut events));
        let history = match read {
            Ok(history) => history.operations,
            Err(ReadError::Format(error)) => {
                let lines = bytes.iter().filter(|byte| matches!(byte, b'\n' | b'\r')).count() as u64 + 1;
                assert!((1..=lines).contains(&error.line), "{error:?}");
                assert!(error.excerpt.get(error.marked.clone()).is_some(), "{error:?}");
                assert!(!error.message.is_empty() && !error.help.is_empty(), "{error:?}");
                continue;
            }
            Err(_) => continue,
        };
        if OPERATIONS_MAX < history.len() {
            continue;
        }
        let model = Keyed(Register::default());
        let is_linearizable =
            match check(&model, &history, Budget::default()).expect("the reader refuses other histories") {
                Verdict::Linearizable(order) => {
                    order.verify(&model, &history).expect("the order is right");
                    true
                }
                Verdict::NotLinearizable(_) => false,
                Verdict::Undecided(undecided) => panic!("{undecided:?}"),
            };
        assert_eq!(is_linearizable, brute_force::is_linearizable(&model, &history), "{history:?}");
    }
}
