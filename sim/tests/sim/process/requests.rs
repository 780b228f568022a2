//! The mistakes in the requests of a system file. The tests of the host show what valid ones do.

use super::system_files::system;

#[test]
fn a_mistake_in_a_request_is_named_at_its_line() {
    require!(linux_host);
    for (line, text) in [
        ("operations.write.htp = 'PUT /'", "write `http`"),
        ("operations.write = { http = 'PUT /', redis = 'SET' }", "exactly one of"),
        ("operations.write.http = '/$KEY'", "does not begin with a method"),
        ("operations.write.http = 'PUT https://$IP/'", "do not support TLS"),
        ("connection.tls = true", "do not support TLS"),
        ("operations.write.http = 'PUT http://$IP:81/'", "`connection.port`"),
        ("operations.write.redis = 'SET $KEY $VALEU'", "write `$VALUE`"),
        ("operations.write.redis = 'SET \"$KEY'", "is not closed"),
        ("operations.write = { redis = 'SET', json = '1' }", "only for `http`"),
        ("operations.write = { http = 'PUT /', json = '{v: $VALUE}' }", "is not JSON"),
        ("operations.write = { http = 'PUT /', body = '[\"$VALUE\"]' }", "use `json` instead"),
        ("operations.write = { http = 'PUT /', answer = '.v' }", "answer = \"/items/0/value\""),
        ("operations.write = { http = 'PUT /', error = ['/error', 'message'] }", "needs a JSON Pointer"),
        ("operations.write = { http = 'PUT /', mismatch = [412] }", "it applies only to: cas"),
        ("operations.write.postgresql = 'insert into t_$KEY'", "a part of a name"),
        ("operations.write.postgresql = 'do $$ $KEY $$'", "cannot stand within"),
        ("operations.write.postgresql = 'select $1'", "no number"),
        ("connection.headers.Token = '$TOKEN'", "no variable `$TOKEN`"),
        ("leads.redis = '$ACCESSES'", "no variable `$ACCESSES`"),
    ] {
        let keys = format!("{line}\ncluster_sizes = [1]\nstart = 'true'\noperations.read.http = 'GET /$KEY'");
        let printed = system(&keys).run("sweep").text();
        assert!(printed.contains(text) && printed.contains("seaworthy.toml:2:"), "{printed}");
    }
}

#[test]
fn an_assertion_may_have_the_name_of_a_key_that_takes_no_text() {
    require!(linux_host);
    system("start = 'true'\nforbidden_lines.connection = 'lost'").run("list properties").expect(0, "");
}

#[test]
fn the_check_suspects_a_read_that_never_finds_a_value() {
    require!(linux_host);
    let keys = "cluster_sizes = [1]\nworkloads = ['register']\nstart = 'sleep 1000'\noperations = { read = 'true', write = 'true' }";
    let printed = system(keys).run("process check").text();
    assert!(printed.contains("No read found a value"), "{printed}");
}

#[test]
fn the_check_shows_why_leads_has_never_succeeded() {
    require!(linux_host);
    let keys = "cluster_sizes = [1]\nstart = 'echo unrelated; sleep 1000'\nleads = 'echo replica; exit 3'";
    let printed = system(keys).run("process check").text();
    let (_, reasons) = printed.split_once("`leads` did not succeed on any node").expect(&printed);
    assert!(reasons.lines().nth(1).unwrap().ends_with("it exits with 3: replica"), "{printed}");
}

#[test]
fn the_check_tries_to_add_and_to_remove_a_member() {
    require!(linux_host);
    for (remove, result) in [("true", "ok       members"), ("false", "was unable to remove n2")] {
        let keys = format!(
            "cluster_sizes = [1]\nstart = 'exec sleep 1000'\nmembers = {{ add = 'true', remove = '{remove}' }}"
        );
        system(&keys).run("process check").expect(0, result);
    }
}

#[test]
fn no_hint_suggests_the_opposite() {
    require!(linux_host);
    let directory = system("start = 'true'\nsupported_faults = ['kill']\nmin_nodes_down = 1");
    let printed = directory.run("sweep").expect(2, "unknown key `supported_faults`").text();
    assert!(!printed.contains("write `"), "{printed}");
    assert!(!directory.run("sweep --min-failures 1").expect(2, "").text().contains("--max-failures"));
}
