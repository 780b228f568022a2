//! A suite that fails after the faults and then passes: which of these failures a fault explains.

use super::test_commands::Suite;

const KILL_DATABASE: &str = r#"{"kill": [1]}"#;
const KILL_API: &str = r#"{"kill": [2]}"#;
const PAUSE_API: &str = r#"{"pause": 2, "for": "100ms"}"#;

const FILE: &str = r#"
name = "shop"

[[roles]]
name = "db"
count = 1
start = "exec perl db.pl"

[[roles]]
name = "api"
count = 1
start = "sleep 1; exec perl api.pl"

[[roles]]
name = "tester"
count = 1
start = "sleep 2; echo ready >/proc/seaworthy"
suite = "tests/helper_suite"
"#;

const DATABASE: &str = r#"
use IO::Socket::INET;
$listener = IO::Socket::INET->new(LocalPort => 7000, Listen => 9, ReuseAddr => 1);
while (1) { $client = $listener->accept or next; fork or do { print $client "ok\n" while <$client>; exit } }"#;

/// It keeps two connections to the database. `$count` counts the requests since its start.
const API: &str = r#"
use IO::Socket::INET; use IO::Select; $SIG{PIPE} = "IGNORE";
$restarted = -e "/data/started"; open F, ">/data/started";
sub connected { IO::Socket::INET->new("db:7000") }
sub query { my $db = $pool[$count % 2] ||= connected(); print $db "get\n"; <$db> or $pool[$count % 2] = undef }
sub close_dead { for (@pool) { close $_ if $_ && $_->opened && IO::Select->new($_)->can_read(0) } }
@pool = (connected(), connected());
$listener = IO::Socket::INET->new(LocalPort => 7000, Listen => 9, ReuseAddr => 1);
while (1) {
    IO::Select->new($listener)->can_read(0.5) or do { IDLE; next };
    $client = $listener->accept or next; $count++;
    print $client ((CHECK) ? "ok\n" : "wrong\n"); close $client;
}"#;

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_failure_is_excused_only_by_a_broken_connection_or_by_time() {
    require!(linux_host);
    let excused = "excused as recovery";
    let unexplained = "neither a broken connection nor the time to recover explains";
    for (fault, check, idle, code, text) in [
        (KILL_DATABASE, "query()", "", 0, excused),
        (r#"{"crash": [1]}"#, "query()", "", 0, excused),
        (r#"{"stop": 1}"#, "query()", "", 0, excused),
        // The pool closes a dead connection at once, but still hands it out.
        (KILL_DATABASE, "query()", "close_dead()", 0, excused),
        (KILL_API, "!$restarted || $^T + 16 < time", "", 0, excused),
        (KILL_API, "!$restarted || $count != 1", "", 1, unexplained),
        (PAUSE_API, "$count != 3", "", 3, "also fails without any fault"),
        // The first two failures meet dead connections, but the third does not.
        (KILL_DATABASE, "query() && $count != 7", "", 3, "also fails without any fault"),
    ] {
        let suite = Suite::new(FILE, &[("helper_suite", "read answer </dev/tcp/api/7000; [ $answer = ok ]")]);
        std::fs::write(suite.0.path("db.pl"), DATABASE).unwrap();
        std::fs::write(suite.0.path("api.pl"), API.replace("CHECK", check).replace("IDLE", idle)).unwrap();
        suite.scenario(&[(3, "suite"), (12, fault)]).0.replace("x.json", r#""nodes": 2"#, r#""nodes": 3"#);
        suite.expect("sweep x.json --seeds 1", code, &[text]);
        if code == 1 {
            suite.expect("replay", 1, &[text]);
        }
    }
}
