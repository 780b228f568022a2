//! The checkers and guarantees for any replica, each proven by a bug of a server without replication.

use seaworthy_examples::bank::{Bank, Order};
use seaworthy_sim::internal::built_in::parse;
use seaworthy_sim::internal::shrink::{Options, shrink};
use seaworthy_sim::prelude::*;
use seaworthy_sim::scenario::Scenario;
use std::collections::BTreeMap;
use std::time::Duration;

type Entry = (Token, Request<Order>);

const MARKUP: &str = "</script>\n\u{1b}[2J";

/// Node 1 writes each request twice, and answers it when both copies are durable. The second is applied as an empty
/// entry. Other nodes do nothing.
struct Server<const SHOWS_ENTRIES: bool> {
    id: NodeId,
    bug: String,
    service: Service<Bank>,
    unsynced: Vec<(WriteSeq, Entry)>,
}

impl<const SHOWS_ENTRIES: bool> Replica for Server<SHOWS_ENTRIES> {
    const SYSTEM: &'static str = "server";
    const CAPABILITIES: Capabilities = Capabilities {
        shows: if SHOWS_ENTRIES { Shows::AppliedEntries } else { Shows::Answers },
        ..Capabilities::BASIC
    };
    const BUGS: &'static [&'static str] = &[
        "answers_early",
        "not_atomic",
        "stores_other_order",
        "runs_retries",
        "keeps_reads",
        "refuses_and_runs",
        "keeps_deadline",
        "describes_badly",
    ];

    type Application = Bank;
    type Message = ();
    type Write = Entry;
    type DurableState = Vec<Entry>;

    fn boot(boot: &Boot<'_>, _: Instant, log: &Vec<Entry>, effects: &mut Effects<Self>) -> Self {
        assert!(log.len().is_multiple_of(2), "half of a write has survived");
        let mut service = Service::new(boot);
        for (token, request) in log.iter().step_by(2) {
            service.apply(*token, request, effects);
            service.apply_empty(effects);
        }
        assert_eq!(service.applied(), log.len(), "the indexes are those of the log");
        Self { id: boot.config.id, bug: boot.injected.concat(), service, unsynced: Vec::new() }
    }

    fn step(&mut self, _: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let mut durable = WriteSeq(if self.bug == "answers_early" { u64::MAX } else { 0 });
        match input {
            Input::Request { token, request, .. } if self.id.get() == 1 => {
                let mut stored = (token, request.clone());
                match (self.bug.as_str(), &mut stored.1.operation) {
                    ("stores_other_order", Operation::Command(Order::Deposit { amount, .. })) => *amount ^= 1,
                    ("refuses_and_runs", Operation::Command(_)) => effects.reply(token, Err(Refusal::Busy)),
                    _ => {}
                }
                let seq = match self.bug.as_str() {
                    "not_atomic" => effects.write(stored.clone()).max(effects.write(stored)),
                    _ => effects.write_atomically([stored.clone(), stored]),
                };
                self.unsynced.push((seq, (token, request)));
            }
            Input::Persisted { seq } => durable = seq,
            _ => {}
        }
        for (_, (token, request)) in self.unsynced.extract_if(.., |(seq, _)| *seq <= durable) {
            self.service.apply(token, &request, effects);
            self.service.apply_empty(effects);
        }
        if self.bug == "describes_badly" {
            effects.log_with(|| MARKUP.to_owned());
        }
        effects.applied.iter_mut().for_each(|entry| entry.executed |= self.bug == "runs_retries");
    }

    fn deadline(&self) -> Instant {
        if self.bug == "keeps_deadline" { Instant(0) } else { Instant::NEVER }
    }

    fn persist(log: &mut Vec<Entry>, entry: Entry) {
        log.push(entry);
    }

    fn state_text(&self) -> Option<String> {
        assert!(self.bug != "describes_badly" || self.unsynced.is_empty(), "no words");
        (self.bug == "describes_badly").then(|| MARKUP.to_owned())
    }

    fn view(&self, view: &mut View) {
        view.usage.pending_reads = (self.bug == "keeps_reads").then_some(self.service.applied());
    }
}

