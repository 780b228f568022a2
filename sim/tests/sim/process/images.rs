//! Saved images as roots, with their users and mounts.

use super::machine::results;
use super::system_files::write_scenario;
use crate::program::CommandResult;
use crate::test_directory::TestDirectory;
use std::fs;

const RUN: &str = "--system s.toml run x.json --trace";

/// A folder with `image.tar`, which `make_image.sh` describes.
fn with_image() -> TestDirectory {
    let directory = TestDirectory::new();
    directory.shell(include_str!("make_image.sh")).expect(0, "");
    directory
}

fn seaworthy(directory: &TestDirectory, arguments: &str) -> CommandResult {
    directory.shell(&format!("XDG_CACHE_HOME=$PWD/cache seaworthy {arguments}"))
}

/// The node gets one of the `actions` per second.
fn run(directory: &TestDirectory, keys: &str, actions: &[&str]) -> CommandResult {
    let event = |(second, action): (u32, &&str)| {
        let node = if *action == "stop" { "1" } else { "[1]" };
        format!(r#"{{"at": "{second}s", "do": {{"{action}": {node}}}}}"#)
    };
    let timeline = Vec::from_iter((1..).zip(actions).map(event)).join(",");
    write_scenario(directory, &format!(r#""duration": "6s", "timeline": [{timeline}]"#));
    fs::write(directory.path("s.toml"), format!("name = 'test'\nroot = 'image.tar'\n{keys}")).unwrap();
    seaworthy(directory, RUN)
}

#[test]
fn an_image_gives_the_defaults_and_its_layers_apply_in_order() {
    require!(linux_host);
    let directory = with_image();
    for (keys, printed) in [
        ("", "cmd /srv $x /home/app 999 7"),
        ("command = ['$HOME']\nuser = '5:6'\nworking_dir = '/a/b'", "$HOME /a/b $x / 6"),
        ("entrypoint = ['stat', '-c', '= %u:%g %a %h %Y', 'own']", "999:7 2750 2 1000"),
        ("start = 'echo = * /opaque/* /outside'", "kept own twin /opaque/new /outside"),
    ] {
        assert_eq!(results(run(&directory, keys, &[])), [printed]);
    }
    assert!(directory.shell("find . -name outside").stdout.is_empty());
    run(&directory, "user = 'absent'", &[]).expect(1, "has no user \"absent\"");
    run(&directory, "start = ['absent']", &[]).expect(1, "absent does not start");
    run(&directory, "mounts = [{target = '/srv/kept', tmpfs = true}]", &[])
        .expect(1, "does not fit the root");
}

#[test]
fn the_page_of_a_sweep_has_the_image_of_each_service() {
    require!(linux_host);
    let directory = with_image();
    run(&directory, "[[roles]]\nname = 'db'\ncount = 1", &[]).expect(0, "");
    seaworthy(&directory, "--system s.toml sweep x.json --seeds 1 --jobs 1 --html s.html").expect(0, "");
    let id = directory.shell("cd cache/seaworthy/images-1; echo */").stdout;
    let row =
        format!(r#"image.tar</span></th><td>db</td><td class="id">{}<"#, id.trim_end_matches(['/', '\n']));
    let page = fs::read_to_string(directory.path("s.html")).unwrap();
    assert!(page.contains(&row) && page.matches("image.tar").count() == 1, "{page}");
}

#[test]
fn the_variables_of_an_image_are_over_ours_and_a_role_can_remove_any() {
    require!(linux_host);
    let role = "[[roles]]\nname = 'db'\ncount = 1\nstart = ['sh', '-c', 'echo = $ROLE ${ID-none} ${WORD-none} $HOME']";
    let directory = with_image();
    assert_eq!(results(run(&directory, role, &[])), ["own 1 $x /home/app"]);
    let unset = format!("{role}\nunset_variables = ['ID', 'WORD', 'HOME', 'PATH']");
    assert_eq!(results(run(&directory, &unset, &[])), ["own none none /home/app"]);
}

#[test]
fn the_volumes_of_an_image_exist_and_keep_their_files_inside_another_mount() {
    require!(linux_host);
    let directory = TestDirectory::new();
    let volumes = r#"{"/a/missing": {}, "/opaque/inner": {}, "/sys/fs/cgroup": {}}"#;
    directory.shell(&format!("VOLUMES='{volumes}'\n{}", include_str!("make_image.sh"))).expect(0, "");
    let keys = "user = 'root'\nmounts = [{target = '/opaque', tmpfs = true}]
        start = 'for file in /a/missing/x /opaque/inner/x /opaque/x; do echo 1 >>$file; echo = $(cat $file); done'";
    assert_eq!(results(run(&directory, keys, &["kill", "restart"])), ["1", "1", "1", "1 1", "1 1", "1"]);
}

#[test]
fn changes_of_the_root_and_of_mounts_are_on_the_disk() {
    require!(linux_host);
    let directory = with_image();
    let keys = r#"user = 'root'
working_dir = '/'
install = 'echo i >>/installed'
mounts = [{target = '/m/bound', source = 'bound'}, {target = '/opaque', volume = 'v'}, {target = '/t', tmpfs = true},
          {target = '/fixed', source = 'bound/file', read_only = true}]
start = '''
if [ -d /srv ]; then
  for file in /srv/kept /m/bound/file /opaque/new /t/x; do echo more >>$file; done
  rm /srv/twin; chown 3:4 /srv/own; mv /srv /moved; sync
  if (: >/fixed) || mv /opaque /o; then exit 1; fi
else
  echo = /moved/* /t/* $(stat -c %u:%g /moved/own; cat /installed /moved/* /m/bound/file /opaque/new /fixed)
fi'''"#;
    let expected = "/moved/kept /moved/own /t/* 3:4 i kept more own real more new more real";
    assert_eq!(results(run(&directory, keys, &["kill", "restart", "crash", "restart"])), [expected; 2]);
    assert_eq!(fs::read(directory.path("bound/file")).unwrap(), b"real\n");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_power_loss_can_undo_a_change_but_keeps_what_the_image_has() {
    require!(linux_host);
    let directory = with_image();
    let keys = "user = '0'\nstart = 'echo = $(cat kept twin); echo more >>kept; rm -f twin'";
    run(&directory, keys, &["crash", "restart"]).expect(0, "/srv/kept");
    let after = |seed| results(seaworthy(&directory, &format!("{RUN} --seed {seed}"))).remove(1);
    let found = Vec::from_iter((1..=10).map(after));
    assert!(found.iter().all(|text| text.starts_with("kept")), "{found:?}");
    for word in ["more", "own"] {
        assert!((1..10).contains(&found.iter().filter(|text| text.contains(word)).count()), "{found:?}");
    }
}

#[test]
fn a_program_is_linked_again_after_a_change_of_its_library() {
    require!(linux_host);
    let keys = "user = '0'\nstart = 'for n in 1 2 3; do id; done; rm /lib*/*/libc.so.6; id || echo = $?'";
    assert_eq!(results(run(&with_image(), keys, &[])), ["127"]);
}

#[test]
fn a_role_has_its_own_root_and_the_health_check_of_its_image() {
    require!(linux_host);
    let directory = with_image();
    let check = r#""Healthcheck": {"Test": ["CMD-SHELL", "test -e kept"]}, "#;
    directory
        .shell(&format!("sed -i 's/.User/{check}&/' config.json; tar rf image.tar config.json"))
        .expect(0, "");
    let keys = "name = 'test'\noperations.ask = 'test ! -e /srv/kept && echo = client >&2'\nroles = [
        {name = 'plain', count = 1, after.boxed = 'ready', start = 'echo = plain $(id -u); sleep 99'},
        {name = 'boxed', count = 1, root = 'image.tar', start = 'echo = boxed $(id -u); sleep 99'}]";
    fs::write(directory.path("s.toml"), keys).unwrap();
    write_scenario(
        &directory,
        r#""cluster": {"nodes": 2}, "workload": {"clients": 1, "think_time": "500ms"}"#,
    );
    let printed = std::collections::BTreeSet::from_iter(results(seaworthy(&directory, RUN)));
    assert_eq!(Vec::from_iter(printed), ["boxed 999", "client", "plain 1000"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_timeout_of_an_images_health_check_counts_unless_a_key_replaces_it() {
    require!(linux_host);
    let with_timeout = |nanoseconds: i64| {
        let directory = with_image();
        let test = r#""Test": ["CMD", "sleep", "0.8"]"#;
        let check = format!(r#""Healthcheck": {{{test}, "Timeout": {nanoseconds}}}, "#);
        directory
            .shell(&format!("sed -i 's/.User/{check}&/' config.json; tar rf image.tar config.json"))
            .expect(0, "");
        directory
    };
    let short = with_timeout(500_000_000);
    let default = with_timeout(0);
    let role = "[[roles]]\nname = 'db'\ncount = 1";
    for (directory, keys, is_ready) in [
        (&short, String::new(), false),
        (&short, "ready_timeout = '3s'".into(), true),
        (&short, role.into(), false),
        (&short, format!("{role}\nready = ['sleep', '0.7']"), false),
        (&short, format!("{role}\nready_timeout = '3s'"), true),
        (&short, format!("ready_timeout = '3s'\n{role}"), true),
        (&default, role.into(), true),
    ] {
        let printed = run(directory, &format!("start = ['sleep', '999']\n{keys}"), &[]).stdout;
        assert_eq!(printed.contains("`ready` has succeeded"), is_ready, "{keys}\n{printed}");
        assert_eq!(printed.contains("is killed at its time limit"), !is_ready, "{keys}\n{printed}");
    }
}

#[test]
fn the_first_process_has_pid_1_at_each_start_unless_it_has_an_init() {
    require!(linux_host);
    let directory = with_image();
    let script =
        "echo = $(($$ == 1)) $PPID $(cat /proc/1/comm); echo always 1 up >/proc/seaworthy; sleep 99; :";
    let list = format!("install = 'true'\nstart = ['sh', '-c', '{script}']");
    assert_eq!(results(run(&directory, &list, &["kill", "restart"])), ["1 0 sh"; 2]);
    for keys in [format!("init = true\n{list}"), format!("start = '{script}'")] {
        assert_eq!(results(run(&directory, &keys, &["kill", "restart"])), ["0 1 sh"; 2], "{keys}");
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn pid_1_adopts_orphans_and_gets_only_the_signals_that_it_handles() {
    require!(linux_host);
    let directory = with_image();
    let run =
        |script: &str, actions| run(&directory, &format!("start = ['sh', '-c', '''{script}''']"), actions);
    let signals = r#"sh -c "kill 1; kill -KILL 1; kill -STOP 1"; kill $$; trap "echo = handled" HUP; kill -HUP 1; echo = alive"#;
    assert_eq!(results(run(signals, &[])), ["handled", "alive"]);
    let orphan = "(sleep 1 & echo $! >orphan); set -- $(cat /proc/$(cat orphan)/stat); echo = $4";
    assert_eq!(results(run(orphan, &[])), ["1"]);
    run("kill -ABRT $$; echo = alive", &[]).expect(1, "was killed by SIGABRT");
    // Node.js has a handler of this kind.
    for script in ["sleep 99; :", r#"trap "trap - TERM; kill $$" TERM; sleep 99 & wait; sleep 99; :"#] {
        run(script, &["stop"]).expect(4, "it ends after SIGTERM");
    }
}

#[test]
fn a_node_stops_by_the_signal_of_its_image() {
    require!(linux_host);
    let keys = r#"start = ['sh', '-c', 'trap "echo = asked; exit" USR1; sleep 100 & wait']"#;
    // The run checks nothing else.
    run(&with_image(), keys, &["stop"]).expect(4, "n1 prints: = asked");
}

#[test]
fn a_failure_repeats_with_another_cache_and_its_pack_without_the_image() {
    require!(linux_host);
    let directory = with_image();
    run(&directory, "entrypoint = ['cat', 'kept', 'absent']", &[]).expect(1, "VIOLATION");
    seaworthy(&directory, "--system s.toml pack -o x.pack").expect(0, "packed");
    let elsewhere = directory
        .shell("rm -r cache; XDG_CACHE_HOME=$PWD/other seaworthy --system s.toml replay")
        .expect(1, "same fingerprint");
    assert!(!elsewhere.stderr.contains("warning"), "{}", elsewhere.stderr);
    directory.shell("rm -r other image.tar s.toml").expect(0, "");
    seaworthy(&directory, "replay x.pack").expect(1, "same violation, same fingerprint");
}

#[test]
fn an_index_may_list_other_things_and_two_images_with_one_short_name() {
    require!(linux_host);
    let directory = with_image();
    let script = r#"set -e; mkdir -p blobs/sha256; echo '<a/>' >blobs/sha256/1; sed s/cmd/other/ config.json >other.json
        echo '{"manifests": [{"mediaType": "application/xml", "digest": "sha256:1"}]}' >index.json
        sed -i 's|}]|}, {"Config": "other.json", "RepoTags": ["docker.io/library/small:1"], "Layers": ["1.tar", "2.tar.gz"]}]|' manifest.json
        tar cf image.tar index.json blobs/sha256/1 manifest.json config.json other.json 1.tar 2.tar.gz"#;
    directory.shell(script).expect(0, "");
    for (name, word) in
        [("localhost/small:1", "cmd "), ("docker.io/library/small:1", "other "), ("small:1", "other ")]
    {
        let printed = results(run(&directory, &format!("image = '{name}'"), &[]));
        assert!(printed[0].starts_with(word), "{name}: {printed:?}");
    }
    run(&directory, "", &[]).expect(2, "contains several images: localhost/small:1, small:1");
}

#[test]
fn a_small_archive_with_very_many_folders_is_refused() {
    require!(linux_host);
    let directory = with_image();
    let script = r#"set -e; deep=$(printf 'a/%.0s' $(seq 2000)); mkdir 3; cd 3; touch $(seq 40)
        tar cf ../1.tar --transform="s,\$,/${deep}b," *; cd ..; tar cf image.tar manifest.json config.json 1.tar 2.tar.gz"#;
    directory.shell(script).expect(0, "");
    run(&directory, "", &[]).expect(2, "contains paths that are nested too deeply");
}

#[test]
fn a_wrong_key_or_archive_is_refused() {
    require!(linux_host);
    let directory = with_image();
    for (keys, message) in [
        ("image = 'other'", "contains no image with this name; it contains: small:1"),
        ("stop_signal = 'SIGNONE'", "there is no signal"),
        ("start = 'x'\ncommand = ['y']", "cannot be combined with"),
        ("mounts = [{target = '/x'}]", "needs exactly one of"),
        ("mounts = [{target = '/x', source = 'absent'}]", "is not a file or folder"),
    ] {
        run(&directory, keys, &[]).expect(2, message);
    }
    directory.shell("mv image.tar good").expect(0, "");
    for (damage, message) in [
        ("head -c 100000 good", "it ends in the middle of"),
        ("LC_ALL=C sed s/home.app/home_app/ good", "its checksum is wrong"),
        ("LC_ALL=C sed s/amd64/arm64/ good", "only for linux/arm64"),
        ("tar c bound", "is not a saved image"),
        ("truncate -s 33G huge; tar c huge | head -c 9999 | gzip", "is too large"),
    ] {
        directory.shell(&format!("{damage} >image.tar")).expect(0, "");
        run(&directory, "", &[]).expect(2, message);
    }
}
