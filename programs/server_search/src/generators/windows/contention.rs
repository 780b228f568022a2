//! Windows in which many operations overlap. Ordinary clients pause between operations, so theirs hardly ever do.

use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::load::Load;
use crate::generators::parts::load::Request::{Read, Write};
use crate::generators::parts::outages::{SHORT_STALLS, SLOW_DISK, STALLS};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::Kind;
use seaworthy_engine::scenarios::scalar::{Ppm, Target};

// An event with odds of N happens one time in N.

/// The odds that the operator gives commands during the contention.
const COMMAND_ODDS: u64 = 3;
/// The odds that a run which is not only about transactions has bursts.
const BURST_ODDS: u64 = 4;
/// The odds that bursts of transactions have only a few clients. Otherwise they are wide.
const NARROW_BURST_ODDS: u64 = 4;
/// The odds that wide bursts don't prefer fresh keys. With fresh keys, their transactions overlap in a ring.
const USUAL_KEYS_ODDS: u64 = 4;
/// The time over which a wide burst begins, so that some operations start just as others end.
const SPREAD_MILLIS_CHOICES: [u64; 5] = [5, 30, 60, 60, 120];

/// Makes operations overlap while threads stall, syncs are slow, or the operator gives commands.
pub(super) fn contention(builder: &mut ScenarioBuilder<'_>) {
    let (has_stalls, has_slow_syncs) = builder.draw.in_turn(&[(true, false), (true, true), (false, true)]);
    builder.use_one_key();
    builder.use_values_of(0);
    let has_slow_syncs = has_slow_syncs && builder.allows(&SLOW_DISK);
    if has_slow_syncs {
        builder.begin(&SLOW_DISK, &[Target::All]);
    }
    if (has_stalls || !has_slow_syncs)
        && let Some(stalls) = builder.allowed(&[&SHORT_STALLS, &STALLS]).first()
    {
        builder.begin(stalls, &[Target::All]);
    }
    let length = builder.updates(if has_slow_syncs { 64 } else { 16 });
    let operates = builder.draw.one_in(COMMAND_ODDS);
    for _ in 0..3 {
        if operates {
            builder.give_any_command(&[Target::Any]);
        }
        // Most races need two updates.
        builder.load(Load::of(&[Write, Write, Read], 60).at(&[Target::Any]).by_clients(6).over(length / 3));
    }
    // The operations queue up at their clients, so they need extra time to finish.
    builder.wait(length * 3);
}

pub(super) fn has_transactions(builder: &ScenarioBuilder<'_>) -> bool {
    builder.system.declaration.workloads().iter().any(|workload| workload.kind() == Kind::Transactions)
}

pub(super) fn transactions(builder: &mut ScenarioBuilder<'_>) {
    builder.scenario.operations.workloads = vec![Kind::Transactions];
    add_bursts(builder, Span::seconds(4));
    builder.wait(Span::millis(4_200));
}

/// Adds bursts within `length`, in each of which several clients begin at nearly the same moment. It does not advance
/// the current time.
pub(crate) fn add_bursts(builder: &mut ScenarioBuilder<'_>, length: Span) {
    let declared = builder.system.declaration.workloads();
    let chosen = &builder.scenario.operations.workloads;
    let mut used = declared.iter().filter(|workload| chosen.is_empty() || chosen.contains(&workload.kind()));
    let is_about_isolation = used.all(|workload| workload.kind() == Kind::Transactions);
    if declared.is_empty() || !is_about_isolation && !builder.draw.one_in(BURST_ODDS) {
        return;
    }
    let is_wide = is_about_isolation && !builder.draw.one_in(NARROW_BURST_ODDS);
    let bursts = if is_wide {
        builder.affordable(40)
    } else if is_about_isolation {
        12
    } else {
        4
    };
    let clients = if is_wide { 8 } else { 3 };
    let operations = if is_wide { 8 } else { 12 };
    if is_wide && !builder.draw.one_in(USUAL_KEYS_ODDS) {
        builder.scenario.operations.fresh_keys = Ppm::new(900_000);
    }
    for _ in 0..bursts {
        let spread = Span::millis(if is_wide { builder.draw.any_of(&SPREAD_MILLIS_CHOICES) } else { 0 });
        let burst = Load::of(&[Write, Write, Write, Read], operations).at(&[Target::Any]).by_clients(clients);
        let time = builder.schedule.now + builder.any_span(Span::ZERO, length);
        builder.starting_at(time, |builder| builder.load(burst.over(spread)));
    }
}
