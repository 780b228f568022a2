//! `TCP_USER_TIMEOUT` between two hosts. The tests of `linux` compare it with real Linux on loopback.

use crate::test_directory::TestDirectory;
use seaworthy_test_support::skip;
use serde_json::json;
use std::fs;

#[test]
fn a_sender_gives_up_a_paused_peer_but_not_after_its_own_pause() {
    require!(linux_host);
    let directory = TestDirectory::new();
    if directory.shell("command -v cc").code != 0 {
        return skip::needs("cc");
    }
    fs::write(directory.path("node.c"), include_str!("user_timeout.c")).unwrap();
    directory.shell("cc node.c -o node").expect(0, "");
    fs::write(directory.path("seaworthy.toml"), "name = 'test'\ncluster_sizes = [2]\nstart = './node $ID'")
        .unwrap();
    for (paused, code, text) in [(1, 1, "write: Connection timed out"), (2, 0, "the program has finished")] {
        let timeline = json!([{"at": "2s", "do": {"pause": paused}}, {"at": "5s", "do": {"resume": paused}}]);
        let scenario = json!({"name": "x", "claim": "It works.", "duration": "20s", "timeline": timeline});
        fs::write(directory.path("x.json"), scenario.to_string()).unwrap();
        directory.run("run x.json").expect(code, text);
    }
}
