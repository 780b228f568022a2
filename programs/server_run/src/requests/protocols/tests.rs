use super::plain_text::{Answer, read_reply, read_request};
use super::sql::{SqlKind, statements};
use super::*;

/// A connection, with the label and the outcome of each write.
struct Session {
    database: Database,
    writes: Vec<(String, Outcome)>,
    statements: Vec<Statement>,
}

impl Session {
    fn postgres() -> Self {
        let startup = b"\0\0\0\x09\0\x03\0\0\0";
        let mut session = Self::of(startup);
        session.send(startup).reply(&[message(b'R', "\0\0\0\0"), message(b'Z', "I")].concat());
        session
    }

    fn of(first_data: &[u8]) -> Self {
        Self { database: Database::of(first_data, 1).unwrap(), writes: Vec::new(), statements: Vec::new() }
    }

    /// The data arrives byte by byte, because a packet can end anywhere.
    fn feed(&mut self, data: &[u8], read: fn(&mut Database, &[u8], &mut Decoded)) -> &mut Self {
        let mut decoded = Decoded { first_number: self.writes.len(), ..Decoded::default() };
        data.chunks(1).for_each(|byte| read(&mut self.database, byte, &mut decoded));
        self.writes.extend(decoded.changes.into_iter().map(|change| (change.label, Outcome::Sent)));
        decoded.committing.into_iter().for_each(|number| self.writes[number].1 = Outcome::Possible);
        decoded.outcomes.into_iter().for_each(|(number, outcome)| self.writes[number].1 = outcome);
        self.statements.extend(decoded.statements);
        self
    }

    fn send(&mut self, data: &[u8]) -> &mut Self {
        self.feed(data, Database::read_request)
    }

    fn reply(&mut self, data: &[u8]) -> &mut Self {
        self.feed(data, Database::read_reply)
    }

    /// A simple query, and its reply: a tag or `!` for each statement, and the state of the transaction.
    fn query(&mut self, sql: &str, tags: &[&str], state: &str) -> &mut Self {
        self.send(&message(b'Q', &format!("{sql}\0"))).answer(tags, state)
    }

    fn answer(&mut self, tags: &[&str], state: &str) -> &mut Self {
        for tag in tags {
            self.reply(&message(if *tag == "!" { b'E' } else { b'C' }, &format!("{tag}\0")));
        }
        self.reply(&message(b'Z', state))
    }

    fn outcomes(&self) -> Vec<Outcome> {
        self.writes.iter().map(|(_, outcome)| *outcome).collect()
    }
}

fn message(kind: u8, body: &str) -> Vec<u8> {
    [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body.as_bytes()].concat()
}

fn command(words: &str) -> Vec<u8> {
    let strings = String::from_iter(words.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())));
    format!("*{}\r\n{strings}", words.split(' ').count()).into_bytes()
}

#[test]
fn a_write_in_sql_is_named_by_its_verb_and_its_table() {
    for (sql, label) in [
        ("insert into orders(id) values ('update x set y; --')", Some("INSERT INTO orders")),
        (
            "-- name: Pay\n/* é */ UPDATE \"shop\".\"users\" AS u SET \"paid\"=$1",
            Some("UPDATE shop.users SET paid"),
        ),
        (
            "WITH j AS (SELECT id FROM jobs FOR UPDATE SKIP LOCKED) DELETE FROM ONLY jobs",
            Some("DELETE FROM jobs"),
        ),
        ("INSERT INTO t VALUES ($a$;$a$) ON CONFLICT (k) DO UPDATE SET v = 1", Some("INSERT INTO t")),
        ("COPY items FROM STDIN", Some("COPY items")),
        ("COPY items TO STDOUT", None),
        ("SELECT * FROM jobs FOR UPDATE", None),
        ("UPDATE 'unfinished", None),
    ] {
        let [statement] = &statements(sql)[..] else { panic!("{sql} is one statement") };
        let is_write = matches!(statement.kind, SqlKind::Writes(_));
        assert_eq!(is_write.then_some(statement.label.as_str()), label, "{sql}");
    }
}

