//! What a host tells the simulator about its disk, and what it keeps from the real machine.

use crate::compile;
use crate::simulator::{Host, run};
use serde_json::{Value, json};

/// The calls of a command that have one of these types.
fn calls(command: &str, types: &[&str]) -> Vec<Value> {
    run(command, 1).calls_of(types)
}

#[test]
fn only_syncs_below_data_reach_the_simulator() {
    let command = "echo a > /tmp/a; sync /tmp/a; echo a > a; sync a; sync --data a; sync .
                   dd if=a of=a bs=2 seek=3 conv=notrunc oflag=dsync count=1; sync";
    let expected = [
        json!({"type": "sync", "file": 2, "id": 1}),
        json!({"type": "sync_data", "file": 2, "id": 2, "offset": 0, "length": 0}),
        json!({"type": "sync", "file": 1, "id": 3}),
        json!({"type": "sync_data", "file": 2, "id": 4, "offset": 6, "length": 2}),
        json!({"type": "sync", "file": 0, "id": 5}),
    ];
    assert_eq!(calls(command, &["sync", "sync_data"]), expected);
}

#[test]
fn stores_through_a_mapping_are_written_before_what_follows_them() {
    let calls = calls(&format!("'{}' mappings", compile("files", &["-O0"])), &["write", "sync_data"]);
    let shown = Vec::from_iter(calls.iter().map(|call| call.get("data").unwrap_or(&call["length"]).clone()));
    // In Base64: 0123456789, 0x23456789, y, 0xy340x789 and 0xyz40x789.
    let expected = json!([
        "MDEyMzQ1Njc4OQ==",
        "MHgyMzQ1Njc4OQ==",
        "eQ==",
        "MHh5MzQweDc4OQ==",
        4096,
        "MHh5ejQweDc4OQ==",
        4096
    ]);
    assert_eq!(Value::from(shown), expected);
}

#[test]
fn a_disk_that_is_full_refuses_only_new_blocks() {
    let command = "set +e; exec 2>/dev/null; echo a > a; sleep 1; echo b >> a; echo $?
                   head -c 5000 /dev/urandom >> a; echo $?; wc -c < a; mkdir d; echo $?; echo c > /tmp/c; echo $?";
    let mut host = Host::start(command, 1, &[]);
    host.receive();
    while host.run.last["deadline"].as_u64().is_some_and(|microseconds| microseconds < 1_000_000) {
        host.answer();
        host.receive();
    }
    host.send(json!({"type": "events", "events": [{"type": "disk", "is_full": true}]}));
    assert_eq!(host.finish().log, ["0", "1", "4096", "1", "0"]);
}

#[test]
fn real_files_cannot_be_changed_and_show_nothing_that_varies() {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder can be made");
    let real = |name: &str| folder.path().join(name);
    let command = format!(
        "set +e; exec 2>/dev/null; cd $OLDPWD/{}; ls -f; stat -c '%i %Y %u' a b
         echo x > a; echo x > c; rm b; mv a d; chmod 0 a; touch a; mkdir e; cat a b",
        folder.path().file_name().expect("it has a name").display()
    );
    let logs = [["a", "b"], ["b", "a"]].map(|names| {
        for name in names {
            std::fs::write(real("new"), format!("{name}\n")).expect("the folder can be written");
            std::fs::rename(real("new"), real(name)).expect("the folder can be written");
        }
        run(&command, 1).log
    });
    assert_eq!(logs[0], logs[1]);
    assert_eq!(logs[0][..4], [".", "..", "a", "b"]);
    assert!(logs[0][4].contains(" 1577836800 "), "{logs:?}");
    assert_eq!(logs[0][6..], ["a", "b"]);
    assert_eq!(folder.path().read_dir().expect("the folder is there").count(), 2);
}

#[test]
fn a_missing_feature_is_named() {
    let run = run(r#"echo > "$(printf '\377')""#, 1);
    let text = run.last["unsupported"].as_str().unwrap_or_default();
    assert!(text.contains("a name on the disk that is not UTF-8"), "{}", run.last);
}
