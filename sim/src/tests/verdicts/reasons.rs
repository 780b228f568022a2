//! A reason is true: the records of a run show what each of its excuses names.

use super::{excuse, scenario_for};
use seaworthy_engine::base::excuse::Excuse::{self, *};
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::duration_sampler::Sampler;
use seaworthy_engine::engine::network::LossCause;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{InstructionName, Record};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::Mix;
use seaworthy_test_support::test_size::{part_or_whole, short_or_full};
use std::collections::BTreeSet;

/// A run of our Raft with all checks. `records` are those before the end of its faults.
struct Run<'a> {
    scenario: &'a Scenario,
    report: &'a RunReport,
    records: &'a [(Time, Record)],
}

impl Run<'_> {
    fn count(&self, is_such: impl Fn(&Record) -> bool) -> u64 {
        self.records.iter().filter(|(_, record)| is_such(record)).count() as u64
    }

    /// Whether for a fifth of the run something has begun and not ended. `change` tells for a record which of the two it is.
    fn lasts<K: Ord>(&self, change: impl Fn(&Record) -> Option<(K, bool)>) -> bool {
        let (mut open, mut since, mut total) = (BTreeSet::new(), Time::ZERO, 0);
        // Waits may prolong the faults beyond the scenario's duration.
        let last = self.records.last().map_or(Time::ZERO, |(at, _)| *at);
        let end = last.max(Time::ZERO + self.scenario.duration);
        for (at, record) in self.records.iter().chain([&(end, Record::Healed)]) {
            total += if open.is_empty() { 0 } else { at.0 - since.0 };
            since = *at;
            match change(record) {
                Some((what, true)) => open.insert(what),
                Some((what, false)) => open.remove(&what),
                None => continue,
            };
        }
        self.scenario.duration.0 <= 5 * total
    }

    fn shows(&self, excuse: Excuse) -> bool {
        let Self { scenario, report, .. } = self;
        let timeout = scenario.cluster.election_timeout_min;
        let operations = report.operations.ok + report.operations.fail + report.operations.info;
        let is_slow = |distribution| timeout.0 / 8 < Sampler::from(distribution).longest().0;
        match excuse {
            HostDown => self.lasts(|record| match *record {
                Record::Crashed { node, .. } | Record::Paused { node } => Some((node, true)),
                Record::Booted { node, .. } | Record::Resumed { node } => Some((node, false)),
                _ => None,
            }),
            CutLink => {
                let cuts = |record: &Record| matches!(record, Record::Cut { .. } | Record::Clogged { .. });
                self.lasts(|record| cuts(record).then_some(((), true)))
                    || 0 < self.count(|record| matches!(record, Record::Lost { .. }))
                    || report.faults.contains_key("rule")
            }
            LostMessages => {
                let lost = self.count(|record| {
                    matches!(
                        record,
                        Record::Lost { cause: LossCause::Random | LossCause::Rule | LossCause::Full, .. }
                    )
                });
                scenario.duration.0
                    <= 5 * lost * seaworthy_engine::engine::judging::patience(scenario).answer.0
            }
            SlowLink => {
                let is_late = |(at, record): &(Time, Record)| matches!(record, Record::Sent { arrival, .. } | Record::Duplicated { arrival, .. } if timeout.0 / 16 < arrival.0 - at.0);
                self.records.iter().any(is_late)
            }
            SlowHost => {
                0 < self.count(|record| matches!(record, Record::Fault { kind: FaultKind::SlowDisk, .. }))
                    || scenario.cpu != Default::default()
                    || is_slow(&scenario.disk.sync)
                    || scenario.disk.nodes.iter().any(|disk| is_slow(&disk.sync))
            }
            FaultPoint => !report.reached.fault_points_fired.is_empty(),
            LostDisk => {
                0 < self
                    .count(|record| matches!(record, Record::Wiped { .. } | Record::BackupRestored { .. }))
            }
            FrequentFaults => {
                1 < report.faults.values().chain(report.reached.fault_points_fired.values()).sum::<u64>()
            }
            NoQuorum => !report.faults.is_empty() || self.shows(SlowLink) || self.shows(SlowHost),
            LeaderChanges => 1 < report.elections,
            MembershipChange | OpenRequest => {
                let is_change = |record: &Record| {
                    matches!(
                        record,
                        Record::Instructed { instruction: InstructionName::ChangeMembership, .. }
                    )
                };
                0 < self.count(is_change) || report.faults.contains_key("change_membership")
            }
            NoClients => {
                operations == 0 && self.count(|record| matches!(record, Record::RequestDelivered { .. })) == 0
            }
            NoAnswer => {
                report.operations.ok == 0 && (scenario.workload.is_some() || !scenario.timeline.is_empty())
            }
            NoWorkload => scenario.workload.is_none(),
            // These blame nothing that happens in a run.
            ShortRun | NoOccasion | Settings | NotApplicable => true,
            DiskFault | NotShown | NoFollowers | Undecided | NeedsLiveness | BrokenRule | SwitchedOff
            | Supervised | NoReadBack | UnknownTake | Standby | AwaitsOperator | Damage | WrongClock
            | LastUpdatesLost | NothingLogged | TextInOtherFile | RegularExpression | NoDeclaredWorkload
            | NotForServers => false,
        }
    }
}

