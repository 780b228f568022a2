//! What hosts skip under `host_shortcuts`, and what they must not.

use super::system_files::{run, system};
use std::fs;

/// A timeline that kills and restarts the node once a second.
fn restarts(count: u64) -> String {
    let event = |second| {
        format!(
            r#"{{"at": "{second}s", "do": {{"kill": [1]}}}}, {{"at": "{second}.1s", "do": {{"restart": [1]}}}}"#
        )
    };
    Vec::from_iter((1..=count).map(event)).join(", ")
}

#[test]
fn a_restart_uses_the_library_that_is_on_the_disk() {
    require!(linux_host);
    let start = r#"
        echo >>/data/starts; /opt/app/version
        if [ $(wc -l </data/starts) = 3 ]; then cp /opt/app/new.so /opt/app/next; mv /opt/app/next /opt/app/libversion.so; fi
        sleep 9"#;
    let directory = system(&format!(
        "cluster_sizes = [1]\nmounts = [{{ target = '/opt/app', source = 'app' }}]\nstart = '''{start}'''"
    ));
    fs::create_dir(directory.path("app")).unwrap();
    let build = r#"cd app && echo 'int version() { return V; }' >library.c
        cc -shared -DV=1 -o libversion.so library.c && cc -shared -DV=2 -o new.so library.c
        echo 'int version(), printf(const char *, ...); int main() { printf("version %d\n", version()); }' |
            cc -x c -o version - -L. -lversion -Wl,-rpath,/opt/app"#;
    directory.shell(build).expect(0, "");
    let fields = format!(r#""host_shortcuts": true, "duration": "5s", "timeline": [{}]"#, restarts(4));
    let trace = run(&directory, &fields, "").stdout;
    let versions = trace.lines().filter_map(|line| line.split_once("prints: version "));
    assert_eq!(String::from_iter(versions.map(|(_, version)| version)), "11122", "{trace}");
}

#[test]
fn the_leader_is_polled_rarely_but_is_known_when_an_action_needs_it() {
    require!(linux_host);
    // The second node takes over after 10 s. A new complaint of `leads` goes into the log.
    let directory = system(
        r#"cluster_sizes = [2]
        start = 'echo 1 >/run/leader; sleep 10; echo 2 >/run/leader; sleep 99'
        leads = 'echo polled at $(date +%s%N) >&2; [ $(cat /run/leader) = $ID ]'"#,
    );
    let polls = |shortcuts: bool| {
        let fields = format!(
            r#""host_shortcuts": {shortcuts}, "cluster": {{"nodes": 2}}, "duration": "12s",
            "timeline": [{{"at": "10.6s", "do": {{"kill": ["leader"]}}}}]"#
        );
        let trace = run(&directory, &fields, "").stdout;
        assert!(trace.contains("n2 crashed") && !trace.contains("n1 crashed"), "{trace}");
        trace.matches("polled at").count()
    };
    let [rare, usual] = [true, false].map(polls);
    assert!(0 < rare && 4 * rare < usual, "{rare} and {usual}");
}
