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

/// The share of fresh keys in wide bursts that prefer them.
const FRESH_KEYS_PPM: u32 = 900_000;
/// The time within which the bursts of the window `transactions` begin, and the extra time for the last one to finish.
const TRANSACTIONS_TIME: Span = Span::seconds(4);
const TIME_TO_FINISH: Span = Span::millis(200);

/// What makes operations take long enough to overlap.
#[derive(Clone, Copy, PartialEq)]
enum Slowdown {
    Stalls,
    SlowSyncs,
    Both,
}

/// How many bursts a run has, and how many clients and operations each of them has.
struct Bursts {
    count: u64,
    clients: u32,
    operations: u64,
}

/// Makes operations overlap while threads stall, syncs are slow, or the operator gives commands.
pub(super) fn contention(builder: &mut ScenarioBuilder<'_>) {
    let slowdown = builder.draw.in_turn(&[Slowdown::Stalls, Slowdown::Both, Slowdown::SlowSyncs]);
    builder.use_one_key();
    builder.use_short_values();
    let has_slow_syncs = slowdown != Slowdown::Stalls && builder.allows(&SLOW_DISK);
    if has_slow_syncs {
        builder.begin(&SLOW_DISK, &[Target::All]);
    }
    // Stalls also stand in for slow syncs that the system doesn't allow.
    let wants_stalls = slowdown != Slowdown::SlowSyncs || !has_slow_syncs;
    if wants_stalls && let Some(stalls) = builder.allowed(&[&SHORT_STALLS, &STALLS]).first() {
        builder.begin(stalls, &[Target::All]);
    }
    let length = builder.time_for_updates(if has_slow_syncs { 64 } else { 16 });
    let has_commands = builder.draw.one_in(COMMAND_ODDS);
    for _ in 0..3 {
        if has_commands {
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
    add_bursts(builder, TRANSACTIONS_TIME);
    builder.wait(TRANSACTIONS_TIME + TIME_TO_FINISH);
}

/// Adds bursts within `length`, in each of which several clients begin at nearly the same moment. It does not advance
/// the current time.
pub(crate) fn add_bursts(builder: &mut ScenarioBuilder<'_>, length: Span) {
    let declared = builder.system.declaration.workloads();
    let chosen = &builder.scenario.operations.workloads;
    let mut used = declared.iter().filter(|workload| chosen.is_empty() || chosen.contains(&workload.kind()));
    let has_only_transactions = used.all(|workload| workload.kind() == Kind::Transactions);
    let has_bursts = !declared.is_empty() && (has_only_transactions || builder.draw.one_in(BURST_ODDS));
    if !has_bursts {
        return;
    }
    let is_wide = has_only_transactions && !builder.draw.one_in(NARROW_BURST_ODDS);
    let Bursts { count, clients, operations } = if is_wide {
        Bursts { count: builder.fewer_if_costly(40), clients: 8, operations: 8 }
    } else if has_only_transactions {
        Bursts { count: 12, clients: 3, operations: 12 }
    } else {
        Bursts { count: 4, clients: 3, operations: 12 }
    };
    if is_wide && !builder.draw.one_in(USUAL_KEYS_ODDS) {
        builder.scenario.operations.fresh_keys = Ppm::new(FRESH_KEYS_PPM);
    }
    for _ in 0..count {
        let spread = Span::millis(if is_wide { builder.draw.any_of(&SPREAD_MILLIS_CHOICES) } else { 0 });
        let burst = Load::of(&[Write, Write, Write, Read], operations).at(&[Target::Any]).by_clients(clients);
        let time = builder.schedule.now + builder.any_span(Span::ZERO, length);
        builder.starting_at(time, |builder| builder.load(burst.over(spread)));
    }
}
