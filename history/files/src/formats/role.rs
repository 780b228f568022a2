//! What a column of a table or a field of a map holds, and the names by which that is recognised.

use super::unit::Unit;
use super::words::normalized;

/// What a column or a field holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Role {
    /// The client.
    Process,
    /// Whether the operation starts, or how it ends.
    Kind,
    /// The name of the operation.
    Function,
    /// The argument at the start of an operation, and the answer at its end.
    Value,
    /// When the event happened.
    Time,
    /// The object on which the operation works.
    Key,
    /// See [`Operation::position`](seaworthy_history::Operation::position).
    Position,
    /// The time of the call, if a record has a whole operation.
    Start,
    /// The time of the answer, if a record describes a whole operation.
    End,
    /// The argument, if it is recorded apart from the answer.
    Input,
    /// The answer, if it is recorded apart from the argument.
    Output,
    /// A command of Seaworthy's own store.
    Command,
    /// The read mode of a command for Seaworthy's own store.
    ReadMode,
    /// How the operation ended: a word, or whether it succeeded.
    Outcome,
    /// The text of an error. It is empty after a success.
    Error,
    /// Whether the operation had no effect.
    Failed,
    /// Whether the operation's outcome is unknown.
    Unknown,
    /// Whether a read has found a value.
    Found,
    /// The value that a compare-and-set expects.
    Expected,
    /// The value that a compare-and-set writes.
    New,
    /// Whether a compare-and-set replaced the value.
    Swapped,
    /// The list of operations, in a map that has several lists.
    Operations,
    /// The time from the call to the answer, if no record has an end.
    Duration,
    /// A field to ignore. No alternative interpretation of the file assigns it a role either.
    Ignored,
}

/// Each role in declaration order, with the name that users type and its usual names in files. If a file uses
/// several of these names, the earliest in the list wins.
const NAMES: [(Role, &str, &str); ROLES] = [
    (
        Role::Process,
        "process",
        "process processid proc client clientid thread threadid worker pid workerid cid",
    ),
    (Role::Kind, "type", "type eventtype event kind phase"),
    (
        Role::Function,
        "operation",
        "f operation op function action method cmd optype operationtype opkind opname",
    ),
    (Role::Value, "value", "value val"),
    (Role::Time, "time", "time timestamp ts datetime eventtime t at when clock"),
    (Role::Key, "key", "key k keyname register reg variable var object obj"),
    (Role::Position, "revision", "position revision"),
    (
        Role::Start,
        "start",
        "start starttime started call calltime begin invoke invoked invocation inv called t0",
    ),
    (
        Role::End,
        "end",
        "end endtime ended return returntime finish finished completed complete completion ret t1",
    ),
    (Role::Input, "input", "input argument arg inputvalue inputval writevalue in args request"),
    (
        Role::Output,
        "output",
        "answer output outputvalue outputval readvalue returnvalue resultvalue result response out res reply observed \
         got actual",
    ),
    (Role::Command, "", "command"),
    (Role::ReadMode, "", "read"),
    (Role::Outcome, "outcome", "outcome status success ok succeeded successful isok issuccess statuscode"),
    (Role::Error, "error", "error err errormessage errormsg errmsg errorcode exception"),
    (Role::Failed, "failed", "failed rejected refused aborted"),
    (Role::Unknown, "unknown", "unknown indeterminate ambiguous uncertain timeout timedout pending"),
    (Role::Found, "found", "found present exists"),
    (Role::Expected, "expected", "expected expectedvalue expectedval expect old oldvalue"),
    (Role::New, "new", "new newvalue newval"),
    (Role::Swapped, "swapped", "swapped casapplied casok cassuccess"),
    (Role::Operations, "operations", ""),
    (Role::Duration, "duration", "duration latency elapsed took dur lat rtt"),
    (Role::Ignored, "ignored", ""),
];

/// The number of roles.
pub(super) const ROLES: usize = Role::Ignored as usize + 1;

