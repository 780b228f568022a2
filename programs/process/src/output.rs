//! Parses the lines that a Raft in another process prints.

use super::annotations::{Annotations, FactJson};
use super::line::{error_or_invalid, parse_fast};
use super::message::SentMessage;
use super::own_properties::Unmet;
use super::shared_fields::{Data, EntryJson, MembershipJson, Number, or_default};
use seaworthy_core::role::Role;
use seaworthy_core::types::EntryId;
use seaworthy_engine::base::property::Violation;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

/// The state of a node after an input, and its effects.
#[derive(Debug, Deserialize)]
#[serde(expecting = "an object with `role`, `term` and `commit`")]
pub struct Output {
    /// `"follower"`, `"pre_candidate"`, `"candidate"` or `"leader"`. A learner counts as a follower. Required.
    #[serde(with = "RoleJson")]
    pub role: Role,
    /// The current term. Required.
    pub term: Number,
    /// The commit index. Required.
    pub commit: Number,
    /// The node's vote in this term. Report it in every output, or in none.
    pub vote: Option<Number>,
    /// The leader that the node knows of, to which Seaworthy redirects clients.
    pub leader: Option<Number>,
    /// The time of the next `timeout`. Repeat it in every output, because omitting it cancels the timer.
    pub deadline: Option<Number>,
    /// The records to write to disk.
    #[serde(default, deserialize_with = "or_default")]
    pub writes: Vec<Record>,
    /// The messages to send.
    #[serde(default, deserialize_with = "or_default")]
    pub sends: Vec<SentMessage>,
    /// If `true`, a crash preserves either all of these `writes` or none.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) atomic: bool,
    /// A leader's view of its followers, as in `[{"node":2,"match_index":3,"next_index":5}]`. This lets Seaworthy catch a
    /// wrong match index immediately.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) followers: Vec<Follower>,
    /// How far the simulator may apply the log. The default is `commit`.
    pub applied: Option<Number>,
    /// The configuration in use. If you omit it, it is unchanged.
    pub membership: Option<Box<MembershipJson>>,
    /// The confirmed reads, each with its `id` and the `index` that must be applied before it is answered.
    #[serde(default, deserialize_with = "or_default")]
    pub reads: Vec<ConfirmedRead>,
    /// Asks for a `snapshot` input, as soon as an entry has been applied since the last snapshot.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) wants_snapshot: bool,
    /// The names of the marks that the node reached in this step.
    #[serde(default, deserialize_with = "or_default")]
    marks: Vec<String>,
    /// Facts on which all nodes must agree, as in `[{"key":"the leader of term 3","value":1}]`. The value is any JSON. The
    /// order of an object's keys doesn't matter, but `1` and `1.0` differ. Like a message, a fact waits until the node's
    /// earlier records are durable.
    #[serde(default, deserialize_with = "or_default")]
    pub(super) facts: Vec<FactJson>,
    /// Lines of text for the trace, the report and the viewer.
    #[serde(default, deserialize_with = "or_default")]
    notes: Vec<String>,
    /// The fault points that the node reached in this step, whether or not they fired. `hello` must declare them.
    #[serde(default, deserialize_with = "or_default")]
    asked: Vec<String>,
    /// Your properties that are false now, as in `[{"name":"no healthy node is dead","text":"n2 is dead"}]`. A property is
    /// false as long as the latest output of any running node lists it, so repeat the entry until it is true again. The
    /// optional `text` appears in the report. With `if_healthy_for`, the entry counts only once the cluster has been free of
    /// faults for that many microseconds.
    #[serde(default, deserialize_with = "or_default")]
    unmet: Vec<Unmet>,
    /// A one-line summary of the node's state, which remains until you replace it. Anything after an empty line is shown
    /// only at the end of the run.
    state_text: Option<String>,
    /// Reports a failed assertion. It violates `no_panic`, as an exit does, but saves starting a new process. The first line
    /// is the message, and the rest is the stack trace, of which a report shows the first 30 and the last 30 lines.
    error: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(remote = "Role", rename_all = "snake_case")]
