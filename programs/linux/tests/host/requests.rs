//! How the host of a client sends requests. Each test plays the server.

use crate::simulator::Host;
use seaworthy_wire::host::{Call, HostEvent, StreamError};
use serde::Deserialize;
use serde_json::{Value, json};

const REDIS: &str = "read.redis = 'GET $KEY'\nwrite = { redis = 'SET $KEY $VALUE', refused = ['READONLY'] }";
const HTTP: &str = "read.http = 'GET /kv/$KEY'\nwrite = { http = 'PUT /kv/$KEY', body = '$VALUE' }";

struct Client {
    host: Host,
    /// The node and the port of each connection so far.
    connections: Vec<(u64, u16)>,
    /// The stream number of the last connection.
    stream: u64,
    sent: Vec<u8>,
    is_listening: bool,
}

impl Client {
    fn new(operations: &str) -> Self {
        let keys = format!("has_workloads = true\nclient_timeout = 1_000_000\n[operations]\n{operations}");
        let mut host = Host::of_file(&keys, 101, json!({}));
        host.receive();
        Self { host, connections: Vec::new(), stream: 0, sent: Vec::new(), is_listening: true }
    }

    fn step(&mut self, input: Value) -> &mut Self {
        self.host.send(input);
        self.host.receive();
        for call in std::mem::take(&mut self.host.run.calls) {
            match Call::deserialize(call).unwrap() {
                Call::Connect { stream, to, port, .. } => {
                    self.connections.push((to.number(), port));
                    self.stream = stream;
                    let refusal = HostEvent::Failed { stream, error: StreamError::Refused };
                    self.event(if self.is_listening { HostEvent::Connected { stream } } else { refusal });
                }
                Call::Send { data, .. } => self.sent.extend(data),
                _ => {}
            }
        }
        self
    }

    fn event(&mut self, event: HostEvent) -> &mut Self {
        self.step(json!({"type": "events", "events": [event]}))
    }

    fn ask(&mut self, command: Value) -> &mut Self {
        self.sent.clear();
        self.step(
            json!({"type": "request", "token": 1, "client": 1, "sequence": 1, "to": 1, "command": command}),
        )
    }

    fn read(&mut self) -> &mut Self {
        self.ask(json!({"type": "read", "key": "a"}))
    }

    fn write(&mut self) -> &mut Self {
        self.ask(json!({"type": "write", "key": "a", "value": 7}))
    }

    fn transaction(&mut self) -> &mut Self {
        let accesses = json!([{"type": "append", "key": "a", "value": 7}, {"type": "read", "key": "b"}]);
        self.ask(json!({"type": "transaction", "accesses": accesses}))
    }

    /// Byte by byte, because a stream may be cut anywhere.
    fn reply(&mut self, bytes: impl AsRef<[u8]>) -> &mut Self {
        let stream = self.stream;
        bytes
            .as_ref()
            .iter()
            .fold(self, |client, byte| client.event(HostEvent::Received { stream, data: vec![*byte] }))
    }

    fn respond(&mut self, head: &str, body: &str) -> &mut Self {
        self.reply(format!("HTTP/1.1 {head}\r\nContent-Length: {}\r\n\r\n{body}", body.len()))
    }

    /// Messages of PostgreSQL, each as its tag and its body.
    fn messages(&mut self, messages: &[&str]) -> &mut Self {
        messages.iter().map(|text| text.as_bytes().split_at(1)).fold(self, |client, (tag, body)| {
            client.reply([tag, &(body.len() as u32 + 4).to_be_bytes(), body].concat())
        })
    }

    fn close(&mut self) -> &mut Self {
        self.event(HostEvent::Ended { stream: self.stream })
    }

    fn reset(&mut self) -> &mut Self {
        self.event(HostEvent::Failed { stream: self.stream, error: StreamError::Reset })
    }

    fn sent(&mut self) -> String {
        String::from_utf8_lossy(&std::mem::take(&mut self.sent)).into_owned()
    }

    /// The answer as JSON, `refused`, `unknown`, `open`, or the error that has ended the host.
    fn outcome(&mut self) -> String {
        match self.host.run.replies.pop() {
            None => self.host.run.last["error"].as_str().unwrap_or("open").into(),
            Some(reply) if reply["refused"] == true => "refused".into(),
            Some(reply) if reply["unknown"] == true => "unknown".into(),
            Some(reply) => reply["answer"].to_string(),
        }
    }
}

