//! Fuzz target for a single server that receives arbitrary messages.

use super::arbitrary_event::read;
use seaworthy_core::injected_bug::{Bugs, NoBugs};

/// Applies arbitrary messages and other inputs to one server. It must not panic, its invariants must hold after each
/// step, its term, vote and indexes must not go back, and no message may leave before the state that it reports is
/// durable.
///
/// # Panics
/// If one of these properties does not hold.
pub fn node_inputs(bytes: &[u8]) {
    assert_holds(bytes, NoBugs);
}

fn assert_holds(bytes: &[u8], bugs: impl Bugs) {
    let (mut server, events) = read(bytes, bugs);
    for event in events {
        event.apply_to(&mut server);
    }
    server.persist_all();
}

#[cfg(test)]
mod tests {
    use super::super::tests::assert_finds;
    use super::assert_holds;
    use seaworthy_core::injected_bug::Bug;

    #[test]
    fn it_finds_bugs_that_show_in_a_single_server() {
        let bugs = [
            Bug::VoteNotPersisted,
            Bug::VoteReplyNotGated,
            Bug::CampaignNotGated,
            Bug::AckNotGated,
            Bug::VotesTwice,
            Bug::CommitRegresses,
        ];
        assert_finds(&bugs, assert_holds);
    }
}
