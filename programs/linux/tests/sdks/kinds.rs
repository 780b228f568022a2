//! States each kind of assertion, and is killed at once. The argument names the one that is false.

use antithesis_sdk::prelude::*;

fn main() {
    antithesis_init();
    let wrong = std::env::args().nth(1).unwrap();
    let details = &serde_json::json!({"total": 299, "owner": "Zoë"});
    lifecycle::setup_complete(details);
    assert_sometimes!(random::get_random() != random::get_random(), "often", details);
    assert_sometimes!(false, "never", details);
    assert_reachable!("here", details);
    assert_always!(wrong != "always", "kind: always", details);
    assert_always_or_unreachable!(wrong != "optional", "kind: optional", details);
    if wrong == "unreachable" {
        assert_unreachable!("kind: unreachable", details);
        assert_always!(true, "only declared", details);
        assert_reachable!("passed by", details);
    }
    std::process::Command::new("sh").args(["-c", "kill -9 $PPID"]).status().unwrap();
}