#[test]
fn one_connection_serves_until_its_server_ends_it() {
    let mut client = Client::new(REDIS);
    assert_eq!(client.read().reply("$-1\r\n").outcome(), "null");
    assert_eq!(client.write().reply("-READONLY a replica\r\n").outcome(), "refused");
    assert_eq!(client.write().reply("-ERR not READONLY\r\n").outcome(), "unknown");
    assert_eq!(client.read().reply("$4\r\na\r\nb\r\n").outcome(), r#""a\r\nb""#);
    assert_eq!(client.connections, [(1, 6379)]);
    assert_eq!(client.close().write().reply("+OK\r\n").outcome(), r#""OK""#);
    assert_eq!(client.reply("+surplus\r\n").read().reply(":7\r\n").outcome(), "7");
    assert_eq!(client.connections.len(), 3);
    client.close().is_listening = false;
    assert_eq!(client.write().outcome(), "refused");
}

#[test]
fn only_a_read_is_repeated_after_a_stale_connection() {
    let mut client = Client::new(REDIS);
    client.read().reply(":1\r\n");
    assert_eq!(client.read().reset().reply(":2\r\n").outcome(), "2");
    assert_eq!(client.write().reset().outcome(), "unknown");
    assert_eq!((client.sent().matches("SET").count(), client.connections.len()), (1, 2));
}

#[test]
fn a_late_reply_is_never_that_of_the_next_request() {
    let mut client = Client::new(REDIS);
    let stream = client.write().stream;
    client.host.now = client.host.run.last["deadline"].as_u64().unwrap();
    assert_eq!(client.step(json!({"type": "timeout"})).outcome(), "unknown");
    assert_eq!(client.read().event(HostEvent::Received { stream, data: "+OK\r\n".into() }).outcome(), "open");
    assert_eq!(client.reply(":7\r\n").outcome(), "7");
}

#[test]
fn keys_and_values_stay_data() {
    let write = json!({"type": "write", "key": "../a b?", "value": "'\";$KEY\n"});
    for (request, part) in [
        (
            "http = 'PUT /k/$KEY?v=$VALUE'",
            "PUT /k/%2E%2E%2Fa%20b%3F?v=%27%22%3B%24KEY%0A HTTP/1.1\r\nHost: 10.0.0.1:80\r\n",
        ),
        ("http = 'PUT /', form = 'k=${KEY}x'", "\r\n\r\nk=%2E%2E%2Fa%20b%3Fx"),
        (
            r#"http = 'PUT /', json = '["\"$VALUE", $KEY, $ID, "$set"]'"#,
            r#"["\"'\";$KEY\n", "../a b?", 1, "$set"]"#,
        ),
        ("http = 'PUT /', body = '$base64(n$ID)${$}ID'", "Content-Length: 7\r\n\r\nbjE=$ID"),
        (
            r#"redis = 'SET "k; $KEY" $VALUE ""'"#,
            "*4\r\n$3\r\nSET\r\n$10\r\nk; ../a b?\r\n$8\r\n'\";$KEY\n\r\n$0\r\n\r\n",
        ),
    ] {
        let sent = Client::new(&format!("write = {{ {request} }}")).ask(write.clone()).sent();
        assert!(sent.contains(part), "{sent:?}");
    }
    let mut client = Client::new("write.postgresql = \"call f($VALUE, ';''', 'k''$KEY') -- it's\"");
    let sent = client.ask(write.clone()).messages(&["R\0\0\0\0", "ZI"]).sent();
    assert!(
        sent.contains("\0call f($1 , ';''', $2 )\0") && sent.contains("\x08'\";$KEY\n\0\0\0\x09k'../a b?"),
        "{sent:?}"
    );
    let mut client = Client::new("write = { http = 'PUT /', headers.V = '$VALUE' }");
    assert!(client.ask(write).outcome().contains("cannot hold a line break"));
}

#[test]
fn a_body_counts_only_when_it_is_whole() {
    let mut client = Client::new(HTTP);
    let chunks = "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\ntransfer-encoding: Chunked\r\n\r\n1;x\r\n1\r\n2\r\n2\n\r\n";
    assert_eq!(client.read().reply(chunks).outcome(), "open");
    assert_eq!(client.reply("0\r\nTrailer: 1\r\n\r\n").outcome(), r#""12""#);
    assert_eq!(client.write().reply("HTTP/1.1 204 No Content\r\n\r\n").outcome(), "null");
    assert_eq!(client.write().respond("404 Not Found", "").outcome(), "unknown");
    assert_eq!(client.read().respond("404 Not Found\r\nConnection: close", "none").outcome(), "null");
    assert_eq!(client.connections.len(), 1);
    assert_eq!(client.read().reply("HTTP/1.0 200 OK\r\n\r\n12").close().outcome(), r#""12""#);
    assert_eq!(client.read().reply("HTTP/1.0 200 OK\r\n\r\n1").reset().outcome(), "refused");
    assert_eq!(
        client.read().reply("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n1").close().outcome(),
        "refused"
    );
    assert_eq!(client.connections.len(), 4);
}

#[test]
fn the_keys_of_a_request_say_what_a_reply_means() {
    let mut client = Client::new(
        "read = { http = 'GET /', answer = '/kvs/0/v', decode = 'base64' }
        write.http = 'PUT /'
        cas = { http = 'PUT /$FROM', if_missing.http = 'POST /', mismatch = [412] }
        [connection]\nerror = '/error'\nrefused = [429, 'no * leader']\nuser = 'a'\npassword = 'b'",
    );
    for (body, outcome) in [
        (r#"{"kvs":[{"v":"Nw=="}]}"#, r#""7""#),
        ("{}", "null"),
        ("", "refused"),
        (r#"{"error":"x"}"#, "refused"),
    ] {
        assert_eq!(client.read().respond("200 OK", body).outcome(), outcome, "{body}");
    }
    assert!(client.sent().contains("\r\nAuthorization: Basic YTpi\r\n"));
    for (status, body, outcome) in [
        ("429 X", "", "refused"),
        ("500 X", "429", "unknown"),
        ("503 X", "it has no known leader", "refused"),
        ("200 X", r#"{"error":"timeout"}"#, "unknown"),
    ] {
        assert_eq!(client.write().respond(status, body).outcome(), outcome, "{status}");
    }
    for (from, start, status, outcome) in
        [(Some(1), "PUT /1 ", "200 X", "true"), (None, "POST / ", "412 X", "false")]
    {
        assert!(
            client.ask(json!({"type": "cas", "key": "a", "from": from, "to": 2})).sent().starts_with(start)
        );
        assert_eq!(client.respond(status, "").outcome(), outcome);
    }
}

#[test]
fn a_reply_is_an_error_if_any_of_several_pointers_finds_one() {
    let mut client = Client::new(
        "write = { http = 'PUT /', error = ['/error', '/results/0/error'], refused = ['no leader'] }",
    );
    for (body, outcome) in [
        (r#"{"error":"timeout"}"#, "unknown"),
        (r#"{"error":null,"results":[{"error":"timeout"}]}"#, "unknown"),
        (r#"{"error":7,"results":[{"error":"no leader"}]}"#, "refused"),
    ] {
        assert_eq!(client.write().respond("200 OK", body).outcome(), outcome, "{body}");
    }
    let without_error = r#"{"error":"","results":[{}]}"#;
    assert_eq!(client.write().respond("200 OK", without_error).outcome(), format!("{without_error:?}"));
}

#[test]
fn an_update_follows_only_a_redirect_that_is_a_refusal() {
    let redirect = "307 X\r\nLocation: http://n1:81/b";
    let mut client = Client::new(HTTP);
    assert_eq!(client.write().respond(redirect, "").outcome(), "unknown");
    assert_eq!(client.read().respond(redirect, "").respond("200 OK", "7").outcome(), r#""7""#);
    let mut client = Client::new(&format!("{HTTP}\n[connection]\nrefused = [307]"));
    assert!(client.write().respond(redirect, "").sent().contains("PUT /b HTTP/1.1\r\nHost: 10.0.0.1:81"));
    assert_eq!((0..5).fold(&mut client, |client, _| client.respond(redirect, "")).outcome(), "refused");
    assert_eq!(client.connections, [(1, 80), (1, 81)]);
}

#[test]
fn a_header_of_a_reply_may_go_on_in_a_second_line() {
    assert_eq!(Client::new(HTTP).read().respond("200 OK\r\nServer: a\r\n b", "7").outcome(), r#""7""#);
}

#[test]
fn a_location_is_resolved_against_the_request_and_loses_its_fragment() {
    for (location, line, host) in [
        ("other?a=1", "GET /kv/other?a=1 ", "10.0.0.1:80"),
        ("../b#top", "GET /b ", "10.0.0.1:80"),
        ("HTTP://N1:81/b", "GET /b ", "10.0.0.1:81"),
        ("//10.0.0.1:81?a", "GET /?a ", "10.0.0.1:81"),
    ] {
        let mut client =
            Client::new("read.http = 'GET /kv/$KEY'\nwrite = { http = 'PUT /kv/$KEY', body = '$VALUE' }");
        let sent = client.read().respond(&format!("307 X\r\nLocation: {location}"), "").sent();
        assert!(sent.contains(&format!("{line}HTTP/1.1\r\nHost: {host}\r\n")), "{location}: {sent}");
    }
}

#[test]
fn nothing_is_refused_after_a_statement_has_taken_effect() {
    let mut client = Client::new(
        "write = { redis = 'SET $KEY $VALUE; WAIT 1 9', equals = '1' }
        transaction = { redis = 'MULTI; $ACCESSES; EXEC', read = 'LRANGE $KEY 0 -1', append = 'RPUSH $KEY $VALUE' }
        [connection]\nrefused = ['OOM']",
    );
    for (replies, outcome) in
        [("-OOM\r\n", "refused"), ("+OK\r\n-OOM\r\n", "unknown"), ("+OK\r\n:0\r\n", "unknown")]
    {
        assert_eq!(client.write().reply(replies).outcome(), outcome, "{replies}");
    }
    for (replies, outcome) in [
        ("-OOM\r\n", "refused"),
        ("+QUEUED\r\n*2\r\n:1\r\n-OOM\r\n", "unknown"),
        ("+QUEUED\r\n*2\r\n:1\r\n*1\r\n$1\r\n5\r\n", r#"[["5"]]"#),
    ] {
        assert_eq!(
            client.transaction().reply("+OK\r\n+QUEUED\r\n").reply(replies).outcome(),
            outcome,
            "{replies}"
        );
    }
}

#[test]
fn postgresql_keeps_its_connection_after_an_abort() {
    let keys =
        "transaction = { postgresql = 'begin; $ACCESSES; commit', read = 'r $KEY', append = 'a $VALUE' }
        [connection]\nrefused = ['40001']\npassword = 'secret'";
    let mut client = Client::new(keys);
    assert!(client.transaction().messages(&["R\0\0\0\x03"]).sent().ends_with("p\0\0\0\x0bsecret\0"));
    assert!(
        client.messages(&["R\0\0\0\0", "ZI", "ZT", "EVERROR\0C40001\0\0", "ZE"]).sent().contains("rollback")
    );
    assert_eq!(client.messages(&["ZI"]).outcome(), "refused");
    let description = "T\0\x01v\0\0\0\0\0\0\0\0\0\0\x19\0\0\0\0\0\0\0\0";
    let until_commit = ["ZT", "CINSERT 0 1\0", "ZT", description, "D\0\x01\0\0\0\x031 2", "ZT"];
    assert_eq!(
        client.transaction().messages(&until_commit).messages(&["CCOMMIT\0", "ZI"]).outcome(),
        r#"["1 2"]"#
    );
    assert_eq!(
        client.transaction().messages(&until_commit).messages(&["EVPANIC\0C58030\0\0"]).outcome(),
        "unknown"
    );
    assert_eq!(client.connections, [(1, 5432)]);
    assert_eq!(client.transaction().messages(&["EVFATAL\0C57P03\0\0"]).outcome(), "refused");
    assert!(client.transaction().messages(&["R\0\0\0\x07"]).outcome().contains("pg_hba.conf"));
}

#[test]
fn a_commit_has_taken_effect_even_if_it_begins_the_next_transaction() {
    for (tag, outcome) in [("CCOMMIT\0", "unknown"), ("CROLLBACK\0", "refused")] {
        let mut client =
            Client::new("write = { postgresql = 'begin; w; chain; x; commit', refused = ['22012'] }");
        client.write().messages(&["R\0\0\0\0", "ZI", "ZT", "CUPDATE 1\0", "ZT", tag, "ZT"]);
        assert_eq!(client.messages(&["EVERROR\0C22012\0\0", "ZE", "ZI"]).outcome(), outcome);
    }
}

#[test]
fn a_login_with_scram_has_the_same_bytes_in_each_run() {
    let keys = "write.postgresql = 'w'\n[connection]\npassword = 'pencil'";
    let challenges = ["R\0\0\0\x0aSCRAM-SHA-256\0\0", "R\0\0\0\x0br=seaworthy1,s=c2FsdA==,i=2"];
    let [mut first, mut second] = [keys; 2].map(Client::new);
    let sent = first.write().messages(&challenges).sent();
    assert!(sent.contains("c=biws,r=seaworthy1,p="), "{sent:?}");
    assert_eq!(second.write().messages(&challenges).sent(), sent);
    let success = ["R\0\0\0\x0cv=", "R\0\0\0\0", "ZI", "CUPDATE 1\0", "ZI"];
    assert_eq!(first.messages(&success).outcome(), "1");
    assert_eq!(second.messages(&["EVFATAL\0C28P01\0\0"]).outcome(), "refused");
}

#[test]
fn a_reply_in_another_protocol_ends_a_login_at_once() {
    assert_eq!(Client::new("write.postgresql = 'w'").write().reply("-").outcome(), "refused");
}

#[test]
fn a_long_request_waits_for_its_window() {
    let mut client = Client::new(REDIS);
    assert_eq!(
        client.ask(json!({"type": "write", "key": "a", "value": "x".repeat(300_000)})).sent().len(),
        1 << 18
    );
    assert!(client.event(HostEvent::Writable { stream: 1, bytes: 1 << 18 }).sent().ends_with("x\r\n"));
}
