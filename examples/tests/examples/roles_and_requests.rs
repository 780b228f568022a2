//! Roles, and the ways in which clients send requests, on a linearizable server behind a proxy.

use seaworthy_sim::prelude::*;
use seaworthy_sim::scenario::Scenario;
use std::sync::Mutex;

/// One test changes this, so that one type of replica serves all its cases.
static REQUESTS: Mutex<Requests> = Mutex::new(Requests::AtMostOnce);

#[derive(Clone, Debug)]
enum Message {
    Forward(Token, kv::Command),
    Done(Token, kv::Answer),
}

/// The first server runs every command that it gets, also a repeated one.
struct Node {
    proxy: NodeId,
    server: NodeId,
    store: Store,
}

impl Replica for Node {
    const SYSTEM: &'static str = "server behind a proxy";
    const CAPABILITIES: Capabilities =
        Capabilities { shows: Shows::Answers, assumes_no_duplicates: true, ..Capabilities::BASIC };
    const ROLES: &'static [NodeRole] = &[
        NodeRole::fixed("proxy", 1).without_disk().without_state(),
        NodeRole::rest("storage").without_clients(),
    ];
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;

    type Application = Store;
    type Message = Message;
    type Write = kv::Command;
    type DurableState = Store;

    fn guarantees() -> Guarantees<Self> {
        Guarantees::linearizability().requests(*REQUESTS.lock().unwrap())
    }

    fn boot(boot: &Boot<'_>, _: Instant, store: &Store, _: &mut Effects<Self>) -> Self {
        let is_blank = store.state_hash() == Store::default().state_hash();
        assert!(boot.role() == "storage" || is_blank, "the proxy has a disk");
        let [proxy, server] = ["proxy", "storage"].map(|role| boot.nodes_with_role(role)[0]);
        Self { proxy, server, store: store.clone() }
    }

    fn step(&mut self, _: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { token, request, .. } => {
                let Operation::Command(command) = request.operation else { panic!("a session was opened") };
                effects.write(command.clone());
                effects.send_now(self.server, Message::Forward(token, command));
            }
            Input::Message(Message::Forward(token, command)) => {
                let answer = self.store.apply(&command);
                effects.write(command);
                effects.send(self.proxy, Message::Done(token, answer));
            }
            Input::Message(Message::Done(token, answer)) => effects.reply(token, Ok(Outcome::Answer(answer))),
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        Instant::NEVER
    }

    fn persist(store: &mut Store, command: kv::Command) {
        store.apply(&command);
    }
}

fn read(fields: &str) -> Result<Scenario, String> {
    let text = format!(r#"{{ "name": "a", "claim": "b", {fields} }}"#);
    let result = System::<Node>::new().simulator().system().parse("a.json", &text);
    result.map(|(scenario, _)| scenario).map_err(|error| error.to_string())
}

fn with_lost_answers() -> Sweep<Node> {
    let fields = r#""duration": "5s", "network": { "loss": 0.1, "client_loss": 0.1 },
        "workload": { "clients": 3, "resend": 0.2, "misdirected": 0.5, "commands": { "APPEND": 1, "GET": 1 } },
        "timeline": [{ "at": "2s", "do": { "crash": "proxy" } }, { "at": "3s", "do": { "restart": "proxy" } }],
        "expect": { "answered_at_least": 10 }"#;
    Sweep::scenario(read(fields).unwrap())
}

#[test]
fn a_server_without_sessions_is_linearizable_only_if_requests_are_sent_at_most_once() {
    with_lost_answers()
        .always("the proxy is no member", |cluster| cluster.members().count() == 2)
        .assert_holds();
    Sweep::<Node>::generator("swarm").seeds(0..5).assert_holds();
    // The proxy has no state, but it runs. Nothing that it has written is left when it restarts.
    let fields = r#""duration": "1s", "workload": { "clients": 1 }, "expect": { "at": "1s", "that": { "leads": 1 } },
        "timeline": [{ "at": "500ms", "do": { "crash": "proxy" } }, { "at": "600ms", "do": { "restart": "proxy" } }]"#;
    let (report, recording) = System::<Node>::new().simulator().run_recorded(&read(fields).unwrap(), 0);
    assert!(!report.missed.map(|it| it.text).unwrap_or_default().contains("n1 is down"));
    let boots = Vec::from_iter(recording.trace.iter().filter(|line| line.text.starts_with("n1 booted")));
    assert_eq!((boots.len(), &boots[1].text), (2, &boots[0].text));
    *REQUESTS.lock().unwrap() = Requests::Retried;
    with_lost_answers().assert_violates(Property::Linearizability);
    *REQUESTS.lock().unwrap() = Requests::InSessions;
    assert!(with_lost_answers().assert_violates(Property::NoPanic).detail.contains("a session was opened"));
}

#[test]
fn a_role_in_a_scenario_stands_for_its_nodes() {
    let with = |actions: &[&str], rules: &str| {
        let events =
            Vec::from_iter(actions.iter().map(|action| format!(r#"{{ "at": "1s", "do": {action} }}"#)));
        read(&format!(
            r#""cluster": {{ "nodes": 4 }}, "timeline": [{}], "rules": [{rules}]"#,
            events.join(",")
        ))
    };
    for (named, numbered) in [
        (r#"{ "crash": "storage" }"#, &[r#"{ "crash": [2, 3, 4] }"#][..]),
        (r#"{ "crash": ["proxy", "storage 2", "leader"] }"#, &[r#"{ "crash": [1, 3, "leader"] }"#]),
        (r#"{ "partition": ["proxy", "storage"] }"#, &[r#"{ "partition": [[1], [2, 3, 4]] }"#]),
        (r#"{ "pause": "storage" }"#, &[r#"{ "pause": 2 }"#, r#"{ "pause": 3 }"#, r#"{ "pause": 4 }"#]),
    ] {
        assert_eq!(with(&[named], "").unwrap(), with(numbered, "").unwrap());
    }
    let rule = |from: &str, to: &str| format!(r#"{{ "from": {from}, "to": {to}, "verdict": "drop" }}"#);
    let numbered = ["2", "3", "4"].map(|from| rule(from, "1")).join(",");
    assert_eq!(with(&[], &rule(r#""storage""#, r#""proxy""#)).unwrap(), with(&[], &numbered).unwrap());
    for (name, help) in
        [("proxi", r#"("proxy" or "storage")"#), ("storage 4", r#"the last one is "storage 3""#)]
    {
        let error = with(&[&format!(r#"{{ "crash": "{name}" }}"#)], "").unwrap_err();
        assert!(error.contains("E0106") && error.contains(help), "{error}");
    }
    assert!(read(r#""cluster": { "nodes": 1 }"#).unwrap_err().contains("needs at least 2"));
}
