//! What a column of a table or a field of a map holds, and the names by which that is recognised.

use super::parsed_value::Data;
use super::unit::Unit;
use super::words::{Meaning, letters};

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
    /// See [`Operation::position`](crate::Operation::position).
    Position,
    /// The time of the call, if a record has a whole operation.
    Start,
    /// The time of the answer in such a record.
    End,
    /// The argument, if it is recorded apart from the answer.
    Input,
    /// The answer, if it is recorded apart from the argument.
    Output,
    /// A command of Seaworthy's own store.
    Command,
    /// How that store answers a read.
    ReadMode,
    /// How the operation ended: a word, or whether it succeeded.
    Outcome,
    /// The text of an error. It is empty after a success.
    Error,
    /// Whether the operation had no effect.
    Failed,
    /// Whether its outcome is unknown.
    Unknown,
    /// Whether a read has found a value.
    Found,
    /// The value that a compare-and-set expects.
    Expected,
    /// The value that it writes.
    New,
    /// Whether it has replaced the value.
    Swapped,
    /// The list of operations, in a map that has several lists.
    Operations,
    /// The time from the call to the answer, if no record has an end.
    Duration,
}

/// For each role in its order: the name for a user, and the usual names in files. If a file has several, the first counts.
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
];

/// The number of roles.
pub(super) const ROLES: usize = Role::Duration as usize + 1;

/// What may follow the name of a time besides a unit, as in `time_ms` or `started_at_unix_nano`.
const TIME_SUFFIXES: &str = "utc at time ts timestamp unix epoch tick";

/// The names of columns that hold neither a key nor a time.
const REMARKS: [&str; 14] = [
    "",
    "index",
    "id",
    "requestid",
    "message",
    "note",
    "comment",
    "node",
    "server",
    "host",
    "debug",
    "final",
    "link",
    "schemaversion",
];

impl Role {
    pub(super) fn is_time(self) -> bool {
        matches!(self, Self::Time | Self::Start | Self::End | Self::Duration)
    }

    /// The roles that a user can give to a column, with their names.
    pub fn named() -> impl Iterator<Item = (Self, &'static str)> {
        NAMES.iter().map(|(role, name, _)| (*role, *name)).filter(|(_, name)| !name.is_empty())
    }
}

/// A column, or the field with one name in all maps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Field {
    pub(super) role: Option<Role>,
    /// Of several names with one role, that with the lowest rank has it.
    pub(super) rank: u8,
    /// Its place among the names that are remembered.
    pub(super) number: u8,
}

/// A field, and what those of its values looked like that were not used.
#[derive(Clone, Debug, Default)]
pub(crate) struct IgnoredField {
    pub(crate) name: String,
    /// The role that it has lost to another field.
    pub(crate) role: Option<Role>,
    /// Whether its name says that it is neither a key nor a time.
    pub(crate) is_remark: bool,
    /// The unit that its name states, if it has times.
    unit: Option<Unit>,
    /// Its first different values.
    values: Vec<Data<'static>>,
}

/// The most values of an ignored field that are remembered.
const VALUES_MAX: usize = 8;

impl IgnoredField {
    /// Whether it may tell apart objects that have the same key.
    pub(crate) fn may_be_part_of_key(&self) -> bool {
        const SCOPES: &str = "table bucket namespace ns db database keyspace collection tenant shard partition group column \
                              field run trial seed test";
        let name = letters(&self.name);
        let name = name.trim_end_matches("id").trim_end_matches("name");
        1 < self.values.len() && SCOPES.split(' ').any(|scope| scope == name)
    }

    /// The roles in which its values could say that an operation did not succeed.
    pub(crate) fn outcome_roles(&self) -> &'static [Role] {
        let values = || self.values.iter().filter(|value| !value.word().is_empty());
        // Many different numbers are no codes.
        let words =
            values().filter(|value| self.values.len() < VALUES_MAX || !matches!(value, Data::Integer(_)));
        let meanings: Vec<_> = words.map(|value| Meaning::of_status(&value.word())).collect();
        if values().all(|value| value.to_flag().is_some()) {
            let is_constant_number = matches!(self.values[..], [Data::Integer(_)]);
            if self.is_remark || meanings.is_empty() || is_constant_number {
                &[]
            } else {
                &[Role::Outcome, Role::Failed]
            }
        } else if self.is_remark && values().all(|value| matches!(value, Data::Integer(_))) {
            &[]
        } else if meanings.contains(&Some(Meaning::Ok)) {
            if meanings.len() == 1 { &[] } else { &[Role::Outcome] }
        } else if meanings.iter().any(Option::is_some) || suggests_error(&self.name) {
            &[Role::Error]
        } else if 1 < meanings.len() && suggests_outcome(&self.name) {
            &[Role::Outcome]
        } else {
            &[]
        }
    }
}

/// Whether a field with this name may have an error.
pub(super) fn suggests_error(name: &str) -> bool {
    let name = letters(name);
    ["err", "fail", "reason", "problem", "exception"].iter().any(|part| name.contains(part))
        || matches!(&*name, "rc" | "rv" | "exit" | "exc")
}

/// Whether a field with this name may say how an operation ended.
pub(super) fn suggests_outcome(name: &str) -> bool {
    let name = letters(name);
    ["stat", "result", "outcome", "verdict", "code", "succe"].iter().any(|part| name.contains(part))
}

/// Finds the roles of names, and remembers the fields that are ignored.
#[derive(Clone, Debug, Default)]
pub(super) struct Names {
    /// See [`ReadOptions::columns`](super::ReadOptions::columns).
    chosen: Vec<(Role, String)>,
    /// The first names that were looked up.
    known: Vec<(Field, IgnoredField)>,
    /// For each role whether some record had it.
    met: [bool; ROLES],
}

