//! The rules that only a whole run can break. The file of this name in the engine has all others.

use seaworthy_engine::base::property::rule::RULES;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::testing;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::Source;
use seaworthy_test_support::test_size::plain_or_gate;

fn broken_in(report: &RunReport) -> Option<&'static str> {
    report.violation.as_ref().map(|found| found.rule())
}

#[test]
fn runs_break_their_rule() {
    for (name, scenarios, bug) in testing::RULES_OF_RUNS.iter().step_by(plain_or_gate(3, 1)) {
        let others =
            RULES.iter().filter(|rule| rule.name != *name && rule.risk.is_some() && !rule.is_essential);
        let simulator = others.copied().fold(Simulator::default(), Simulator::without_rule);
        let source = Source::find(scenarios, simulator.system()).unwrap();
        let source = bug.iter().fold(source, |source, bug| source.with_bug(bug));
        let is_broken = |seed| {
            let scenario = Scenario { expect: Vec::new(), ..source.scenario(seed).into_owned() };
            broken_in(&simulator.run(&scenario, seed)) == Some(name)
        };
        assert!((0..500).any(is_broken), "{name}");
    }
}

#[cfg(all(unix, feature = "process"))]
#[test]
fn outputs_of_a_process_break_their_rule() {
    for (name, fields) in testing::RULES_OF_OUTPUTS.iter().step_by(plain_or_gate(3, 1)) {
        let output = format!(r#"{{"role":"follower","term":0,"commit":0,{fields}}}"#);
        let command = format!(
            r#"read line; echo '{{"protocol":1,"name":"sh"}}'
            while read -r line; do case $line in *reset*) echo {{}};; *) echo '{output}';; esac; done"#
        );
        let system = seaworthy_server_search::process::ProcessSystem::start(
            &command,
            std::time::Duration::from_secs(60),
        )
        .unwrap();
        let scenario =
            seaworthy_search::scenarios::parse("a.json", r#"{"name": "a", "claim": "It holds."}"#).unwrap();
        assert_eq!(broken_in(&system.simulator().run(&scenario, 0)), Some(*name));
    }
}
