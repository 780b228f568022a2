//! Operations that overlap. Clients that think between their operations hardly ever meet within one.

use crate::generators::parts::ServerRun;
use crate::generators::parts::load::Load;
use crate::generators::parts::load::Request::{Read, Write};
use crate::generators::parts::outages::{SHORT_STALLS, SLOW_DISK, STALLS};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::Kind;
use seaworthy_engine::scenarios::scalar::{Ppm, Target};

/// Operations overlap while threads stall, syncs are slow, or the operator gives commands.
pub(super) fn contention(run: &mut ServerRun<'_>) {
    let (has_stalls, has_slow_syncs) = run.draw.in_turn(&[(true, false), (true, true), (false, true)]);
    run.use_one_key();
    run.use_values_of(0);
    let has_slow_syncs = has_slow_syncs && run.allows(&SLOW_DISK);
    if has_slow_syncs {
        run.begin(&SLOW_DISK, &[Target::All]);
    }
    if let Some(stalls) =
        run.allowed(&[&SHORT_STALLS, &STALLS]).first().filter(|_| has_stalls || !has_slow_syncs)
    {
        run.begin(stalls, &[Target::All]);
    }
    let (length, operates) = (run.updates(if has_slow_syncs { 64 } else { 16 }), run.draw.one_in(3));
    for _ in 0..3 {
        if operates {
            run.give_any_command(&[Target::Any]);
        }
        // Most races need two updates.
        run.load(Load::of(&[Write, Write, Read], 60).at(&[Target::Any]).by_clients(6).over(length / 3));
    }
    // The operations queue up at their clients.
    run.wait(length * 3);
}

pub(super) fn has_transactions(run: &ServerRun<'_>) -> bool {
    run.system.declaration.workloads().iter().any(|workload| workload.kind() == Kind::Transactions)
}

pub(super) fn transactions(run: &mut ServerRun<'_>) {
    run.scenario.operations.workloads = vec![Kind::Transactions];
    add_bursts(run, Span::seconds(4));
    run.wait(Span::millis(4_200));
}

/// Adds bursts within `length`, in each of which several clients begin at nearly the same moment. A run that is not about
/// transactions seldom has them. No time passes.
pub(crate) fn add_bursts(run: &mut ServerRun<'_>, length: Span) {
    let (declared, chosen) = (run.system.declaration.workloads(), &run.scenario.operations.workloads);
    let mut used = declared.iter().filter(|workload| chosen.is_empty() || chosen.contains(&workload.kind()));
    let is_about_isolation = used.all(|workload| workload.kind() == Kind::Transactions);
    if declared.is_empty() || !is_about_isolation && !run.draw.one_in(4) {
        return;
    }
    // With fresh keys, the transactions of a wide burst are rings.
    let is_wide = is_about_isolation && !run.draw.one_in(4);
    let (bursts, clients, operations) =
        if is_wide { (run.affordable(40), 8, 8) } else { (if is_about_isolation { 12 } else { 4 }, 3, 12) };
    if is_wide && !run.draw.one_in(4) {
        run.scenario.operations.fresh_keys = Ppm::new(900_000);
    }
    for _ in 0..bursts {
        // Some operations also begin when others have just ended.
        let spread = Span::millis(if is_wide { run.draw.any_of(&[5, 30, 60, 60, 120]) } else { 0 });
        let burst = Load::of(&[Write, Write, Write, Read], operations).at(&[Target::Any]).by_clients(clients);
        let time = run.schedule.now + run.any_span(Span::ZERO, length);
        run.starting_at(time, |run| run.load(burst.over(spread)));
    }
}
