//! What each method does to a correct Raft.

use super::ms;
use crate::by_hand::{ByHand, NextEvent, PendingMessage, Sim};
use crate::prelude::*;

fn three_nodes() -> ByHand<Raft> {
    System::new().by_hand(3).seeds(0..3)
}

fn messages(sim: &Sim<'_, Raft>) -> Vec<PendingMessage> {
    let message = |event| if let NextEvent::Message(message) = event { Some(message) } else { None };
    sim.events().into_iter().filter_map(message).collect()
}

#[test]
fn any_node_can_be_elected_even_if_the_voters_trust_another_leader() {
    for (pre_vote, check_quorum) in [(false, false), (false, true), (true, false), (true, true)] {
        let test = System::<Raft>::new().by_hand(5).configure(|scenario| {
            scenario.cluster.pre_vote = pre_vote;
            scenario.cluster.check_quorum = check_quorum;
        });
        test.assert_holds(|sim| {
            for node in [3, 1, 5, 5, 3] {
                sim.elect(node);
                assert_eq!(sim.leader(), Some(node));
                sim.request("APPEND a x");
                sim.run_for(ms(5));
            }
        });
    }
}

#[test]
fn each_request_keeps_its_answer_when_its_client_is_used_again() {
    three_nodes().assert_holds(|sim| {
        sim.elect(1);
        let first = sim.send(1, "APPEND a x");
        let at_follower = sim.send(2, kv::Command::Get { key: "a".into() });
        assert_eq!(sim.answer(first), None);
        sim.run_until(|sim| sim.answer(first).is_some());
        assert_eq!(sim.request("APPEND a y"), kv::Answer::Integer(2));
        sim.run_for(ms(3_000));
        assert_eq!([sim.answer(first), sim.answer(at_follower)], [Some(kv::Answer::Integer(1)), None]);
    });
}

#[test]
fn a_message_can_be_delivered_copied_or_dropped_while_it_is_in_flight() {
    three_nodes().assert_holds(|sim| {
        sim.campaign(1);
        assert_eq!(messages(sim), []);
        sim.finish_sync(1);
        let [to_second, to_third] = messages(sim)[..] else { panic!("{:?}", sim.events()) };
        assert_eq!(to_second.to_string(), "n1 → n2 RequestVote of term 1");
        sim.drop(to_third);
        sim.deliver_copy(to_second);
        assert_eq!((sim.view(2).term, messages(sim)), (Term(1), vec![to_second]));
        sim.deliver(to_second);
        assert_eq!((sim.view(3).term, messages(sim)), (Term(0), vec![]));
    });
}

#[test]
fn a_held_sync_waits_and_a_crash_loses_its_writes() {
    for has_files in [false, true] {
        three_nodes().seeds(0..20).configure(|scenario| scenario.disk.files = has_files).assert_holds(
            |sim| {
                sim.hold_syncs(2);
                sim.hold_syncs(3);
                sim.campaign(1);
                sim.run_for(ms(500));
                assert_eq!((sim.leader(), sim.view(2).term), (None, Term(1)));
                sim.crash(2);
                sim.restart(2);
                assert_eq!(sim.view(2).term, Term(0));

                sim.crash(2);
                sim.finish_sync(3);
                let write = sim.send(1, "SET a 1");
                sim.run_for(ms(500));
                assert_eq!((sim.leader(), sim.answer(write)), (Some(1), None));
                sim.release_syncs(3);
                sim.run_until(|sim| sim.answer(write).is_some());
            },
        );
    }
}

#[test]
fn on_an_ordered_link_no_message_overtakes_a_held_one() {
    for is_ordered in [false, true] {
        three_nodes().configure(|scenario| scenario.network.fifo = is_ordered).assert_holds(|sim| {
            sim.hold(Messages::all().to(3).kind("RequestVote"));
            sim.elect(1);
            sim.run_for(ms(20));
            assert_eq!(sim.view(3).term == Term(0), is_ordered);
            assert_eq!(messages(sim).iter().filter(|message| message.to == 3).count(), 1);
            if is_ordered {
                sim.deliver(Messages::all().to(3).kind("AppendEntries").nth(1));
                assert_eq!(sim.view(3).vote, Some(NodeId::new(1)));
            }
        });
    }
}

/// The checkers of progress would object to each of these stalls, if a hold didn't count as a fault.
#[test]
fn a_long_hold_is_no_stall() {
    let holds = [
        r#"{"hold": {}}"#,
        r#"{"hold": {"kind": "VoteReply"}}"#,
        r#"{"hold": {"to": 3, "with_entries": true}}"#,
        r#"{"hold": {"from": "followers", "to": "leader"}}"#,
        r#"{"hold_syncs": "followers"}"#,
        r#"{"hold_syncs": "leader"}"#,
    ];
    for hold in holds {
        let test = three_nodes().configure(|scenario| {
            scenario.cluster = Default::default();
            scenario.workload = Some(Default::default());
        });
        test.assert_holds(|sim| {
            sim.run_until(|sim| sim.leader().is_some());
            sim.act(hold);
            sim.act(r#"{"step_down": {}}"#);
            sim.run_for(ms(12_000));
        });
    }
}
