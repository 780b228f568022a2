//! The commands of `post_start`.

use super::machine::results;
use super::services::{services, timeline};
use super::system_files::run;

const SERVER: &str = "start = 'echo = server; sleep 999'";

#[test]
fn they_run_in_order_before_the_health_check_and_the_nodes_that_wait() {
    require!(linux_host);
    let hooks = "post_start = [
        { command = 'sleep 3; echo = $(id -u) $HOME $PWD $A', user = 'root', working_dir = '/etc', variables.A = '$ID' },
        { command = ['sh', '-c', 'echo = $(id -u) $PWD $A'] }]";
    let db = format!(
        "{SERVER}\nuser = '7'\nworking_dir = '/tmp'\nvariables.A = 'role'\nready = 'echo = checked >/proc/1/fd/1'\n{hooks}"
    );
    let directory = services(
        "",
        &[
            ("db", &db),
            ("app", "after = { db = 'started' }\nstart = 'echo = app; echo always 1 up >/proc/seaworthy'"),
        ],
    );
    assert_eq!(
        results(run(&directory, &timeline(2, &[]), "--without liveness.health")),
        ["server", "0 /root /etc $ID", "7 /tmp role", "app", "checked"]
    );
}

#[test]
fn a_restart_repeats_them_only_if_they_have_never_succeeded_or_the_disk_is_blank() {
    require!(linux_host);
    let keys = format!(
        "{SERVER}\npost_start = [{{ command = 'echo = begun; sleep 2; echo = done; echo always 1 ran >/proc/seaworthy' }}]"
    );
    let actions =
        [(1, r#""kill": [1]"#), (2, r#""restart": [1]"#), (5, r#""crash": [1]"#), (6, r#""restart": [1]"#)];
    let printed = |keys: &str| {
        results(run(&services("", &[("db", keys), ("other", "")]), &timeline(2, &actions), "")).join(" ")
    };
    assert_eq!(printed(&keys), "server begun server begun done server");
    assert_eq!(printed(&format!("disk = false\n{keys}")), "server begun server begun done server begun done");
}

#[test]
fn one_that_fails_or_hangs_is_reported() {
    require!(linux_host);
    for (hook, code, text) in [
        ("command = 'echo no bucket; exit 3'", 1, "no bucket (in `post_start`)"),
        ("command = 'sleep 9999'", 1, "db has not finished its `post_start`"),
        ("command = ['absent']", 1, "absent does not start"),
        ("command = []", 2, "`command` is empty"),
        ("command = 'true', working_dir = 'a'", 2, "this path is not absolute"),
        ("command = 'true', user = 'root'", 2, "have only one user"),
    ] {
        let db = format!("post_start = [{{ {hook} }}]");
        let directory = services("", &[("db", &db), ("app", "after = { db = 'started' }")]);
        run(&directory, &timeline(2, &[]), "").expect(code, text);
    }
    let unknown = services("", &[("db", "user = '7'\npost_start = [{ command = 'true', user = 'absent' }]")]);
    run(&unknown, &timeline(1, &[]), "").expect(1, "has no user \"absent\"");
}
