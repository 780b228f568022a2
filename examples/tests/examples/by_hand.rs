//! A test can drive any kind of replica by hand.

use seaworthy_examples::{bank, full_raft, primary_backup, viewstamped};
use seaworthy_sim::by_hand::NextEvent;
use seaworthy_sim::prelude::*;
use seaworthy_sim::raft_library::RaftNode;
use seaworthy_sim::system::Simulated;
use std::time::Duration;

fn library() -> System<RaftNode<full_raft::raft::Raft>> {
    System::new()
}

#[test]
fn a_protocol_of_its_own_names_its_messages_and_shows_its_bug() {
    let test = primary_backup::system().by_hand(2);
    test.assert_violates(Property::Durability, |sim| {
        sim.request("SET a old");
        sim.hold_syncs(1);
        sim.hold(Messages::all().kind("Stored"));
        let write = sim.send(1, "SET a new");
        sim.run_for(Duration::from_millis(100));
        assert_eq!(sim.answer(write), None);
        sim.release(Messages::all());
        sim.crash(1);
        sim.restart(1);
        sim.request("GET a");
    });
}

#[test]
fn an_application_gets_its_own_commands_and_answers() {
    bank::system().by_hand(3).assert_holds(|sim| {
        sim.elect(2);
        assert_eq!(sim.request(bank::Order::Deposit { to: 1, amount: 5 }), Ok(5));
        assert_eq!(sim.request(r#"{"Balance": {"of": 1}}"#), Ok(5));
    });
}

#[test]
fn each_node_of_a_library_can_be_elected() {
    library().by_hand(3).assert_holds(|sim| {
        for node in [2, 3, 1] {
            sim.elect(node);
            sim.request("APPEND a x");
            sim.run_for(Duration::from_millis(100));
        }
    });
}

#[test]
fn events_can_be_chosen_in_any_system() {
    fn newest_first<S: Simulated>(system: System<S>) {
        system.by_hand(3).seeds(0..2).assert_holds(|sim| {
            sim.hold(Messages::all());
            let mut delivered = 0;
            for round in 0..100 {
                let events = sim.events();
                let message = events.iter().rfind(|event| matches!(event, NextEvent::Message(_)));
                delivered += usize::from(message.is_some());
                sim.choose(*message.unwrap_or(&events[round % events.len()]));
            }
            assert!(10 < delivered, "only {delivered} messages were delivered");
        });
    }
    newest_first(primary_backup::system());
    newest_first(System::<viewstamped::Viewstamped>::new());
    newest_first(library());
}
