//! How the host of a client carries out the operations of workloads.

use crate::simulator::Host;
use seaworthy_history::workloads::OPERATIONS;
use serde_json::{Value, json};

struct Client {
    host: Host,
    last_token: u64,
}

impl Client {
    fn new(keys: &str) -> Self {
        let keys = format!("start = 'true'\nhas_workloads = true\nclient_timeout = 1_000_000\n{keys}");
        let mut host = Host::of_file(&keys, 101, json!({}));
        host.receive();
        Self { host, last_token: 0 }
    }

    fn of_log(subscribe: &str) -> Self {
        Self::new(&format!("operations = {{ append = 'exit 1', subscribe = {} }}", json!(subscribe)))
    }

    fn request(&mut self, command: Value) -> Value {
        self.last_token += 1;
        json!({"type": "request", "token": self.last_token, "client": 1, "sequence": 1, "to": 2, "command": command})
    }

    /// The reply without its token, or the error that has ended the host.
    fn ask(&mut self, command: Value) -> Value {
        let request = self.request(command);
        let token = self.last_token;
        self.host.send_and_await(request, |run| run.replies.iter().any(|reply| reply["token"] == token));
        let Some(mut reply) = self.host.run.replies.pop() else { return self.host.run.last["error"].take() };
        assert_eq!(reply.as_object_mut().and_then(|reply| reply.remove("token")), Some(token.into()));
        reply
    }

    fn subscribe(&mut self, from: u64) -> Value {
        self.ask(json!({"type": "subscribe", "from": from, "wait_ms": 3_000}))
    }

    fn receive(&mut self) -> Value {
        self.ask(json!({"type": "receive", "wait_ms": 3_000}))
    }
}

fn entries(entries: &[(u64, Option<&str>)]) -> Value {
    let entry = |(position, value): &(u64, Option<&str>)| json!({"position": position, "value": value});
    json!({"answer": {"entries": Vec::from_iter(entries.iter().map(entry))}})
}

fn ended() -> Value {
    json!({"answer": {"entries": [], "ended": true}})
}

fn is_error_with(reply: &Value, text: &str) -> bool {
    reply.as_str().is_some_and(|error| error.contains(text))
}

#[test]
fn a_long_value_passes_through_variables_and_pipes() {
    let value = "7_".repeat(65_000);
    let mut client = Client::new(
        "operations = { write = 'env printf %s $VALUE | cat >/run/$KEY', read = 'cat /run/$KEY' }",
    );
    assert_eq!(client.ask(json!({"type": "write", "key": "a", "value": value})), json!({"answer": ""}));
    assert!(client.ask(json!({"type": "read", "key": "a"}))["answer"] == value);
    let mut client = Client::of_log("echo 1 $(head -c 130000 /dev/zero | tr '\\0' 7); sleep 100");
    assert!(client.subscribe(0) == entries(&[(1, Some(&"7".repeat(130_000)))]));
}

#[test]
fn a_transaction_has_a_line_for_each_access_and_prints_one_for_each_read() {
    let script = r#"echo "$ACCESSES" | while read type key value; do
        touch /run/$key; if [ $type = read ]; then xargs </run/$key; else echo $value >>/run/$key; fi
    done"#;
    let with_script = |script: &str| Client::new(&format!("operations.transaction = {}", json!(script)));
    let append = |value| json!({"type": "append", "key": "a", "value": value});
    let read = |key| json!({"type": "read", "key": key});
    let all =
        json!({"type": "transaction", "accesses": [read("a"), append(7), append(8), read("a"), read("b")]});
    let mut client = with_script(script);
    assert_eq!(client.ask(all.clone()), json!({"answer": ["", "7 8", ""]}));
    assert_eq!(client.ask(json!({"type": "transaction", "accesses": [append(9)]})), json!({"answer": []}));
    let reply = with_script("echo 7 8").ask(all);
    assert!(is_error_with(&reply, "it must print 3 lines"), "{reply}");
}

#[test]
fn a_subscription_delivers_its_lines_until_it_ends() {
    let mut client = Client::of_log(
        r"printf '%s\n' $FROM' 12' 8; sleep 4; printf '9\t1'; sleep 1; printf '3\r\n\n'; sleep 1; printf '10 1'",
    );
    assert_eq!(client.receive(), ended());
    assert_eq!(client.subscribe(7), entries(&[(7, Some("12")), (8, None)]));
    assert_eq!(client.receive(), entries(&[]));
    assert_eq!(client.receive(), entries(&[(9, Some("13"))]));
    assert_eq!([client.receive(), client.receive()], [ended(), ended()]);

    let mut client = Client::of_log(r"printf '%s\n' 1 'trimmed 57' 58; sleep 100");
    assert_eq!(
        client.subscribe(0),
        json!({"answer": {"entries": [{"position": 1, "value": null}], "trimmed": 57}})
    );
    assert_eq!(client.receive(), ended());

    for (script, text) in [("echo Waiting", "has printed \"Waiting\""), ("no-such-client", "not found")] {
        let reply = Client::of_log(script).subscribe(0);
        assert!(is_error_with(&reply, text), "{reply}");
    }
}

#[test]
fn a_subscription_ends_the_earlier_one_and_its_receive() {
    let mut client = Client::of_log("echo $FROM; sleep 1; echo $FROM lives >&2; echo 1$FROM; sleep 100");
    assert_eq!(client.subscribe(1), entries(&[(1, None)]));
    let receive = client.request(json!({"type": "receive", "wait_ms": 3_000}));
    client.host.send_and_await(receive, |_| true);
    assert_eq!([client.subscribe(2), client.receive()], [entries(&[(2, None)]), entries(&[(12, None)])]);
    assert_eq!(client.host.run.replies, [json!({"token": 2, "answer": ended()["answer"]})]);
    assert_eq!(client.host.run.log, ["2 lives"]);
}