/// The most names that are remembered.
const KNOWN_MAX: usize = 128;

impl Names {
    pub(super) fn new(chosen: &[(Role, String)]) -> Self {
        Self { chosen: chosen.to_vec(), ..Self::default() }
    }

    /// The field with this name in a record.
    pub(super) fn meet(&mut self, name: &str) -> Field {
        let field = self.field(name, KNOWN_MAX);
        if let Some(role) = field.role {
            self.met[role as usize] = true;
        }
        field
    }

    /// The role of a name that may be a part of something else than a record.
    pub(super) fn peek(&mut self, name: &str) -> Option<Role> {
        self.field(name, KNOWN_MAX / 2).role
    }

    fn field(&mut self, name: &str, known_max: usize) -> Field {
        if let Some((field, _)) = self.known.iter().find(|(_, known)| known.name == name) {
            return *field;
        }
        let (role, rank) = self.role(name).unzip();
        let field = Field { role, rank: rank.unwrap_or(0), number: self.known.len() as u8 };
        if self.known.len() < known_max {
            let is_remark = REMARKS.contains(&&*letters(name));
            let unit = role.filter(|role| role.is_time()).and_then(|_| unit_in(name));
            self.known.push((
                field,
                IgnoredField { name: name.to_owned(), role, is_remark, unit, values: Vec::new() },
            ));
        }
        field
    }

    pub(super) fn name(&self, field: Field) -> &str {
        self.known.get(usize::from(field.number)).map_or("", |(_, known)| known.name.trim())
    }

    pub(super) fn unit(&self, field: Field) -> Option<Unit> {
        self.known.get(usize::from(field.number))?.1.unit
    }

    /// The role of a name, and its [rank](Field::rank).
    pub(super) fn role(&self, name: &str) -> Option<(Role, u8)> {
        let is_named = |chosen: &str| !chosen.is_empty() && chosen.trim().eq_ignore_ascii_case(name.trim());
        if let Some((role, _)) = self.chosen.iter().find(|(_, chosen)| is_named(chosen)) {
            return Some((*role, 0));
        }
        let name = letters(name);
        let mut free = NAMES.iter().filter(|(role, ..)| !self.is_chosen(*role));
        free.find_map(|(role, _, names)| {
            let mut names = names.split_whitespace();
            let rank = names.clone().position(|usual| usual == name).or_else(|| {
                let is_variant = |usual| is_name_of_time(&name, usual);
                let count = names.clone().count();
                match role {
                    Role::Time | Role::Start | Role::Duration => names.position(is_variant),
                    Role::End => names.chain(["response", "resp", "returned"]).position(is_variant),
                    _ => None,
                }
                .map(|position| count + position)
            })?;
            Some((*role, rank as u8))
        })
    }

    pub(super) fn is_chosen(&self, role: Role) -> bool {
        self.chosen.iter().any(|(chosen, _)| *chosen == role)
    }

    /// The name of the field that has this role.
    pub(super) fn name_of(&self, role: Role) -> Option<&str> {
        let fields = self.known.iter().map(|(field, _)| *field).filter(|field| field.role == Some(role));
        fields.min_by_key(|field| field.rank).map(|field| self.name(field))
    }

    pub(super) fn has_met(&self, role: Role) -> bool {
        self.met[role as usize]
    }

    /// Notes a value that is not used.
    pub(super) fn ignore(&mut self, field: Field, data: &Data<'_>) {
        let Some((_, IgnoredField { name, values, .. })) = self.known.get_mut(usize::from(field.number))
        else {
            return;
        };
        let data = match data {
            // A list may be long, so a word stands for it.
            Data::List(items) if !items.is_empty() && suggests_error(name) => &Data::Text("error".into()),
            Data::List(_) => &Data::Nil,
            _ => data,
        };
        if values.len() < VALUES_MAX && values.iter().all(|known| known != data) {
            values.push(data.clone().into_owned());
        }
    }

    /// The fields of which some value was not used.
    pub(super) fn ignored(&self) -> impl Iterator<Item = &IgnoredField> {
        self.known.iter().map(|(_, known)| known).filter(|known| !known.values.is_empty())
    }
}

/// Whether a name is a usual one with words around it that say that it is a time, as `t_start` and `start_time_ms` are.
fn is_name_of_time(name: &str, usual: &str) -> bool {
    fn are_suffixes(rest: &str, most: u8) -> bool {
        let mut rests =
            TIME_SUFFIXES.split(' ').chain(Unit::spellings()).filter_map(|suffix| rest.strip_prefix(suffix));
        rest.is_empty() || (0 < most && rests.any(|rest| are_suffixes(rest, most - 1)))
    }
    let mut rests = ["", "t", "ts", "time", "ms", "us", "ns"]
        .into_iter()
        .filter_map(|prefix| name.strip_prefix(prefix)?.strip_prefix(usual));
    name != usual && rests.any(|rest| are_suffixes(rest, 3))
}

/// The unit that the name of a time states, also without a separator, as in `startms`.
fn unit_in(name: &str) -> Option<Unit> {
    let (letters, usual) = (letters(name), Names::default());
    let is_time = |rest: &str| usual.role(rest).is_some_and(|(role, _)| role.is_time());
    // A single `s` may be that of `ts`.
    let mut spellings = Unit::spellings().filter(|unit| *unit != "s");
    let joined =
        spellings.find(|unit| letters.strip_suffix(unit).or(letters.strip_prefix(unit)).is_some_and(is_time));
    joined.and_then(Unit::of_name).or_else(|| Unit::among_words(name))
}
