//! A system that shows only roles and terms gets `election_safety` with one declaration, and a warning without it.

use seaworthy_sim::prelude::*;
use serde_json::{Value, json};

/// Leads its next term whenever it is told to campaign, and asks no other node.
struct Usurper<const IS_DECLARED: bool> {
    term: Term,
    shows_terms: bool,
}

impl<const IS_DECLARED: bool> Replica for Usurper<IS_DECLARED> {
    const SYSTEM: &'static str = "usurper";
    const BUGS: &'static [&'static str] = &["shows_no_terms"];

    type Application = NoClients;
    type Message = ();
    type Write = ();
    type DurableState = ();

    fn boot(boot: &Boot<'_>, _: Instant, (): &(), _: &mut Effects<Self>) -> Self {
        Self { term: Term::ZERO, shows_terms: !boot.has_bug("shows_no_terms") }
    }

    fn step(&mut self, _: Instant, input: InputOf<Self>, _: &mut Effects<Self>) {
        if let Input::Campaign = input {
            self.term.0 += 1;
        }
    }

    fn deadline(&self) -> Instant {
        Instant::NEVER
    }

    fn persist((): &mut (), (): ()) {}

    fn view(&self, view: &mut View) {
        view.role = if self.term == Term::ZERO { Role::Follower } else { Role::Leader };
        view.term = if self.shows_terms { self.term } else { Term::ZERO };
    }

    fn design() -> Design {
        if IS_DECLARED { design() } else { Design::new() }
    }
}

fn design() -> Design {
    Design::new().one_leader_per_term()
}

/// The result of a run in which these actions follow each other.
fn run<const IS_DECLARED: bool>(
    system: System<Usurper<IS_DECLARED>>,
    bugs: &[&str],
    actions: &[Value],
) -> Value {
    let event = |(position, action)| json!({ "at": format!("{}ms", 10 * position), "do": action });
    let timeline = Vec::from_iter(actions.iter().enumerate().map(event));
    let text = json!({ "name": "a", "claim": "b", "duration": "1s", "injected": bugs, "timeline": timeline });
    let simulator = system.simulator();
    let (scenario, _) = simulator.system().parse("a.json", &text.to_string()).unwrap();
    let report = simulator.run(&scenario, 0);
    let mut result = json!(report.reached);
    result["violation"] = json!(report.violation);
    result["fingerprint"] = json!(report.fingerprint);
    result
}

fn rivals() -> [Value; 3] {
    [json!({ "campaign": 1 }), json!({ "crash": 1 }), json!({ "campaign": 2 })]
}

#[test]
fn a_second_leader_of_a_term_is_a_violation_even_after_the_first_has_crashed() {
    let result = run::<true>(System::new(), &[], &rivals());
    assert_eq!(result["violation"]["property"], "election_safety", "{result}");
    let detail = "n2@1 became leader, but n1 was elected leader of term 1 at an earlier step [election_safety.one_leader]";
    assert_eq!(result["violation"]["detail"], detail);
    assert_eq!(result["violation"]["rule"], "election_safety.one_leader");
    let result = run::<true>(System::new(), &["shows_no_terms"], &rivals());
    assert!(
        result["violation"]["detail"].as_str().unwrap().contains("shows no term is in term 0"),
        "{result}"
    );
}

#[test]
fn one_node_may_lead_a_term_again_and_a_run_without_a_leader_has_not_judged_the_rule() {
    let again =
        [json!({ "campaign": 1 }), json!({ "crash": 1 }), json!({ "restart": 1 }), json!({ "campaign": 1 })];
    let result = run::<true>(System::new(), &[], &again);
    assert!(result["violation"].is_null() && result["not_judged"]["election_safety"].is_null(), "{result}");
    assert_eq!(
        run::<true>(System::new(), &[], &[])["not_judged"]["election_safety"],
        json!({ "no_occasion": 1 })
    );
}

#[test]
fn without_the_declaration_two_leaders_are_noted_and_the_run_is_the_same() {
    let result = run::<false>(System::new(), &[], &rivals());
    assert!(result["violation"].is_null(), "{result}");
    assert_eq!(
        (&result["two_leaders"]["term"], &result["two_leaders"]["nodes"]),
        (&json!(1), &json!([1, 2]))
    );
    let switched_off = run::<true>(System::new().without(Property::ElectionSafety), &[], &rivals());
    assert_eq!(switched_off["fingerprint"], result["fingerprint"]);
}

#[test]
fn nothing_is_noted_without_terms_or_if_the_user_has_switched_the_check_off() {
    assert!(run::<false>(System::new(), &["shows_no_terms"], &rivals())["two_leaders"].is_null());
    assert!(
        run::<false>(System::new().without(Property::ElectionSafety), &[], &rivals())["two_leaders"]
            .is_null()
    );
}
