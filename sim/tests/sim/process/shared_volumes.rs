//! A volume that several services mount.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use super::machine::results;
use super::services::{services, timeline};
use super::system_files::run;

/// The keys of a role that runs a script in the volume.
fn in_volume(target: &str, script: &str, keys: &str) -> String {
    format!("mounts = [{{ target = '{target}', volume = 'keys' }}]\nstart = 'cd {target}; {script}'\n{keys}")
}

#[test]
fn a_prepared_volume_is_handed_on_and_outlasts_a_power_loss() {
    let first =
        in_volume("/out", "mkdir d; echo one >d/a; chmod 640 d/a; ln d/a b; ln -s d/a c", "job = true");
    let second = in_volume("/keys", "echo two >>b", "job = true\nafter.first = 'finished'");
    let app = in_volume(
        "/in",
        "echo = $(cat c /data/own) $(stat -c %a,%h b)",
        "after.second = 'finished'\ninstall = 'echo own >>/data/own'",
    );
    let directory = services("", &[("first", &first), ("second", &second), ("app", &app)]);
    assert_eq!(
        results(run(&directory, &timeline(3, &[(2, r#""crash": [3]"#)]), "")),
        ["one two own 640,2"; 2]
    );
}

#[test]
fn a_later_change_ends_the_run_undecided_only_if_another_service_would_see_it() {
    let writer = in_volume(
        "/v",
        "echo 1 >log; echo 1 >key; mkfifo pipe; sleep 2; echo 2 >>log; : >new",
        "ready = 'test -e /v/pipe'",
    );
    for (script, seen) in [
        ("sleep 3; cat key; echo 1 >own", None),
        ("cat log; ls", None),
        ("sleep 3; cat log", Some("/log")),
        ("exec <log; sleep 3; cat", Some("/log")),
        ("tail -f log", Some("/log")),
        ("sleep 3; test -e new", Some("/new")),
        ("sleep 3; ls", Some("/")),
        ("cat pipe", Some("/pipe")),
    ] {
        let directory = services(
            "",
            &[("writer", &writer), ("reader", &in_volume("/v", script, "after.writer = 'ready'"))],
        );
        let result = run(&directory, &timeline(2, &[]), "");
        match seen {
            Some(path) => result.expect(3, &format!("what writer does with {path:?}")),
            None => result.expect(0, ""),
        };
    }
}