#[test]
fn postgresql_commits_a_write_with_its_query_or_with_its_transaction() {
    use Outcome::*;
    let mut session = Session::postgres();
    session.query("INSERT INTO a VALUES (1); UPDATE b SET n = 1", &["INSERT 0 1", "UPDATE 0"], "I");
    session.query("INSERT INTO a VALUES (2); INSERT INTO b VALUES (2)", &["INSERT 0 1", "!"], "I");
    assert_eq!(session.outcomes(), [Done, NoEffect, Refused, Refused]);

    let mut session = Session::postgres();
    session.query("BEGIN; INSERT INTO a VALUES (1)", &["BEGIN", "INSERT 0 1"], "T");
    session.query("SAVEPOINT s; DELETE FROM b", &["SAVEPOINT", "DELETE 10"], "T");
    assert_eq!(session.outcomes(), [Sent, Sent]);
    session.query("ROLLBACK TO SAVEPOINT S", &["ROLLBACK"], "T").send(&message(b'Q', "commit\0"));
    assert_eq!(session.outcomes()[0], Possible);
    assert_eq!(session.writes[1].0, "DELETE FROM b");
    assert_eq!(session.answer(&["COMMIT"], "I").outcomes()[0], Done);
    assert_eq!(session.statements.last().unwrap().text, "COMMIT (INSERT INTO a, DELETE FROM b)");

    let mut session = Session::postgres();
    session.query("BEGIN; INSERT INTO a VALUES (1); SELECT 1 / 0", &["BEGIN", "INSERT 0 1", "!"], "E");
    assert_eq!(session.query("COMMIT", &["ROLLBACK"], "I").outcomes(), [Refused]);
}

#[test]
fn a_statement_may_make_several_writes_of_which_its_tag_counts_one() {
    use Outcome::*;
    for (sql, tag, expected) in [
        (
            "WITH o AS (INSERT INTO orders VALUES (1)) UPDATE stock SET n = n - 1 WHERE 0 < n",
            "UPDATE 0",
            &[("INSERT INTO orders", Done), ("UPDATE stock SET n = n - …", NoEffect)][..],
        ),
        (
            "WITH a(id) AS MATERIALIZED (SELECT (1)), d AS (DELETE FROM jobs RETURNING *) INSERT INTO old SELECT * FROM d",
            "INSERT 0 0",
            &[("DELETE FROM jobs", NoEffect), ("INSERT INTO old", NoEffect)],
        ),
        (
            "WITH j AS (UPDATE jobs SET a = 1 RETURNING *) SELECT * FROM j",
            "SELECT 0",
            &[("UPDATE jobs SET a", NoEffect)],
        ),
        ("WITH j AS (SELECT call, truncate FROM t) SELECT * FROM j", "SELECT 1", &[]),
        (
            "DO $a$ BEGIN INSERT INTO a VALUES ('x;'); IF found THEN UPDATE b SET n = 1; END IF; END $a$",
            "DO",
            &[("INSERT INTO a", Done), ("UPDATE b SET n", Done)],
        ),
        ("DO LANGUAGE plpgsql 'BEGIN DELETE FROM a; END'", "DO", &[("DELETE FROM a", Done)]),
        ("DO $$ BEGIN PERFORM 1 FROM a FOR UPDATE; RAISE NOTICE 'delete from a'; END $$", "DO", &[]),
    ] {
        let mut session = Session::postgres();
        let writes = session.query(sql, &[tag], "I").writes.iter().map(|(label, it)| (label.as_str(), *it));
        assert_eq!(Vec::from_iter(writes), expected, "{sql}");
    }
}

#[test]
fn a_prepared_statement_writes_only_when_it_is_executed() {
    let mut session = Session::postgres();
    session.send(&[message(b'P', "s1\0INSERT INTO a VALUES ($1)\0\0\0"), message(b'S', "")].concat());
    session.reply(&message(b'1', "")).answer(&[], "I");
    assert_eq!(session.writes, []);
    let execution = [message(b'B', "\0s1\0\0\0"), message(b'E', "\0\0\0\0\0"), message(b'S', "")].concat();
    session.send(&execution).reply(&message(b'D', "a row")).answer(&["INSERT 0 1"], "I").send(&execution);
    assert_eq!(session.outcomes(), [Outcome::Done, Outcome::Possible]);
    assert_eq!(session.statements.last().unwrap().text, "INSERT INTO a VALUES");
}