enum RoleJson {
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

#[derive(Debug, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case", expecting = "a record with a `type`")]
pub enum Record {
    Term {
        term: Number,
        vote: Option<Number>,
        commit: Option<Number>,
    },
    Append {
        index: Number,
        #[serde(default, deserialize_with = "or_default")]
        entries: Vec<EntryJson>,
    },
    Snapshot {
        index: Number,
        term: Number,
        data: Data,
        compacted: Option<Number>,
        membership: Option<Box<MembershipJson>>,
    },
    Other {
        value: Value,
        text: Option<String>,
    },
}

#[derive(Debug, Deserialize)]
pub(super) struct Follower {
    pub(super) node: Number,
    pub(super) match_index: Number,
    pub(super) next_index: Option<Number>,
}

#[derive(Debug, Deserialize)]
pub struct ConfirmedRead {
    pub id: Data,
    pub index: Number,
}

impl Output {
    /// Parses the one or more outputs on `line`, which is the answer to `input`.
    pub fn parse_all(input: &str, line: &str) -> Result<Vec<Self>, Violation> {
        let is_array = line.trim_start().starts_with('[');
        let outputs = if is_array { parse_fast(line) } else { parse_fast::<Self>(line).map(|one| vec![one]) };
        let mistake = match outputs {
            Ok(outputs) if outputs.is_empty() => "an array must have at least one output".into(),
            Ok(outputs) if outputs.iter().all(|output| output.error.is_none()) => return Ok(outputs),
            Ok(_) => "`error` must be a string, and not inside an array".into(),
            Err(mistake) => mistake,
        };
        Err(error_or_invalid(&mistake, input, line))
    }

    pub(super) fn annotations(&self) -> Annotations<'_> {
        Annotations {
            marks: &self.marks,
            notes: &self.notes,
            asked: &self.asked,
            unmet: &self.unmet,
            state_text: &self.state_text,
        }
    }

    /// The last entry with this data that the output appends.
    pub(super) fn appends(&self, data: &Data) -> Option<EntryId> {
        self.writes.iter().rev().find_map(|record| {
            let Record::Append { index, entries } = record else { return None };
            let position = entries.iter().rposition(|entry| entry.data == *data)?;
            Some(EntryId::new(entries[position].term.0, index.0 + position as u64))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIELDS: [&str; 10] = [
        r#""vote": null, "leader": 2, "deadline": 999999999999999, "applied": 0, "atomic": true, "wants_snapshot": false"#,
        r#""followers":[{"node":2,"match_index":3,"next_index":5}],"reads":[{"id":"9f","index":4}],"erro":"a","ter":1"#,
        r#""membership":{"voters":[1,2],"learners":null},"marks":["a"],"notes":["b"],"asked":["c"],"state_text":"d""#,
        r#""facts":[{"key":"a","value":1}],"unmet":[{"name":"a"}],"own":[-10,{},[],{"é":"\u0800\n\\"},null,true]"#,
        r#""writes":[{"type":"term","term":3,"vote":1,"commit":2,"own":"\u0800"},{"value":{"a":2},"type":"other","text":"a"}]"#,
        r#""writes":[{"type":"append","index":4,"entries":[{"term":3,"data":"01a2","membership":{"voters":[1]}}]}]"#,
        r#""writes":[{"type":"snapshot","index":4,"term":3,"data":"0b","compacted":2,"membership":{"voters":[1]}}]"#,
        r#""sends":[ {"to":2,"type":"AppendEntries","term":3,"prev_index":1,"prev_term":2,"entries":[1,{}],"early":true} ]"#,
        r#""sends":[{"to":2,"type":"Own","term":3,"last_index":1,"last_term":2,"entries":999999999,"text":"é \"a\""}]"#,
        r#""sends":[{"to":2,"type":"VoteReply","term":3,"granted":true,"success":false,"match_index":7}]"#,
    ];

    fn line(fields: &str) -> String {
        format!(r#"{{"role":"leader","term":3,"commit":1,{fields}}}"#)
    }

    #[test]
    fn each_field_is_read_and_a_line_that_is_cut_off_is_refused() {
        let array = format!("[{0}, {0}]", line(r#""vote":1"#));
        for line in FIELDS.map(line).into_iter().chain([array]) {
            let outputs = Output::parse_all("", &line).unwrap();
            assert!(outputs.iter().all(|output| output.role == Role::Leader && output.term.0 == 3), "{line}");
            for (position, _) in line.char_indices() {
                assert!(Output::parse_all("", &line[..position]).is_err(), "{}", &line[..position]);
            }
        }
        assert!(Output::parse_all("", "[]").is_err());
        assert!(Output::parse_all("", &line(&format!(r#""own":{}"#, "[".repeat(1 << 20)))).is_err());
    }
}
