//! After a pause, a Linux program finds what has arrived meanwhile.

use crate::test_directory::TestDirectory;
use seaworthy_test_support::skip;
use serde_json::json;
use std::fs;

#[test]
fn a_read_times_out_after_a_pause_only_if_its_answer_has_not_arrived() {
    require!(linux_host);
    let directory = TestDirectory::new();
    if directory.shell("command -v cc").code != 0 {
        return skip::needs("cc");
    }
    fs::write(directory.path("node.c"), include_str!("paused_reads.c")).unwrap();
    directory.shell("cc node.c -pthread -o node").expect(0, "");
    let system = "name = 'test'\ncluster_sizes = [2]\nstart = './node $ID 10.0.0.1'";
    fs::write(directory.path("seaworthy.toml"), system).unwrap();
    for (paused, code, text) in [(1, 0, "ok: 12 runs"), (2, 1, "has the result")] {
        let timeline = json!([{"at": "1s", "do": {"pause": paused}}, {"at": "5s", "do": {"resume": paused}}]);
        let scenario = json!({
            "name": "x", "claim": "It works.", "duration": "9s", "timeline": timeline, "host_faults": ["late_timers"],
        });
        fs::write(directory.path("x.json"), scenario.to_string()).unwrap();
        directory.run("sweep x.json --seeds 12 --max-failures 1").expect(code, text);
    }
}
