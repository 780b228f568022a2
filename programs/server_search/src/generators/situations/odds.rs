//! How likely each random choice of an episode is.

use seaworthy_search::generators::language::draw::Odds::{self, AllButOneIn, OneIn};

/// A server that starts slowly gets a second episode.
pub(super) const SECOND_EPISODE_IF_SLOW: Odds = OneIn(2);

/// Updates add and delete keys, so that the state grows. A run with a transfer has the higher odds.
pub(super) const GROWING_STATE: Odds = OneIn(6);
pub(super) const GROWING_STATE_FOR_TRANSFER: Odds = AllButOneIn(3);
/// Otherwise, all operations use the same key.
pub(super) const ONE_KEY: Odds = OneIn(2);
/// Values are long enough for a power loss to tear them.
pub(super) const LONG_VALUES: Odds = AllButOneIn(3);

/// The episode targets the leader, in a situation that any node can be in.
pub(super) const TARGETS_LEADER: Odds = OneIn(3);
/// The leader has only just taken over.
pub(super) const NEW_LEADER: Odds = OneIn(2);
/// A minority is out during the move, so that every acknowledgement depends on the targeted node.
pub(super) const BARE_QUORUM: Odds = AllButOneIn(3);
/// The majority carries on before the move at a cut-off node.
pub(super) const MAJORITY_MOVES_ON: Odds = AllButOneIn(3);
/// A node that is behind has just been reconnected.
pub(super) const HAS_JUST_RETURNED: Odds = OneIn(2);
/// The others run an operator command while a node is away.
pub(super) const COMMAND_WHILE_AWAY: Odds = AllButOneIn(4);
/// A transfer follows an absence, although the survey found a command or a fault that triggers one.
pub(super) const TRANSFER_BY_ABSENCE: Odds = OneIn(3);
/// The move comes with the first packets of a transfer.
pub(super) const EARLY_IN_TRANSFER: Odds = OneIn(6);

/// Another move follows the one whose turn it is.
pub(super) const SECOND_MOVE: Odds = AllButOneIn(3);
/// The second move restarts its node.
pub(super) const SECOND_MOVE_RESTARTS: Odds = OneIn(2);
/// An outage lasts until the others have gone on without its node.
pub(super) const OUTLASTS_FAILOVER: Odds = OneIn(3);
/// An outage outlasts most timeouts. A run has at most one such outage.
pub(super) const LONG_OUTAGE: Odds = OneIn(24);
/// The power fails after a hung or failed sync, because nothing else reveals what wasn't written.
pub(super) const POWER_LOSS_AFTER_BAD_SYNC: Odds = AllButOneIn(3);
/// The start after an outage is interrupted too.
pub(super) const INTERRUPTED_RESTART: Odds = OneIn(6);

/// The connections of a returning node are reset, which saves the wait for TCP.
pub(super) const RESETS_ON_RETURN: Odds = AllButOneIn(4);
/// The targeted node restarts after more updates, because a faulty recovery often only shows at the next one.
pub(super) const RESTARTS_AGAIN: Odds = AllButOneIn(3);
/// The quorum changes as soon as the moves are over, before the targeted node can catch up.
pub(super) const SWAPS_AT_ONCE: Odds = OneIn(3);
/// The moves of the last episode are the run's last faults.
pub(super) const ENDS_AFTER_MOVES: Odds = OneIn(3);

/// The second move targets the same node this many times as often as either named node.
pub(super) const SAME_TARGET_WEIGHT: u32 = 4;
/// A moment is short this many times as often as it is long.
pub(super) const SHORT_MOMENT_WEIGHT: u32 = 3;
/// A node that falls behind misses this multiple of `MISSED_UPDATES`, each choice with its weight.
pub(super) const MISSED_UPDATES_FACTORS: [(u64, u32); 2] = [(1, 3), (4, 1)];
/// The sizes of values in a run with a transfer, and of long values in other runs.
pub(super) const TRANSFER_VALUE_BYTES: [u64; 3] = [9_000, 30_000, 30_000];
pub(super) const LONG_VALUE_BYTES: [u64; 2] = [1_500, 9_000];
/// The number of requests in a burst, and how many of them begin within the time of one update.
pub(super) const BURST_SIZES: [u64; 2] = [12, 40];
pub(super) const BURST_SPEEDS: [u64; 2] = [2, 16];
