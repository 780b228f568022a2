//! A volume that several services mount.

use super::machine::results;
use super::services::{services, timeline};
use super::system_files::{run, system};
use std::collections::BTreeSet;
use std::fs;

/// Lets a run pass whose programs do not end.
const CHECK: &str = "echo always 1 it runs >/proc/seaworthy";

/// The keys of a role that runs a script in the volume.
fn in_volume(target: &str, script: &str, keys: &str) -> String {
    format!("mounts = [{{ target = '{target}', volume = 'keys' }}]\nstart = 'cd {target}; {script}'\n{keys}")
}

#[test]
fn a_prepared_volume_is_handed_on_and_outlasts_a_power_loss() {
    require!(linux_host);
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

/// `programs/linux/tests/engine/test` gets these lines from podman too.
#[test]
fn two_services_see_each_others_files_locks_and_mappings_as_on_linux() {
    require!(linux_host);
    let role = |side: &str| {
        format!(
            "mounts = [{{ target = '/{side}', volume = 'v', source = 'real' }}]\nstart = './share {side} /{side}'"
        )
    };
    let directory = services("", &[("first", &role("first")), ("second", &role("second"))]);
    fs::write(directory.path("share.c"), include_str!("../../../../programs/linux/tests/engine/share.c"))
        .unwrap();
    directory
        .shell("cc -pthread share.c -o share && mkdir -p real/given && cd real/given && printf a >changed && printf b >moved")
        .expect(0, "");
    insta::assert_snapshot!(results(run(&directory, &timeline(2, &[]), "")).join("\n"), @r"
    flock: 40
    fcntl: 40
    ofd: 40
    mkdir: 40
    O_EXCL: 40
    appended: 200
    spool: 210
    open: one, size 3, mode 640, links 2, time 7, same 1
    removed: more, links 0, found 0
    conflict: exclusive 1 at 0, process 0, refused 1
    deadlocks: one
    held: until the exit
    inotify: a:100 a:20 a:2 a:8 a:4 a:40 b:80 b:200
    mapped: 40
    changed: a+
    moved: b, found 0
    ");
    directory.shell("ls real; cat real/given/changed").expect(0, "given\na");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_default_sweep_finds_a_missing_lock() {
    require!(linux_host);
    let counter = |lock: &str| {
        system(&format!(
            "unsupported_faults = ['crash', 'kill', 'stop']\n[[roles]]\nname = 'counter'\ncount = 2
            mounts = [{{ target = '/v', volume = 'v' }}]
            start = '''cd /v; exec 3>>count; sleep 1
                {lock} 3; read n <count || n=0; echo $((n + 1)) 1<>count; {lock} -u 3
                echo >>done; until test $(wc -l <done) = 2; do sleep 1; done
                read n <count; echo always $((n == 2)) both have counted >/proc/seaworthy; exec sleep 1000'''"
        ))
    };
    counter(":").run("sweep --jobs 1 --runs 20 --max-failures 1").expect(1, "FAILED");
    counter("flock").run("sweep --jobs 1 --runs 10").expect(0, "");
}

#[test]
fn a_lock_ends_with_its_service_and_a_new_start_finds_those_of_the_others() {
    require!(linux_host);
    let script = &format!("exec 3>>lock; flock 3; echo = $ROLE; {CHECK}; exec sleep 1000");
    let [a, b] = ["", "after.a = 'ready'"].map(|keys| in_volume("/v", script, keys));
    let directory = services("ready = 'test -e /v/lock'", &[("a", &a), ("b", &b)]);
    let actions = [(2, r#""kill": [1]"#), (3, r#""restart": [1]"#), (5, r#""crash": [2]"#)];
    let result = run(&directory, &timeline(2, &actions), "");
    let seconds = result.stdout.lines().filter(|line| line.contains(" = "));
    let seconds = Vec::from_iter(seconds.map(|line| line.trim_start().chars().next()));
    assert_eq!(
        (results(result), seconds),
        (["a", "b", "a"].map(String::from).into(), ['0', '2', '5'].map(Some).into())
    );
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_volume_loses_unsynced_files_only_when_all_its_services_lose_power() {
    require!(linux_host);
    let script = "if test -e synced; then echo = $(cat *synced); else
        echo kept >synced; sync synced .; echo cached >unsynced; fi; exec sleep 1000";
    let writer = in_volume("/v", &script.replace('\n', " "), "");
    let directory = services(
        "",
        &[("writer", &writer), ("other", &in_volume("/v", &format!("{CHECK}; exec sleep 1000"), ""))],
    );
    let after = |crash: &str| {
        let scenario = timeline(2, &[(1, crash), (2, r#""restart": [1, 2]"#)]);
        let seen = (0..3).flat_map(|seed| results(run(&directory, &scenario, &format!("--seed {seed}"))));
        Vec::from_iter(BTreeSet::from_iter(seen))
    };
    assert_eq!(after(r#""crash": [1]"#), ["kept cached"]);
    assert_eq!(after(r#""crash": [1, 2]"#)[0], "kept");
}

#[test]
fn a_reader_follows_a_growing_file_through_a_read_only_mount_and_a_pause() {
    require!(linux_host);
    let writer = in_volume(
        "/v",
        &format!("for n in 1 2 3; do echo = $n >>log; sleep 2; done; {CHECK}"),
        "ready = 'test -e /v/log'",
    );
    let reader = "mounts = [{ target = '/r', volume = 'keys', read_only = true }]\nafter.writer = 'ready'
        start = 'touch /r/new || tail -f /r/log'";
    let directory = services("", &[("writer", &writer), ("reader", reader)]);
    let actions = [(1, r#""pause": 2"#), (3, r#""resume": 2"#)];
    assert_eq!(results(run(&directory, &timeline(2, &actions), "")), ["1", "2", "3"]);
}

#[test]
fn a_pipe_between_two_services_ends_the_run_undecided() {
    require!(linux_host);
    let writer = in_volume("/v", "mkfifo own pipe; echo 1 >own | cat own; echo 1 >pipe", "");
    let with_reader = |script: &str| {
        let directory = services("", &[("writer", &writer), ("reader", &in_volume("/r", script, ""))]);
        run(&directory, &timeline(2, &[]), "")
    };
    with_reader(&format!("sleep 1; ls -l pipe; {CHECK}")).expect(0, "");
    with_reader("sleep 1; cat pipe").expect(3, r#"writer also uses "/r/pipe""#);
}

#[test]
fn all_mounts_of_a_volume_need_the_same_source() {
    require!(linux_host);
    let with_source = "mounts = [{ target = '/v', volume = 'keys', source = '.' }]";
    services("", &[("a", with_source), ("b", &in_volume("/v", "true", ""))])
        .run("process check")
        .expect(2, r#"the volume "keys" has a different `source` in the role a"#);
}