#[test]
fn a_statement_accumulates_if_it_adds_rows_or_builds_on_the_old_value() {
    for (sql, accumulates) in [
        ("UPDATE a SET n = COALESCE(n, 0) + 1", true),
        ("UPDATE a SET at = now(), attempts = 1 + a.attempts WHERE id = 1", true),
        ("UPDATE a SET n = m - 1 WHERE n = 2 RETURNING n", false),
        ("INSERT INTO a VALUES (1) ON CONFLICT DO NOTHING", true),
        ("INSERT INTO a (\"update\") VALUES (1)", true),
        ("INSERT INTO a SELECT * FROM b FOR UPDATE", true),
        ("MERGE INTO a USING b ON a.k = b.k WHEN MATCHED THEN UPDATE SET n = 1", false),
        ("INSERT INTO a VALUES (1) ON CONFLICT (k) DO UPDATE SET n = excluded.n + 1", false),
    ] {
        let SqlKind::Writes(writes) = statements(sql).remove(0).kind else { panic!("{sql} writes") };
        assert_eq!(writes[0].change.nature.accumulates(), accumulates, "{sql}");
    }
}

#[test]
fn postgresql_ignores_a_sync_during_a_copy() {
    let mut session = Session::postgres();
    let copy =
        [message(b'P', "\0COPY a FROM STDIN\0\0\0"), message(b'B', "\0\0\0\0"), message(b'E', "\0\0\0\0\0")];
    session.send(&copy.concat()).send(&message(b'S', "")).reply(&message(b'G', ""));
    session
        .send(&[message(b'd', "1\n"), message(b'c', ""), message(b'S', "")].concat())
        .answer(&["COPY 1"], "I");
    session.query("BEGIN", &["BEGIN"], "T").query("INSERT INTO b VALUES (1)", &["INSERT 0 1"], "T");
    assert_eq!(session.query("ROLLBACK", &["ROLLBACK"], "I").outcomes(), [Outcome::Done, Outcome::Refused]);
}

#[test]
fn postgresql_with_tls_is_unreadable() {
    let request = b"\0\0\0\x08\x04\xd2\x16\x2f";
    assert!(Session::of(request).send(request).reply(b"S").database.is_encrypted());
    assert!(!Session::of(request).send(request).reply(b"N").database.is_encrypted());
}

#[test]
fn redis_carries_out_a_transaction_with_its_exec() {
    use Outcome::*;
    let mut session = Session::of(b"*1\r\n");
    for words in ["STRLEN order:1", "SET lock:7 1 NX PX 900", "HGETALL a", "hset order:7 a 1", "LPOP jobs"] {
        session.send(&command(words));
    }
    session.reply(b":7\r\n+OK\r\n*2\r\n$3\r\na\r\n\r\n%1\r\n+k\r\n:1\r\n:1\r\n$-1\r\n");
    assert_eq!(session.writes, [("HSET order:*".to_owned(), Done), ("LPOP jobs".to_owned(), NoEffect)]);
    session.send(&[command("MULTI"), command("RPUSH jobs 7")].concat()).reply(b"+OK\r\n+QUEUED\r\n");
    assert_eq!(session.outcomes()[2], Sent);
    assert_eq!(session.send(&command("EXEC")).outcomes()[2], Possible);
    assert_eq!(session.reply(b"*1\r\n:1\r\n").outcomes()[2], Done);
}