/// What may follow the name of a time besides a unit, as in `time_ms` or `started_at_unix_nano`.
const TIME_SUFFIXES: &str = "utc at time ts timestamp unix epoch tick";

/// The maximum number of such suffixes and units in one name.
const SUFFIXES_MAX: u8 = 3;

impl Role {
    pub(super) fn is_time(self) -> bool {
        matches!(self, Self::Time | Self::Start | Self::End | Self::Duration)
    }

    /// Whether a field with this role says that an operation starts, or how it ends.
    pub(super) fn is_label(self) -> bool {
        matches!(self, Self::Kind | Self::Outcome | Self::Error | Self::Failed | Self::Unknown)
    }

    pub(super) fn all() -> impl Iterator<Item = Self> {
        NAMES.iter().map(|(role, ..)| *role)
    }

    /// Returns the role's name, as used by `--column`.
    pub fn name(self) -> &'static str {
        let (_, name, usual) = NAMES[self as usize];
        if name.is_empty() { usual } else { name }
    }

    /// Finds the first free role for which this is a usual name. Also returns the name's rank among that
    /// role's names.
    pub(super) fn of_usual_name(name: &str, is_free: impl Fn(Self) -> bool) -> Option<(Self, u8)> {
        let name = normalized(name);
        Self::all().filter(|role| is_free(*role)).find_map(|role| Some((role, role.rank_of(&name)? as u8)))
    }

    /// The position of a normalized name among this role's usual names. Variants such as `start_ms` come after all of them.
    fn rank_of(self, name: &str) -> Option<usize> {
        let (_, _, usual_names) = NAMES[self as usize];
        let usual_names = || usual_names.split_whitespace();
        if let Some(position) = usual_names().position(|usual| usual == name) {
            return Some(position);
        }
        let is_variant = |usual| is_name_of_time(name, usual);
        let position = match self {
            Self::Time | Self::Start | Self::Duration => usual_names().position(is_variant)?,
            Self::End => usual_names().chain(["response", "resp", "returned"]).position(is_variant)?,
            _ => return None,
        };
        Some(usual_names().count() + position)
    }

    /// The roles that a user can give to a column, with their names.
    pub fn named() -> impl Iterator<Item = (Self, &'static str)> {
        NAMES.iter().map(|(role, name, _)| (*role, *name)).filter(|(_, name)| !name.is_empty())
    }
}

/// Whether `name` is the `usual` name with extra words that mark it as a time, as in `t_start` and
/// `start_time_ms`.
fn is_name_of_time(name: &str, usual: &str) -> bool {
    fn are_suffixes(rest: &str, most: u8) -> bool {
        let mut rests =
            TIME_SUFFIXES.split(' ').chain(Unit::spellings()).filter_map(|suffix| rest.strip_prefix(suffix));
        rest.is_empty() || (0 < most && rests.any(|rest| are_suffixes(rest, most - 1)))
    }
    let mut rests = ["", "t", "ts", "time", "ms", "us", "ns"]
        .into_iter()
        .filter_map(|prefix| name.strip_prefix(prefix)?.strip_prefix(usual));
    name != usual && rests.any(|rest| are_suffixes(rest, SUFFIXES_MAX))
}

/// Finds the unit in the name of a time, even without a separator, as in `startms`.
pub(super) fn unit_in(name: &str) -> Option<Unit> {
    let letters = normalized(name);
    let is_time = |rest: &str| Role::of_usual_name(rest, |_| true).is_some_and(|(role, _)| role.is_time());
    // A single `s` may just be the end of `ts`.
    let mut spellings = Unit::spellings().filter(|unit| *unit != "s");
    let joined =
        spellings.find(|unit| letters.strip_suffix(unit).or(letters.strip_prefix(unit)).is_some_and(is_time));
    joined.and_then(Unit::of_name).or_else(|| Unit::among_words(name))
}
