//! What a column of a table or a field of a map holds, and the names by which that is recognised.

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
}

/// For each role in its order: the name for a user, and the usual names in files. If a file has several, the first counts.
const NAMES: [(Role, &str, &[&str]); ROLES] = [
    (
        Role::Process,
        "process",
        &["process", "processid", "proc", "client", "clientid", "thread", "threadid", "worker", "pid"],
    ),
    (Role::Kind, "type", &["type", "eventtype", "event", "kind", "phase", "outcome", "status"]),
    (Role::Function, "operation", &["f", "operation", "op", "function", "action", "method", "cmd"]),
    (Role::Value, "value", &["value", "val"]),
    (Role::Time, "time", &["time", "timestamp", "ts", "datetime", "eventtime", "t", "at", "when", "clock"]),
    (Role::Key, "key", &["key", "k", "keyname", "register", "reg", "variable", "var", "object", "obj"]),
    (Role::Position, "revision", &["position", "revision"]),
    (
        Role::Start,
        "start",
        &["start", "starttime", "started", "call", "calltime", "begin", "invoke", "invoked"],
    ),
    (
        Role::End,
        "end",
        &["end", "endtime", "ended", "return", "returntime", "finish", "finished", "completed"],
    ),
    (Role::Input, "input", &["input", "argument", "arg"]),
    (Role::Output, "output", &["answer", "output", "result", "response"]),
    (Role::Command, "", &["command"]),
    (Role::ReadMode, "", &["read"]),
];

/// The number of roles.
pub(super) const ROLES: usize = Role::ReadMode as usize + 1;

/// What may follow the name of a time, as in `time_ms` or `started_at`.
const TIME_SUFFIXES: [&str; 10] = ["ns", "us", "ms", "s", "sec", "nanos", "micros", "millis", "utc", "at"];

/// The names of columns that hold neither a key nor a time.
const REMARKS: [&str; 18] = [
    "",
    "index",
    "id",
    "requestid",
    "error",
    "exception",
    "message",
    "note",
    "comment",
    "node",
    "server",
    "host",
    "latency",
    "duration",
    "debug",
    "final",
    "link",
    "schemaversion",
];

impl Role {
    /// The roles that a user can give to a column, with their names.
    pub fn named() -> impl Iterator<Item = (Self, &'static str)> {
        NAMES.iter().map(|(role, name, _)| (*role, *name)).filter(|(_, name)| !name.is_empty())
    }
}

/// Finds the roles of names, and remembers the names that have none.
#[derive(Clone, Debug, Default)]
pub(super) struct Names {
    /// See [`ReadOptions::columns`](super::ReadOptions::columns).
    pub(super) chosen: Vec<(Role, String)>,
    /// The first names that were met, each with its role and rank.
    met: Vec<(String, Option<(Role, u8)>)>,
}

/// The most names that are remembered.
const MET_MAX: usize = 64;

impl Names {
    pub(super) fn new(chosen: &[(Role, String)]) -> Self {
        Self { chosen: chosen.to_vec(), met: Vec::new() }
    }

    /// Like [`role`](Self::role), and remembers the name.
    pub(super) fn meet(&mut self, name: &str) -> Option<(Role, u8)> {
        if let Some((_, role)) = self.met.iter().find(|(met, _)| met == name) {
            return *role;
        }
        let role = self.role(name);
        if self.met.len() < MET_MAX {
            self.met.push((name.to_owned(), role));
        }
        role
    }

    /// The role of a name, and its rank: of several names with one role, that with the lowest rank has it.
    pub(super) fn role(&self, name: &str) -> Option<(Role, u8)> {
        let is_named = |chosen: &str| !chosen.is_empty() && chosen.eq_ignore_ascii_case(name.trim());
        if let Some((role, _)) = self.chosen.iter().find(|(_, chosen)| is_named(chosen)) {
            return Some((*role, 0));
        }
        let name = letters(name);
        let mut free = NAMES.iter().filter(|(role, ..)| !self.is_chosen(*role));
        free.find_map(|(role, _, names)| {
            let is_time = matches!(role, Role::Time | Role::Start | Role::End);
            let has_suffix = |usual: &&str| {
                is_time && name.strip_prefix(usual).is_some_and(|suffix| TIME_SUFFIXES.contains(&suffix))
            };
            let exact = names.iter().position(|usual| *usual == name);
            let rank = exact.or_else(|| Some(names.len() + names.iter().position(has_suffix)?))?;
            Some((*role, rank as u8))
        })
    }

    pub(super) fn is_chosen(&self, role: Role) -> bool {
        self.chosen.iter().any(|(chosen, _)| *chosen == role)
    }

    /// The names that were met, have no role, and could be that of a key or a time.
    pub(super) fn unknown(&self) -> Vec<String> {
        let unknown =
            self.met.iter().filter(|(name, role)| role.is_none() && !REMARKS.contains(&&*letters(name)));
        unknown.map(|(name, _)| name.trim().to_owned()).collect()
    }
}

/// The letters and digits of a name in lower case: `Client ID` and `client_id` are the same name.
fn letters(name: &str) -> String {
    name.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}
