//! The online checker keeps few copies of a value that grows with every write.

use seaworthy_history::{Budget, Model, OnlineChecker, Outcome};
use std::rc::Rc;

/// A list to which clients append. Every state holds a reference to `copies`, which therefore counts them.
struct List {
    copies: Rc<()>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Command {
    Append(u32),
    Length,
}

impl Model for List {
    type State = (Vec<u32>, Rc<()>);
    type Command = Command;
    type Answer = usize;

    fn initial(&self) -> Self::State {
        (Vec::new(), Rc::clone(&self.copies))
    }

    fn step(&self, state: &Self::State, command: &Command) -> (usize, Option<Self::State>) {
        let Command::Append(item) = command else { return (state.0.len(), None) };
        let mut next = state.clone();
        next.0.push(*item);
        (next.0.len(), Some(next))
    }
}

#[test]
fn thousands_of_appends_keep_dozens_of_copies() {
    let copies = Rc::new(());
    let mut checker = OnlineChecker::new(List { copies: Rc::clone(&copies) }, Budget::default());
    for item in 0..3_000 {
        let time = 2 * u64::from(item);
        let append = checker.call(1, Command::Append(item), time);
        checker.end(append, Outcome::Ok(item as usize + 1), time + 1);
        assert!(checker.check().is_ok());
    }
    assert!(Rc::strong_count(&copies) < 60);
    assert!(checker.could_have_answered(&Command::Length, &1_234));
}
