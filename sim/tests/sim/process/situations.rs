//! The situations that only show in the packets of a server.

use super::system_files::{run, system};

/// Three nodes exchange short heartbeats. After its first second, node 3 also sends node 1 a long message.
const CLUSTER: &str = r#"cluster_sizes = [3]
timeouts = { heartbeat_interval = "100ms", election_timeout_min = "500ms", election_timeout_max = "1s" }
start = """exec bash -c 'while :; do
    for ip in $IPS; do echo beat >/dev/udp/$ip/9; done
    sleep 0.5
    if [ $ID = 3 ] && [ $((++round)) = 3 ]; then printf %1200s x >/dev/udp/10.0.0.1/9; fi
done'"""
operator_commands.poke = "exec bash -c 'sleep 0.3; echo poke >/dev/udp/$IP/9'"
"#;

#[test]
fn a_wait_finds_both_ends_of_a_transfer_a_command_and_a_start() {
    require!(linux_host);
    let wait = |situation: &str| {
        format!(r#"{{"at": "10ms", "do": {{"wait_until": {{"situation": "{situation}", "within": "3s"}}}}}}"#)
    };
    let at_once = |action: &str| format!(r#"{{"at": "10ms", "do": {action}}}"#);
    let directory = system(CLUSTER);
    for (before, situation, expected) in [
        (vec![], "sending_transfer", "n3 wait: reaches"),
        (vec![], "receiving_transfer", "n1 wait: reaches"),
        (vec![], "starting", "wait: times out"),
        (vec![r#"{"kill": [2]}"#, r#"{"restart": [2]}"#], "starting", "n2 wait: reaches"),
        (vec![], "running_command", "wait: times out"),
        (vec![r#"{"operate": {"command": "poke", "node": 2}}"#], "running_command", "n2 wait: reaches"),
    ] {
        let timeline = Vec::from_iter(before.into_iter().map(at_once).chain([wait(situation)])).join(",");
        let fields = format!(
            r#""duration": "20ms", "cluster": {{"nodes": 3}}, "liveness": {{"check": false}}, "timeline": [{timeline}]"#
        );
        let trace = run(&directory, &fields, "").text();
        assert!(trace.contains(expected), "{situation}: {trace}");
    }
}
