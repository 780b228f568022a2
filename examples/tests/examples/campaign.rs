//! The action `campaign` works for a protocol that ignores that input, however its timer works.

use seaworthy_sim::fault::FaultKind;
use seaworthy_sim::internal::built_in::parse;
use seaworthy_sim::prelude::*;
use seaworthy_sim::scenario::Scenario;
use std::time::Duration;

const TICK: Duration = Duration::from_millis(10);

/// Begins an election, which only raises its term, whenever an election timeout has passed. The injected "bug" says how.
struct Candidate<const SURVIVES_JUMPS: bool> {
    id: NodeId,
    style: String,
    timeout: Duration,
    waited: Duration,
    term: Term,
    deadline: Instant,
}

impl<const SURVIVES_JUMPS: bool> Replica for Candidate<SURVIVES_JUMPS> {
    const SYSTEM: &'static str = "candidate";
    const CAPABILITIES: Capabilities = Capabilities {
        features: &[Feature::Leases],
        unsupported_faults: if SURVIVES_JUMPS { &[] } else { &[FaultKind::ClockJump] },
        ..Capabilities::BASIC
    };
    const BUGS: &'static [&'static str] = &["waits", "ticks", "obeys", "leads", "sleeps"];

    type Application = Store;
    type Message = ();
    type Write = ();
    type DurableState = ();

    fn boot(boot: &Boot<'_>, now: Instant, _: &(), _: &mut Effects<Self>) -> Self {
        let style = boot.injected.concat();
        let timeout =
            if style == "sleeps" { Duration::from_secs(3600) } else { boot.config.election_timeout_max };
        let deadline = now + if style == "ticks" { TICK } else { timeout };
        Self { id: boot.config.id, style, timeout, waited: Duration::ZERO, term: Term::ZERO, deadline }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Campaign if self.style == "obeys" => self.term.0 += 1,
            Input::Timeout => {
                assert!(self.deadline <= now, "a timeout has come early");
                let interval = if self.style == "ticks" { TICK } else { self.timeout };
                self.deadline = now + interval;
                self.waited += interval;
                // A tick that sends something is no election yet.
                effects.send(self.id, ());
                if self.timeout <= self.waited {
                    self.term.0 += 1;
                    self.waited = Duration::ZERO;
                }
            }
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(_: &mut (), _: ()) {}

    fn view(&self, view: &mut View) {
        view.term = self.term;
        view.role = if self.style == "leads" { Role::Leader } else { Role::Follower };
    }
}

/// Tells a node twice to campaign, long before its first election timeout.
#[track_caller]
fn assert_elections<const SURVIVES_JUMPS: bool>(style: &str, cluster: &str, elections: u64) {
    let text = format!(
        r#"{{
            "name": "campaign", "claim": "Each campaign is one election.", "duration": "30ms",
            "cluster": {cluster}, "liveness": {{ "check": false }},
            "timeline": [{{ "at": "5ms", "do": {{ "campaign": 2 }} }}, {{ "at": "20ms", "do": {{ "campaign": 2 }} }}],
            "expect": [{{ "that": {{ "term_at_least": {elections} }} }}, {{ "that": {{ "term_at_most": {elections} }} }}]
        }}"#
    );
    let scenario = Scenario { injected: vec![style.into()], ..parse("campaign.json", &text).unwrap() };
    Sweep::<Candidate<SURVIVES_JUMPS>>::scenario(scenario).seeds(0..1).assert_holds();
}

#[test]
fn each_campaign_is_one_election() {
    for style in ["waits", "ticks", "obeys"] {
        assert_elections::<true>(style, "{}", 2);
    }
}

#[test]
fn a_leader_and_a_distant_deadline_are_left_alone() {
    assert_elections::<true>("leads", "{}", 0);
    assert_elections::<true>("sleeps", "{}", 0);
}

#[test]
fn a_clock_on_which_safety_relies_does_not_jump() {
    assert_elections::<true>("waits", r#"{ "lease_drift": 0.01 }"#, 0);
    assert_elections::<false>("waits", "{}", 0);
    assert_elections::<false>("obeys", "{}", 2);
}