fn crashes(bug: Option<&str>) -> Scenario {
    let text = r#"{
        "name": "crashes", "claim": "No answer is lost.", "duration": "4s",
        "cluster": { "nodes": 1, "max_pending_reads": 10 },
        "disk": { "sync": { "constant": "30ms" } },
        "workload": { "clients": 2, "resend": 0.1 },
        "nemesis": [
            { "fault": "crash", "every": { "constant": "1100ms" }, "for": { "constant": "20ms" } },
            { "fault": "crash_mid_step", "every": { "constant": "2500ms" }, "for": { "constant": "200ms" } }
        ]
    }"#;
    Scenario { injected: bug.into_iter().map(Into::into).collect(), ..parse("crashes.json", text).unwrap() }
}

#[test]
fn a_correct_server_passes() {
    Sweep::<Server<true>>::scenario(crashes(None)).seeds(0..100).assert_holds();
    Sweep::<Server<false>>::scenario(crashes(None)).seeds(0..100).assert_holds();
}

/// An empty entry lies between the opening of the session and its first request.
#[test]
fn empty_entries_do_not_end_a_session() {
    let text = r#"{
        "name": "short-sessions", "claim": "Writes are answered.", "duration": "1s",
        "cluster": { "nodes": 1, "session_lifetime": 1 },
        "timeline": [
            { "at": "1ms", "do": { "invoke": { "client": 1, "command": { "Deposit": { "to": 1, "amount": 5 } } } } }
        ]
    }"#;
    let simulator = System::<Server<true>>::new().simulator();
    let report = simulator.run(&simulator.system().parse("short.json", text).unwrap().0, 0);
    assert_eq!((report.violated(), report.operations.ok), (None, 1));
}

#[test]
fn each_bug_is_found_by_its_property() {
    for (bug, property) in [
        ("answers_early", Property::Durability),
        ("not_atomic", Property::NoPanic),
        ("stores_other_order", Property::ReplicasAgree),
        ("runs_retries", Property::ExactlyOnce),
        ("keeps_deadline", Property::Liveness),
        ("keeps_reads", Property::BoundedResources),
        ("refuses_and_runs", Property::Linearizability),
    ] {
        Sweep::<Server<true>>::scenario(crashes(Some(bug))).seeds(0..100).assert_violates(property);
    }
}

#[test]
fn without_any_code_a_report_shows_where_a_node_wrote_and_says_how_to_see_more() {
    let simulator = System::<Server<true>>::new().simulator();
    let scenario = crashes(Some("answers_early"));
    let seed = (0..100).find(|seed| simulator.run(&scenario, *seed).violation.is_some()).unwrap();
    let (report, recording) = simulator.run_recorded(&scenario, seed);
    let text = seaworthy_sim::internal::output::explain(&report, &recording).join("\n");
    assert!(text.contains("writes a record") && text.contains("DebugForms::ALL"), "{text}");
}

#[test]
fn the_argument_of_a_write_can_read_the_effects() {
    let record = |WriteSeq(sequence)| {
        (Token(0), Request { session: SessionId(0), sequence, operation: Operation::Register })
    };
    let effects = &mut Effects::<Server<true>>::default();
    effects.write(record(effects.last_write()));
    assert_eq!(effects.write_atomically([record(effects.last_write())]), WriteSeq(2));
}

#[test]
fn descriptions_stay_text_and_do_not_change_a_run() {
    let simulator = System::<Server<true>>::new().simulator();
    let scenario = crashes(Some("describes_badly"));
    let (report, recording) = simulator.run_recorded(&scenario, 0);
    assert_eq!(report, simulator.run(&crashes(None), 0));
    for part in ["n1 logs: </script>", "n1 state: </script>", "its description panics: no words"] {
        assert!(recording.trace.iter().any(|line| line.text.contains(part)), "{part}");
    }
    assert!(recording.trace.iter().all(|line| !line.text.contains(char::is_control)));
    assert_eq!(
        seaworthy_sim::internal::output::page(&scenario, &report, &recording, Default::default())
            .matches("</script>")
            .count(),
        2
    );
}