#[test]
fn a_reply_of_redis_means_what_its_command_makes_it_mean() {
    use Outcome::*;
    for (words, reply, expected) in [
        ("EVAL redis.call('hset',KEYS[1],1,1) 1 a", "$-1", Some(("EVAL a", Done))),
        ("EVAL redis.call(ARGV[1],KEYS[1]) 1 a incr", "$-1", Some(("EVAL a", Done))),
        ("EVAL redis.pcall('del',KEYS[1]) 1 a", "$-1", Some(("EVAL a", Done))),
        ("EVAL redis.call('get',KEYS[1]) 1 a", "$-1", None),
        ("EVAL calls=redis.call('get','recall') 1 a", "$-1", None),
        ("EVALSHA 00 1 a", "-NOSCRIPT No matching script.", Some(("EVAL a", Refused))),
        (
            "EVALSHA 00 1 a",
            "-ERR value is not an integer script: 00, on @user_script:1.",
            Some(("EVAL a", Possible)),
        ),
        ("GETSET a 1", "$-1", Some(("GETSET a", Done))),
        ("SET a 1 GET", "_", Some(("SET a", Done))),
        ("SET a 1 XX GET", "$-1", Some(("SET a", NoEffect))),
        ("SET a 1 NX GET", "$-1", Some(("SET a", Done))),
        ("SET a 1 NX GET", "$1\r\n2", Some(("SET a", NoEffect))),
        ("SET a 1 NX", "$-1", Some(("SET a", NoEffect))),
        ("DEL a", ":0", Some(("DEL a", NoEffect))),
        ("HSET a b 1", ":0", Some(("HSET a", Done))),
        ("ZPOPMIN a", "*0", Some(("ZPOPMIN a", NoEffect))),
        ("BLMPOP 0 1 a LEFT", "*-1", Some(("BLMPOP a", NoEffect))),
        ("XREADGROUP GROUP g c STREAMS a >", "*-1", Some(("XREADGROUP a", NoEffect))),
        ("BITFIELD a GET u8 0", "*1\r\n:0", None),
        ("SORT a", "*0", None),
    ] {
        let mut session = Session::of(b"*1\r\n");
        session.send(&command(words)).reply(format!("{reply}\r\n").as_bytes());
        assert_eq!(session.writes.first().map(|(label, it)| (label.as_str(), *it)), expected, "{words}");
    }
}

#[test]
fn each_command_that_redis_lists_as_a_write_is_one_unless_it_leaves_no_lasting_data() {
    // The reply of Redis 7.0.15 to `ACL CAT write`.
    let is_read = |name: &&str| {
        let words = format!("{} a b STORE SET PERSIST", name.replace('|', " "));
        Session::of(b"*1\r\n").send(&command(&words)).writes.is_empty()
    };
    let reads = Vec::from_iter(include_str!("redis_writes.txt").lines().filter(is_read));
    assert_eq!(reads.join(" "), "function|delete function|flush function|load function|restore pfdebug");
}

#[test]
fn an_http_request_is_named_by_its_path_and_its_operation() {
    for (line, body, kind, writes) in [
        ("PUT /v1/orders/17/items?a=1", "", "PUT /v1/orders/#/items", true),
        ("GET /orders", "", "GET /orders", false),
        ("POST /orders/_search", "", "POST /orders/_search", true),
        ("POST /rpc", r#"{"method":"getOrCreate"}"#, "POST /rpc getOrCreate", true),
        ("POST /payments", r#"{"method": "card"}"#, "POST /payments", true),
        ("POST /", r#"{"jsonrpc": "2.0", "method": "Bank.charge"}"#, "POST / Bank.charge", true),
        ("POST /graphql", r#"{"query": "mutation($n: Int) {\n  pay(n: $n) }"}"#, "POST /graphql pay", true),
        ("POST /graphql", r#"{"query": "{ balance }"}"#, "POST /graphql balance", false),
        ("POST /graphs", r#"{"query": "{ balance }"}"#, "POST /graphs", false),
        ("POST /graphs", r#"{"query": "query Mine { balance }"}"#, "POST /graphs", false),
        ("POST /alerts", r#"{"query": "up{job}"}"#, "POST /alerts", true),
        ("PUT /graphs/7", r#"{"query": "{ balance }"}"#, "PUT /graphs/#", true),
    ] {
        let text = read_request(format!("{line} HTTP/1.1\r\nHost: a\r\n\r\n{body}").as_bytes()).unwrap();
        assert_eq!((text.kind.as_str(), text.change.is_some()), (kind, writes));
    }
    assert_eq!(read_request(b"\x16\x03\x01\x02\0"), None);
}

#[test]
fn an_error_in_the_body_of_a_reply_is_no_success() {
    for (status, body, answer) in [
        (100, "", None),
        (201, r#"{"error": null}"#, Some(Answer::Success)),
        (200, r#"{"errors": [{}]}"#, Some(Answer::Refusal)),
        (409, "", Some(Answer::Refusal)),
        (503, "", Some(Answer::Error)),
    ] {
        assert_eq!(read_reply(format!("HTTP/1.1 {status} X\r\n\r\n{body}").as_bytes()), answer);
    }
}