#[test]
fn a_subscriber_that_waits_holds_its_command_back_and_misses_nothing() {
    let mut client = Client::of_log("seq 5000; echo all printed >&2");
    let mut answers = vec![client.subscribe(0)["answer"].take()];
    client.host.send_and_await(json!({"type": "timeout"}), |_| false);
    assert_eq!(client.host.run.log, [""; 0]);
    while answers.last().is_some_and(|answer| answer["ended"] != true) {
        answers.push(client.receive()["answer"].take());
    }
    let entries = answers.iter().filter_map(|answer| answer["entries"].as_array()).flatten();
    assert!(entries.map(|entry| entry["position"].as_u64()).eq((1..=5000).map(Some)));
    assert_eq!(client.host.run.log[0], "all printed");
}

#[test]
fn a_failure_beside_a_subscription_is_not_taken_for_a_refusal() {
    let mut client = Client::of_log("sleep 100");
    let append = json!({"type": "append", "key": "a", "value": 1});
    assert_eq!(client.ask(append.clone()), json!({"refused": true}));
    assert_eq!(client.subscribe(0), entries(&[]));
    assert_eq!(client.ask(append), json!({"unknown": true}));
}

#[test]
fn the_timeout_begins_after_the_wait() {
    let take = "operations = { put = 'true', take = 'sleep 3; echo $WAIT_MS' }";
    for keys in [take, r#"client = '''while read line; do sleep 3; echo '{"answer":"2500"}'; done'''"#] {
        let mut client = Client::new(keys);
        assert_eq!(client.ask(json!({"type": "take", "wait_ms": 2_500})), json!({"answer": "2500"}));
        assert_eq!(client.ask(json!({"type": "take", "wait_ms": 1_500})), json!({"unknown": true}));
    }
}

/// A `client` that answers with its own line, and exits at a `put`.
const ECHO: &str = r#"client = '''while read -r line; do case $line in *put*) exit 1 ;; esac; echo "{\"answer\":$line}"; done'''"#;

#[test]
fn a_client_gets_values_as_text_and_times_and_positions_as_numbers() {
    let mut client = Client::new(ECHO);
    let line = client.subscribe(7)["answer"].take();
    assert_eq!([&line["from"], &line["wait_ms"]], [7, 3_000]);
    let line =
        client.ask(json!({"type": "transaction", "accesses": [{"type": "append", "key": "a", "value": 7}]}));
    assert_eq!(line["answer"]["accesses"][0]["value"], "7");
}

#[test]
fn a_client_that_was_started_again_has_no_subscription_and_no_message() {
    let mut client = Client::new(ECHO);
    let confirm = json!({"type": "confirm", "value": 7});
    client.subscribe(0);
    client.ask(json!({"type": "take", "wait_ms": 0}));
    assert_eq!(client.receive()["answer"]["type"], "receive");
    assert_eq!(client.ask(confirm.clone())["answer"]["type"], "confirm");
    client.ask(json!({"type": "put", "value": 7}));
    assert_eq!(client.ask(json!({"type": "read", "key": "a"}))["answer"]["type"], "read");
    assert_eq!([client.receive(), client.ask(confirm)], [ended(), json!({"refused": true})]);
}

#[test]
fn a_client_confirms_only_the_messages_that_it_has_taken_since_its_start() {
    let script = r#"read line; echo >>/run/starts; echo "{\"answer\":$(wc -l </run/starts)}"; read line; echo '{"answer":"ok"}' "#;
    let mut client = Client::new(&format!("client = '''{script}'''"));
    let take = json!({"type": "take", "wait_ms": 0});
    assert_eq!(client.ask(take.clone())["answer"], 1);
    client.ask(json!({"type": "put", "value": 7}));
    assert_eq!(client.ask(take)["answer"], 2);
    assert_eq!(client.ask(json!({"type": "confirm", "value": 1})), json!({"refused": true}));
    assert_eq!(client.ask(json!({"type": "confirm", "value": 2}))["answer"], "ok");
}

#[test]
fn a_line_of_a_client_carries_assertions() {
    let line = r#"{"refused":true,"assertions":[{"name":"sorted","holds":false,"text":"2 before 1"}]}"#;
    let mut client = Client::new(&format!("client = '''read line; echo '{line}'; read line'''"));
    client.ask(json!({"type": "read", "key": "a"}));
    assert_eq!(
        client.host.run.calls_of(&["assert"]),
        [json!({"type": "assert", "name": "sorted", "holds": false, "text": "2 before 1"})]
    );
}

#[test]
fn each_operation_of_the_table_reaches_its_command_with_its_fields() {
    // It reads the output of `subscribe`.
    for operation in OPERATIONS.iter().filter(|operation| operation.name != "receive") {
        let value = |field| match field {
            "key" => json!("7"),
            "accesses" => json!([{"type": "read", "key": "7"}]),
            _ => json!(7),
        };
        let mut command = Value::from_iter(operation.fields.iter().map(|field| (*field, value(*field))));
        command["type"] = operation.name.into();
        let has = |field: &&str| format!("[ ${{{}#read }} = 7 ]; ", field.to_uppercase());
        let script = String::from_iter(operation.fields.iter().map(has)) + "echo 1";
        let reply = Client::new(&format!("operations.{} = '{script}'", operation.name)).ask(command.clone());
        assert!(reply["answer"] == true || reply["answer"].to_string().contains('1'), "{command}: {reply}");
    }
}
