//! Rust programs that were written for the first release compile and run.
#![allow(deprecated, reason = "they use former names")]

mod readme {
    use seaworthy_sim::testing::Sweep;

    #[test]
    fn somebody_is_elected() {
        Sweep::of_bundled("elections/first-election").expect("it is bundled").seeds(0..20).assert_holds();
    }
}

#[test]
fn the_example_of_the_front_page_runs() {
    use seaworthy_sim::run::{Verdict, run};
    use seaworthy_sim::scenario::model::{Action, Moment, Scenario, Workload};
    use seaworthy_sim::scenario::{scalar::Target, validate};
    use seaworthy_sim::time::Span;

    let mut scenario =
        Scenario::named("cut-off", "The leader is cut off; another takes over, nothing is lost.");
    scenario.workload = Some(Workload::default());
    scenario.timeline.push(Moment { at: Span::seconds(3), action: Action::Isolate(Target::Leader) });
    validate(&scenario).expect("the scenario makes sense");

    let report = run(&scenario, 7);
    assert_eq!(report.verdict, Verdict::Ok);
    assert!(report.elections >= 2);
    assert_eq!(run(&scenario, 7).fingerprint, report.fingerprint); // the same run, to the last bit
    assert_ne!(run(&scenario, 8).fingerprint, report.fingerprint); // other luck
}

#[test]
#[should_panic = "no seed to run"]
fn a_former_sweep_takes_its_seeds() {
    let directory = crate::test_directory::TestDirectory::new();
    seaworthy_sim::testing::Sweep::of_file(directory.path("calm.json")).unwrap().seeds(0..0).assert_holds();
}

#[test]
fn former_functions_give_the_same_run() {
    use seaworthy_sim::choice::Choice;
    use seaworthy_sim::run::{RunReport, run, run_replica, run_with};

    let scenario = seaworthy_sim::scenario::Scenario::named("calm", "A leader is elected.");
    let report = run(&scenario, 7);
    let (same, recording) = run_with(&scenario, Choice::seeded(7), 7, true);
    assert_eq!((&same, recording.trace.is_empty()), (&report, false));
    let (same, _) =
        run_replica::<seaworthy_sim::seaworthy::Seaworthy>(&scenario, &mut Choice::seeded(7), false);
    assert_eq!(RunReport { seed: 7, ..same }, report);
}

/// The paths that have changed. This module compiles only if each of them leads to a public item.
#[allow(unused_imports, reason = "only their existence is tested")]
mod paths {
    use seaworthy_sim::artifact::{
        Likeness as _, Lines as _, commands as _, is_artifact as _, quoted as _, traces_part as _,
    };
    use seaworthy_sim::check::{SIGHTS as _, Sight as _};
    use seaworthy_sim::choice::{Choice as _, Stream as _};
    use seaworthy_sim::clock::Clock as _;
    use seaworthy_sim::coverage::{Coverage as _, ROLES as _, SIZES as _};
    use seaworthy_sim::disk::{
        CRASH_POINTS as _, CrashPoint as _, Failure as _, Format as _, Losses as _, Trouble as _,
    };
    use seaworthy_sim::fault::{FaultKind as _, KINDS as _, in_play as _};
    use seaworthy_sim::fuzzing::{
        Target as _, command as _, differential as _, history_text as _, message as _, scenario_text as _,
    };
    use seaworthy_sim::linearizability::{Budget as _, Unexplained as _};
    use seaworthy_sim::nemesis::target::{Status as _, some as _};
    use seaworthy_sim::nemesis::{FAULTS as _, is_of_files as _, least_nodes as _};
    use seaworthy_sim::network::Cause as _;
    use seaworthy_sim::network::distribution::Sampler as _;
    use seaworthy_sim::observation::{Asks as _, Carried as _, Property as _, Violation as _};
    use seaworthy_sim::planted::clients::BUGS as _;
    use seaworthy_sim::planted::elections::BUGS as _;
    use seaworthy_sim::planted::figures::{
        BugFigures as _, Catch as _, Spread as _, SwarmFigures as _, Verdict as _,
    };
    use seaworthy_sim::planted::hunt::{End as _, Ground as _, Hunt as _, MAX_STEPS as _, run as _};
    use seaworthy_sim::planted::membership::BUGS as _;
    use seaworthy_sim::planted::replication::BUGS as _;
    use seaworthy_sim::planted::shrunk::{FEW as _, ShrunkFigures as _, SmallRun as _};
    use seaworthy_sim::planted::snapshots::BUGS as _;
    use seaworthy_sim::planted::storage::BUGS as _;
    use seaworthy_sim::planted::study::{
        Control as _, Hunts as _, SightFigures as _, StudiedBug as _, Study as _, hunt as _,
    };
    use seaworthy_sim::planted::{
        CATALOGUE as _, Directed as _, PlantedBug as _, all as _, find as _, flaws as _, names as _,
        nearest as _,
    };
    use seaworthy_sim::queue::Queue as _;
    use seaworthy_sim::report::{ViolationRecord as _, identity as _, since_start as _};
    use seaworthy_sim::run::{
        Cutoff as _, Deed as _, Found as _, MessageCounts as _, OperationCounts as _, Recording as _,
        RunReport as _, TraceLine as _, Verdict as _, run_replica as _, run_with as _,
    };
    use seaworthy_sim::scenario::expectation::{Standing as _, holds as _};
    use seaworthy_sim::scenario::model::{Fault as _, Moment as _};
    use seaworthy_sim::seaworthy::{FromPlanted as _, Seaworthy as _};
    use seaworthy_sim::shrink::Shrunk as _;
    use seaworthy_sim::story::{depth as _, statement as _, telling as _};
    use seaworthy_sim::swarm::draw as _;
    use seaworthy_sim::sweep::{
        Cause as _, Undecided as _, attempt as _, bundled_batches as _, caught as _, ordered as _,
        replay_by_seed as _, verify_by_seed as _,
    };
    use seaworthy_sim::testing::Sweep as _;
    use seaworthy_sim::trace::fingerprint::Fingerprint as _;
}
