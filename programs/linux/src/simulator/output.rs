//! Collects a step's output for the simulator, such as calls, log lines and marks, and encodes it as one line of JSON.

use crate::machine::shown_folder::append_with_real_paths;
use seaworthy_wire::blocks::{BlockReport, START_OF_OUTPUT};
use seaworthy_wire::host::{Call, HostStart};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;

/// How many of the last printed lines are reported to explain an exit.
const LAST_LINES: usize = 30;
/// A longer line is cut into several.
const LINE_BYTES_MAX: usize = 16 << 10;
/// The minimum number of bytes that a line counts against the log limit.
const LINE_COST_MIN: usize = 100;
/// The fields whose text only people read. It doesn't affect the fingerprint, so it can contain real paths.
const FOR_PEOPLE: [&str; 8] =
    ["log", "notes", "unmet", "failures", "deadlock", "exit", "error", "unsupported"];

/// Why a host stops.
#[derive(Debug)]
pub(crate) enum Ending {
    /// The host's program has exited.
    Exit { code: i32, text: String },
    /// A command cannot be run, or does not keep to its contract. No fault explains that.
    Error(String),
    /// The run is undecided.
    Unsupported(String),
}

#[derive(Debug)]
pub(crate) struct Output {
    /// The system file's folder on the real machine.
    pub(crate) real_folder: PathBuf,
    /// The items of each list field, as JSON with a comma before each item.
    lists: BTreeMap<&'static str, Vec<u8>>,
    fields: BTreeMap<&'static str, Value>,
    ending: Option<Ending>,
    pub(crate) keeps_log: bool,
    max_log: u64,
    /// The bytes that count against `max_log`.
    logged_bytes: u64,
    open_line: Vec<u8>,
    last_lines: VecDeque<String>,
    /// The end of what the programs have printed since the stop signal. `None` before that signal.
    since_stop: Option<VecDeque<u8>>,
    /// The counted size of `lists` in bytes, which decides when a busy step ends.
    size: usize,
    sends: u64,
    /// The assertion results that the simulator has already received, by name.
    results: BTreeSet<(String, bool)>,
}

impl Output {
    pub(crate) fn new(host: &HostStart) -> Self {
        Self {
            real_folder: PathBuf::new(),
            lists: BTreeMap::new(),
            fields: BTreeMap::new(),
            ending: None,
            keeps_log: host.keeps_log,
            max_log: host.max_log,
            logged_bytes: 0,
            open_line: Vec::new(),
            last_lines: VecDeque::new(),
            since_stop: None,
            size: 0,
            sends: 0,
            results: BTreeSet::new(),
        }
    }

    pub(crate) fn call(&mut self, call: &Call) {
        if matches!(call, Call::Send { .. } | Call::Datagram { .. }) {
            self.sends += 1;
        }
        let size_before = self.size;
        self.push("calls", call);
        // These calls contain text for people, so rewrite their JSON with real paths. `size` isn't updated, because it
        // must not depend on the real path.
        if let (Call::Assert { .. } | Call::Test { .. }, Some(list)) = (call, self.lists.get_mut("calls")) {
            let call_length = self.size - size_before;
            let json = list.split_off(list.len() - call_length);
            append_with_real_paths(list, &json, &self.real_folder);
        }
    }

    /// How often this host has sent data to another one.
    pub(crate) fn sends(&self) -> u64 {
        self.sends
    }

    /// Records an assertion's result, and returns whether it is new.
    pub(crate) fn note_result(&mut self, name: &str, holds: bool) -> bool {
        self.results.insert((name.to_owned(), holds))
    }

    pub(crate) fn reply(&mut self, reply: Value) {
        self.push("replies", &reply);
    }

    /// Adds an item to a field that is a list.
    pub(crate) fn push(&mut self, field: &'static str, item: &impl Serialize) {
        let list = self.lists.entry(field).or_default();
        let before = list.len();
        list.push(b',');
        serde_json::to_writer(&mut *list, item).expect("the protocol's types are JSON");
        self.size += list.len() - before;
    }

    /// Sets a field for this step's output only.
    pub(crate) fn set(&mut self, field: &'static str, value: Value) {
        self.fields.insert(field, value);
    }

    /// Makes this output the host's last. If it is called several times, the first reason wins.
    pub(crate) fn end(&mut self, ending: Ending) {
        self.ending.get_or_insert(ending);
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.ending.is_some()
    }

    pub(crate) fn size(&self) -> usize {
        self.size
    }

    /// Releases unused buffer space. Call it only between two steps.
    pub(crate) fn free_buffers(&mut self) {
        self.lists.values_mut().for_each(Vec::shrink_to_fit);
    }

