//! The commands that change the members, and what a node knows of them.

use crate::simulator::Host;
use serde_json::json;

#[test]
fn a_node_knows_the_members_and_whether_it_joins() {
    let keys =
        "members.remove = 'true'\ninstall = 'echo $JOINS $MEMBER_IDS'\nstart = 'echo $JOINS $MEMBER_IPS'";
    let log = |fields| Host::of_file(keys, 4, fields).finish().log;
    assert_eq!(log(json!({"members": [1, 4], "joins": true})), ["true 1 4", "true 10.0.0.1 10.0.0.4"]);
    assert_eq!(log(json!({"members": [4]})), ["false 4", "false 10.0.0.4"]);
}

#[test]
fn a_step_is_done_if_its_command_succeeds_in_time_or_if_there_is_none() {
    let keys = "start = 'true'\nclient = 'true'\nclient_timeout = 1_000_000
        members.add = 'echo $NODE_ID $NODE_IP at $IP of $MEMBER_IDS; [ $ID = 2 ]'\nmembers.remove = 'sleep 2; echo late'";
    let mut host = Host::of_file(keys, 100, json!({}));
    host.receive();
    for (id, (step, to)) in [("add", 1), ("add", 2), ("promote", 1), ("remove", 1)].into_iter().enumerate() {
        let event =
            json!({"type": "change_members", "id": id, "step": step, "node": 4, "to": to, "members": [1, 2]});
        host.send_and_await(json!({"type": "events", "events": [event]}), |_| false);
    }
    let done = |(id, done)| json!({"type": "members_changed", "id": id, "done": done});
    assert_eq!(host.run.calls, Vec::from_iter([false, true, true, false].into_iter().enumerate().map(done)));
    let expected = [
        "4 10.0.0.4 at 10.0.0.1 of 1 2",
        "`add` of n4 at n1 has failed: exit code 1",
        "4 10.0.0.4 at 10.0.0.2 of 1 2",
        "`remove` of n4 at n1 has not ended within `client_timeout`",
    ];
    assert_eq!(host.run.log, expected);
}

#[test]
fn the_next_step_ends_an_attempt_that_still_runs() {
    let keys = "start = 'true'\nmembers.remove = 'sleep 0.5; echo removed at $ID'";
    let mut host = Host::of_file(keys, 100, json!({}));
    host.receive();
    let event = |(id, step)| json!({"type": "change_members", "id": id, "step": step, "node": 4, "to": id, "members": [1, 2]});
    for (steps, log) in [([(1, "remove"), (2, "remove")], 2), ([(3, "remove"), (4, "add")], 0)] {
        host.send_and_await(json!({"type": "events", "events": steps.map(event)}), |_| false);
        assert_eq!(std::mem::take(&mut host.run.log).len(), log);
    }
}
