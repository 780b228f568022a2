//! What a test by hand reports and saves when it fails.

use super::famous_bugs::{FAMOUS_BUGS, FamousBug};
use super::ms;
use crate::by_hand::{ByHand, Sim};
use crate::prelude::*;
use crate::run::Simulator;
use seaworthy_search::output::artifact::{self, SCENARIO};
use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

fn failure<S: crate::system::Simulated>(
    test: ByHand<S>,
    out: &Path,
    body: impl Fn(&mut Sim<'_, S>) + Sync,
) -> String {
    test.check(body, out).expect_err("the test fails")
}

fn message_of(body: impl Fn(&mut Sim<'_, Raft>) + Sync) -> String {
    failure(System::new().by_hand(3), tempfile::tempdir().unwrap().path(), body)
}

#[test]
fn a_violation_names_its_call_and_replays_and_shrinks_and_has_a_page() {
    for FamousBug { test, body, bug, property } in FAMOUS_BUGS {
        let out = tempfile::tempdir().unwrap();
        // Only the first failure of an assertion in a thread is shrunk.
        let message =
            std::thread::scope(|scope| scope.spawn(|| failure(test().inject(bug), out.path(), body)).join());
        let message = message.unwrap();
        assert!(message.contains("Shrunk to"), "{message}");
        assert!(message.lines().last().unwrap().contains("famous_bugs.rs:"), "{message}");

        let folder = fs::read_dir(out.path()).unwrap().next().unwrap().unwrap().path();
        let simulator = Simulator::default();
        let read =
            |name| simulator.system().parse(name, &fs::read_to_string(folder.join(name)).unwrap()).unwrap().0;
        let again = simulator.run(&read(SCENARIO), 0);
        assert_eq!(again.violated(), Some(property));
        assert!(folder.ends_with(format!("{:016x}", again.fingerprint)), "{}", folder.display());
        assert!(artifact::has_trace(&folder) && folder.join("shrunk.html").exists());
        assert!(read("shrunk.json").timeline.len() <= read(SCENARIO).timeline.len());
    }
}

#[test]
fn a_failed_assertion_gets_its_scenario_and_its_page() {
    let out = tempfile::tempdir().unwrap();
    let message = failure(System::<Raft>::new().by_hand(3), out.path(), |sim| {
        sim.elect(2);
        assert_eq!(sim.leader(), Some(1), "my own words");
    });
    assert!(message.contains("my own words") && message.contains("failures.rs:"), "{message}");
    let mut files =
        Vec::from_iter(fs::read_dir(out.path().join("by-hand")).unwrap().map(|file| file.unwrap().path()));
    files.sort();
    let [page, scenario] = &files[..] else { panic!("{files:?}") };
    assert!(fs::read_to_string(page).unwrap().contains("n2 told to campaign"));
    assert!(Sweep::<Raft>::file(scenario).outline(0).contains("n2 leads term 1"));
}

#[test]
fn a_call_that_cannot_do_its_work_says_why() {
    type Body = fn(&mut Sim<'_, Raft>);
    let cases: [(Body, &str); 10] = [
        (|sim| sim.crash(4), "there is no node 4"),
        (|sim| _ = sim.node(0), "there is no node 0"),
        (|sim| _ = sim.request("FETCH a"), "FETCH"),
        (|sim| sim.deliver(Messages::all()), "held or in flight: none"),
        (
            |sim| {
                sim.campaign(1);
                sim.drop(Messages::all());
            },
            "n1 may send more once its sync has finished",
        ),
        (|sim| sim.finish_sync(1), "no sync in progress"),
        (|sim| sim.act(r#"{"isolat": 1}"#), "isolate"),
        (|sim| sim.hold(Messages::all().nth(1)), "remove `nth`"),
        (|sim| sim.run_until(|sim| sim.view(1).term == Term(1_000)), "still false"),
        (
            |sim| {
                sim.isolate(1);
                sim.elect(1);
            },
            "n1 lost 8 elections",
        ),
    ];
    for (body, words) in cases {
        let message = message_of(body);
        assert!(message.contains(words) && message.contains("failures.rs:"), "{message}");
    }
}

#[test]
fn a_hold_for_a_misspelled_kind_leaves_the_test_unchecked() {
    let message = message_of(|sim| {
        sim.hold(Messages::all().kind("AppendReplies"));
        sim.elect(1);
    });
    assert!(message.starts_with("UNCHECKED") && message.contains("AppendReply"), "{message}");
}

#[test]
fn the_cluster_must_recover_after_the_last_call() {
    let out = tempfile::tempdir().unwrap();
    let system = System::<Raft>::new().eventually("n9 exists", |cluster| cluster.nodes().count() == 9);
    let message = failure(system.by_hand(3), out.path(), |sim| sim.elect(1));
    assert!(message.contains("n9 exists") && message.ends_with("while the cluster recovered"), "{message}");
}

#[test]
#[should_panic(expected = "seed 0 should violate vote_once, but violates nothing")]
fn an_expected_violation_must_happen() {
    System::<Raft>::new()
        .by_hand(3)
        .inject("votes_twice")
        .assert_violates(Property::VoteOnce, |sim| sim.elect(1));
}

/// Sends as many messages as all its instances have had starts.
struct Moody;

impl Replica for Moody {
    const SYSTEM: &'static str = "moody";
    const CAPABILITIES: Capabilities = Capabilities::BASIC;
    type Application = NoClients;
    type Message = ();
    type Write = ();
    type DurableState = ();

    fn boot(boot: &Boot<'_>, _: Instant, (): &(), effects: &mut Effects<Self>) -> Self {
        static STARTS: AtomicU64 = AtomicU64::new(0);
        if boot.config.id.get() == 1 {
            (0..=STARTS.fetch_add(1, Ordering::Relaxed)).for_each(|_| effects.send_now(NodeId::new(2), ()));
        }
        Self
    }

    fn step(&mut self, _: Instant, _: InputOf<Self>, _: &mut Effects<Self>) {}

    fn deadline(&self) -> Instant {
        Instant::NEVER
    }

    fn persist((): &mut (), (): ()) {}
}

#[test]
fn a_run_that_its_scenario_does_not_repeat_fails() {
    let out = tempfile::tempdir().unwrap();
    let message = failure(System::<Moody>::new().by_hand(2), out.path(), |sim| sim.run_for(ms(5)));
    assert!(message.contains("NOT DETERMINISTIC"), "{message}");
}