#[test]
fn the_records_of_random_runs_show_what_their_excuses_name() {
    let simulator = Simulator::default();
    let mix = Mix::random(simulator.system());
    let (mut seen, mut untrue) = (BTreeSet::new(), Vec::new());
    for number in 0..short_or_full(300, 4_000) {
        let (source, seed) = mix.locate(0, number);
        let scenario = &*source.scenario(seed);
        let (report, recording) =
            &simulator.execute(RunRequest::new(scenario, seed).with_records(u64::MAX, None));
        let records = recording.records.split(|(_, record)| *record == Record::Healed).next().unwrap();
        for (name, excuses) in &report.reached.not_judged.excuses {
            seen.extend(excuses.keys().copied());
            let wrong = excuses.keys().filter(|excuse| !Run { scenario, report, records }.shows(**excuse));
            untrue.extend(wrong.map(|excuse| format!("{}: {name}, {excuse:?}", scenario.name)));
        }
    }
    assert!(untrue.is_empty(), "{}", untrue.join("\n"));
    assert!(short_or_full(8, 14) <= seen.len(), "{seen:?}");
}

/// The excuses of a run of our Raft with these fields.
fn excuses(fields: &str) -> (RunReport, BTreeSet<Excuse>) {
    let simulator = Simulator::default();
    let report = simulator.run(&scenario_for(&simulator, fields), 0);
    let all = report.reached.not_judged.excuses.values().flat_map(|counts| counts.keys().copied()).collect();
    (report, all)
}

#[test]
fn a_run_without_faults_blames_none_and_one_without_clients_says_so() {
    for duration in ["1s", "3s", "30s"] {
        let (report, all) = excuses(&format!(r#""duration": "{duration}""#));
        assert!(all.is_subset(&[NotApplicable, ShortRun, NoOccasion, Settings, NoClients].into()), "{all:?}");
        for name in ["linearizability", "requests_answered", "catch_up", "liveness.answers"] {
            assert_eq!(excuse(&report, name), Some(NoClients), "{name}");
        }
    }
}

#[test]
fn a_fault_is_blamed_if_it_lasts_and_not_if_it_is_short() {
    let faults = [
        (r#"{"crash": [3]}"#, r#"{"restart": [3]}"#, HostDown),
        (r#"{"pause": 3}"#, r#"{"resume": 3}"#, HostDown),
        (r#"{"isolate": 3}"#, r#""heal""#, CutLink),
        (r#"{"loss": 0.5}"#, r#"{"loss": 0}"#, LostMessages),
        (r#"{"latency": "100ms"}"#, r#"{"latency": "1ms"}"#, SlowLink),
    ];
    for (fault, repair, named) in faults {
        let between = |from: &str, to: &str| {
            excuses(&format!(
                r#""duration": "5s", "workload": {{"clients": 2, "think_time": "20ms"}},
                "timeline": [{{"at": "{from}", "do": {fault}}}, {{"at": "{to}", "do": {repair}}}]"#
            ))
        };
        assert_eq!(excuse(&between("1s", "4.9s").0, "leader_stability"), Some(named), "{fault}");
        let (report, all) = between("2.5s", "2.54s");
        assert_eq!(excuse(&report, "leader_stability"), Some(ShortRun), "{fault}");
        assert!(!all.contains(&named) && !all.contains(&FrequentFaults), "{fault}: {all:?}");
    }
}

#[test]
fn a_check_that_a_run_passes_to_reach_its_expected_violation_is_not_called_switched_off() {
    let simulator = Simulator::default();
    let sources = seaworthy_search::sweep::Source::find_all("injected", simulator.system()).unwrap();
    for source in sources.iter().step_by(part_or_whole(5, 1)) {
        let report = simulator.run(&source.scenario(0), 0);
        let mut excuses = report.reached.not_judged.excuses.values();
        assert!(!excuses.any(|counts| counts.contains_key(&SwitchedOff)), "{}", report.scenario);
    }
}