    /// Adds to the programs' log.
    pub(crate) fn print(&mut self, bytes: &[u8]) {
        if let Some(since_stop) = &mut self.since_stop {
            since_stop.extend(bytes);
            since_stop.drain(..since_stop.len().saturating_sub(LAST_LINES * LINE_BYTES_MAX));
        }
        for piece in bytes.split_inclusive(|byte| *byte == b'\n').flat_map(|line| line.chunks(LINE_BYTES_MAX))
        {
            self.open_line.extend_from_slice(piece);
            let had_newline = self.open_line.pop_if(|byte| *byte == b'\n').is_some();
            if had_newline || LINE_BYTES_MAX <= self.open_line.len() {
                self.close_line();
            }
        }
    }

    fn close_line(&mut self) {
        let line = String::from_utf8_lossy(&self.open_line).into_owned();
        self.logged_bytes += self.open_line.len().max(LINE_COST_MIN) as u64;
        self.open_line.clear();
        if self.max_log < self.logged_bytes {
            let limit = self.max_log >> 20;
            return self.end(Ending::Unsupported(format!(
                "a log of more than {limit} MiB; SEAWORTHY_MAX_LOG_MIB raises the limit"
            )));
        }
        self.log(&line);
        if self.last_lines.len() == LAST_LINES {
            self.last_lines.pop_front();
        }
        self.last_lines.push_back(line);
    }

    /// Adds a line to a recorded run's log, without counting it as the programs' output.
    pub(crate) fn log(&mut self, line: &str) {
        self.record("log", line);
    }

    pub(crate) fn is_recorded(&self) -> bool {
        self.keeps_log
    }

    /// Adds to a list that only a recorded run has.
    pub(crate) fn record(&mut self, field: &'static str, item: &(impl Serialize + ?Sized)) {
        if self.keeps_log {
            self.push_uncounted(field, &item);
        }
    }

    /// Like `push`, but doesn't count the item's size, for items that must not affect when the step ends.
    pub(crate) fn push_uncounted(&mut self, field: &'static str, item: &impl Serialize) {
        let size = self.size;
        self.push(field, item);
        self.size = size;
    }

    /// The end of what the programs have printed.
    pub(crate) fn last_lines(&self) -> String {
        let open = String::from_utf8_lossy(&self.open_line);
        let mut lines = Vec::from_iter(self.last_lines.iter().map(String::as_str));
        if !open.is_empty() {
            lines.push(&open);
        }
        lines.join("\n")
    }

    /// Starts collecting what the programs print after the node's stop signal.
    pub(crate) fn begin_stop(&mut self) {
        self.since_stop = Some(VecDeque::new());
    }

    fn exit_field(&self, code: i32, text: &str) -> Value {
        let mut exit = json!({"code": code, "text": text});
        if let Some(since_stop) = &self.since_stop {
            let bytes = Vec::from_iter(since_stop.iter().copied());
            let printed = String::from_utf8_lossy(&bytes);
            let lines = Vec::from_iter(printed.lines());
            exit["text_since_stop"] = lines[lines.len().saturating_sub(LAST_LINES)..].join("\n").into();
        }
        exit
    }

    /// Appends this step's output to `line`, and resets for the next step. `deadline` is in microseconds.
    pub(crate) fn finish(
        &mut self,
        deadline: Option<u64>,
        hash: u64,
        blocks: &[BlockReport],
        line: &mut Vec<u8>,
    ) {
        if self.has_ended() && !self.open_line.is_empty() {
            self.close_line();
        }
        match &self.ending {
            Some(Ending::Exit { code, text }) => self.set("exit", self.exit_field(*code, text)),
            Some(Ending::Error(text)) => {
                self.set("error", json!(text));
                self.set("is_setup_error", true.into());
            }
            Some(Ending::Unsupported(text)) => self.set("unsupported", json!(text)),
            None => {}
        }
        if blocks.is_empty() {
            line.push(b'{');
        } else {
            line.extend_from_slice(START_OF_OUTPUT.as_bytes());
            append(line, &blocks);
            line.push(b',');
        }
        line.extend_from_slice(b"\"deadline\":");
        append(line, &deadline);
        line.extend_from_slice(b",\"hash\":");
        // Keep 53 bits of the hash, because the protocol's numbers are below 2^53.
        append(line, &(hash >> 11));
        let append_value = |line: &mut Vec<u8>, field: &str, json: &[u8]| {
            if FOR_PEOPLE.contains(&field) {
                append_with_real_paths(line, json, &self.real_folder);
            } else {
                line.extend_from_slice(json);
            }
        };
        for (field, list) in self.lists.iter_mut().filter(|(_, list)| !list.is_empty()) {
            for part in [b",\"", field.as_bytes(), b"\":["] {
                line.extend_from_slice(part);
            }
            let without_first_comma = &list[1..];
            append_value(line, field, without_first_comma);
            line.push(b']');
            list.clear();
        }
        while let Some((field, value)) = self.fields.pop_first() {
            line.push(b',');
            append(line, &field);
            line.push(b':');
            append_value(line, field, value.to_string().as_bytes());
        }
        line.extend_from_slice(b"}\n");
        self.size = 0;
    }
}

fn append(line: &mut Vec<u8>, value: &impl Serialize) {
    serde_json::to_writer(line, value).expect("numbers, strings and values are JSON");
}