#[test]
fn a_regression_test_is_named_after_its_faults() {
    let simulator = System::<Clock<false>>::new().simulator();
    let rule = r#"{ "kind": { "other": "Tick" }, "verdict": { "duplicate": "1s" } }"#;
    let scenario =
        parse("a.json", &format!(r#"{{ "name": "a", "claim": "b", "rules": [{rule}] }}"#)).unwrap();
    let jobs = std::num::NonZeroUsize::MIN;
    let options = Options { simulator: &simulator, jobs, candidates: 20, stop: &|| false, progress: &|_| {} };
    let kept = shrink(&scenario, 0, &options).unwrap().regression(&simulator, &|| false);
    assert_eq!(kept.name, "no-panic-after-duplicate-tick");
}

#[test]
fn answers_alone_show_a_lost_write() {
    Sweep::<Server<false>>::scenario(crashes(Some("answers_early")))
        .seeds(0..100)
        .assert_violates(Property::Linearizability);
}

#[test]
fn a_node_that_never_catches_up_violates_liveness() {
    let mut scenario = crashes(None);
    scenario.cluster.nodes = 2;
    let found = Sweep::<Server<true>>::scenario(scenario).assert_violates(Property::Liveness);
    assert!(found.detail.contains("n2 has applied 0 entries"), "{found}");
}

/// Sends the time to the first two nodes, and panics unless it ascends.
struct Clock<const OVER_TCP: bool> {
    id: NodeId,
    heard: BTreeMap<NodeId, Option<Instant>>,
    interval: Duration,
    deadline: Instant,
}

#[derive(Clone, Debug)]
struct Tick(NodeId, Instant);

impl<const OVER_TCP: bool> Replica for Clock<OVER_TCP> {
    const SYSTEM: &'static str = "clock";
    const CAPABILITIES: Capabilities = Capabilities {
        assumes_ordered_links: OVER_TCP,
        assumes_no_duplicates: OVER_TCP,
        unchecked: &[Property::Liveness],
        ..Capabilities::BASIC
    };

    type Application = Store;
    type Message = Tick;
    type Write = ();
    type DurableState = ();

    fn boot(boot: &Boot<'_>, now: Instant, _: &(), _: &mut Effects<Self>) -> Self {
        let heard = boot.founders.nodes().map(|node| (node, None)).collect();
        let interval = boot.config.heartbeat_interval;
        Self { id: boot.config.id, heard, interval, deadline: now + interval }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Timeout => {
                self.deadline = now + self.interval;
                self.heard.keys().take(2).for_each(|to| effects.send(*to, Tick(self.id, now)));
            }
            Input::Message(Tick(from, at)) => assert!(self.heard.insert(from, Some(at)).flatten() < Some(at)),
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(_: &mut (), _: ()) {}
}

#[test]
fn random_scenarios_keep_to_what_a_system_assumes_of_its_links() {
    // The clock answers no client.
    let sweep = |generator| Sweep::<Clock<true>>::generator(generator).without(Property::Linearizability);
    sweep("swarm").seeds(0..100).assert_holds();
    sweep("message-orders").seeds(0..200).assert_holds();
    Sweep::<Clock<false>>::generator("swarm").assert_violates(Property::NoPanic);
}

#[test]
fn a_rule_names_a_kind_of_message_of_the_system() {
    let scenario = |kind: &str| {
        let rule = format!(r#"{{ "kind": {{ "other": "{kind}" }}, "verdict": {{ "duplicate": "1s" }} }}"#);
        parse("rule.json", &format!(r#"{{ "name": "rule", "claim": "Time ascends.", "rules": [{rule}] }}"#))
            .unwrap()
    };
    Sweep::<Clock<false>>::scenario(scenario("Tick")).assert_violates(Property::NoPanic);
    Sweep::<Clock<false>>::scenario(scenario("Tock")).assert_holds();
    let refused = System::<Clock<true>>::new().simulator().system().validate(&scenario("Tick")).unwrap_err();
    assert_eq!(refused[0].message, "clock does not support messages that overtake each other");
}
