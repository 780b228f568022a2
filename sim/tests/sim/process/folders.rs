//! What the programs of a system file see of its folder, and of the real `/tmp`.

use crate::test_directory::{TestDirectory, json};
use std::fs;

/// A folder in `parent`, with the scenario `x.json` and the system file `checkout/test/s.toml`. `prepare` runs in `checkout/test`.
pub(super) fn checkout(parent: &str, prepare: &str, keys: &str) -> TestDirectory {
    let directory = TestDirectory { dir: tempfile::tempdir_in(parent).unwrap() };
    directory.shell(&format!("set -e; mkdir -p checkout/test; cd checkout/test; {prepare}")).expect(0, "");
    let keys = keys.replace("REAL", directory.dir.path().to_str().unwrap());
    fs::write(directory.path("checkout/test/s.toml"), format!("name = 'test'\n{keys}")).unwrap();
    fs::write(directory.path("x.json"), r#"{"name": "x", "claim": "It works.", "duration": "1s"}"#).unwrap();
    directory
}

pub(super) const RUN: &str = "--system checkout/test/s.toml run x.json";

#[test]
fn a_file_that_receives_our_output_is_not_among_the_files_of_a_run() {
    require!(linux_host);
    let directory = checkout("/tmp", "echo 1 >kept", "start = 'ls; exit 1'");
    directory.shell(&format!("seaworthy {RUN} >checkout/test/output.txt")).expect(1, "");
    let report = fs::read_to_string(directory.path("checkout/test/output.txt")).unwrap();
    assert!(report.contains("kept") && !report.contains("output.txt"), "{report}");
}

#[test]
fn a_run_is_the_same_in_each_folder_and_its_report_has_the_real_paths() {
    require!(linux_host);
    let start = "start = 'ls -lai; d=$PWD; while [ $d ]; do [ ! -e $d/absent ]; d=${d%/*}; done; cd ..; cat $PWD/a $PWD/b'";
    let fingerprints =
        [("/tmp", "x"), ("/var/tmp", "a/much/deeper/f\"older"), ("/dev/shm", "y")].map(|(parent, name)| {
            let directory = checkout(parent, "echo 1 >../a", start);
            directory.shell(&format!(
                "mkdir -p '{name}'; mv -T checkout '{name}'; mv '{name}'/{{test,{}}}",
                name.len()
            ));
            let run = format!("--system {name}/{}/s.toml run x.json", name.len());
            directory
                .run(&run)
                .expect(1, &format!("cat: {}/b: No such file", directory.path(name).display()));
            directory.artifact()
        });
    assert!(fingerprints.iter().all(|one| *one == fingerprints[0]), "{fingerprints:?}");
}

#[test]
fn absolute_paths_and_paths_through_the_root_lead_to_the_same_files() {
    require!(linux_host);
    for parent in ["/tmp", "/dev/shm"] {
        let start = "start = 'cat REAL/checkout/test/a ../test/a ../../../../../../etc/hostname | xargs'";
        checkout(parent, "echo 1 >a", start).run(&format!("{RUN} --trace")).expect(0, "1 1 n1");
    }
}

#[test]
fn an_image_moves_with_its_folder() {
    require!(linux_host);
    let prepare = "mkdir image; cp --parents /bin/sh $(ldd /bin/sh | grep -o '/[^ ]*') image; echo 1 >a";
    let [one, other] = ["/tmp", "/var/tmp"].map(|parent| {
        let directory = checkout(parent, prepare, "root = 'image'\nstart = 'echo /* /tmp/*; read x <a'");
        json(&directory.run(&format!("{RUN} --format json")).expect(0, "").stdout)["fingerprint"].take()
    });
    assert!(one.is_string() && one == other, "{one} {other}");
    checkout("/tmp", prepare, "root = 'image'\nstart = 'read x <REAL/checkout/test/a'")
        .run(RUN)
        .expect(0, "");
}

#[test]
fn programs_in_the_real_tmp_show_and_leftovers_do_not() {
    require!(linux_host);
    let program = "mkdir $T/bin; cp /bin/true $T/bin/mine";
    for (prepare, start, code, text) in [
        ("echo 7 >$T/pid", "[ ! -e $T ]; mkdir $T; echo 8 >$T/pid", 0, "is hidden"),
        (program, "PATH=$T/bin; mine", 0, ""),
        (program, "rm -r $T; mkdir $T; echo 8 >$T/pid", 0, ""),
        (program, "[ -d $T ]; echo 8 >$T/pid", 3, "which exists on the real machine"),
        ("echo true >$T/a.sh; echo 'cd $T; . ./a.sh' >b", "sh -e b", 0, ""),
        ("touch $T/a.conf", "cat $T/a.conf", 0, ""),
        ("touch $T/a; ln -s $T link", "cat link/a", 0, ""),
    ] {
        for parent in ["/tmp", "/var/tmp"] {
            let other = tempfile::tempdir_in(parent).unwrap();
            let [prepare, start] =
                [prepare, start].map(|text| text.replace("$T", other.path().to_str().unwrap()));
            checkout("/tmp", &prepare, &format!("start = '{start}'"))
                .run(&format!("{RUN} --trace"))
                .expect(code, text);
            assert_eq!(other.path().read_dir().unwrap().count(), 1);
        }
    }
}

#[test]
fn an_assertion_names_the_real_path_and_keeps_its_fingerprint() {
    require!(linux_host);
    let [one, other] = ["/tmp", "/var/tmp"].map(|parent| {
        let directory =
            checkout(parent, "true", "start = 'echo always false it reads: $PWD/a >/proc/seaworthy'");
        directory.run(RUN).expect(1, directory.path("checkout/test/a").to_str().unwrap());
        directory.artifact()
    });
    assert_eq!(one, other);
}
