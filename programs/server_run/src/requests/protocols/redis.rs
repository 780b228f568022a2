//! Follows a connection to Redis, to learn which writes it carries out.

pub(super) mod wording;

use super::reader::Reader;
use super::redis_commands::{ARGUMENT_BYTES_MAX, Command, Reply};
use super::{Change, Decoded, Statement};
use crate::requests::keys::{Key, key_pattern};
use seaworthy_engine::scenarios::exchange::Effect;
use seaworthy_log_parsers::log_template::is_among;
use std::collections::VecDeque;

/// A client that sends plain lines instead of arrays is recognized only on this port.
const PORT: u16 = 6379;

/// How many arguments of a command are read.
const ARGUMENTS_MAX: usize = 16;

/// The commands with which a client sets up or checks its connection.
const HOUSEKEEPING: &str = "AUTH CLIENT COMMAND DISCARD EXEC HELLO INFO MULTI PING QUIT SELECT UNWATCH";

#[derive(Debug, Default)]
pub(crate) struct Redis {
    requests: Values,
    replies: Values,
    /// The numbers and labels of the writes since `MULTI`. `None` outside a transaction.
    queued: Option<Vec<(usize, String)>>,
    /// For each command without a reply, the writes that it carries out, and how to read that reply.
    pending: VecDeque<(Vec<usize>, Reply)>,
}

/// Reads the values of one direction.
#[derive(Debug, Default)]
struct Values {
    reader: Reader,
    /// The first line of the value that is being read.
    head: String,
    /// The first strings in that value.
    strings: Vec<String>,
    /// How many of its parts, at any depth, have yet to arrive.
    missing: usize,
}

impl Redis {
    /// Whether a connection that begins with these bytes speaks this protocol.
    pub(super) fn begins_with(data: &[u8], port: u16) -> bool {
        let is_array = matches!(data, [b'*', b'1'..=b'9', ..]);
        let is_plain_line = data.first().is_some_and(u8::is_ascii_alphabetic);
        is_array || (is_plain_line && port == PORT)
    }

    pub(super) fn is_in_transaction(&self) -> bool {
        self.queued.is_some()
    }

    pub(super) fn read_request(&mut self, data: &[u8], decoded: &mut Decoded) {
        self.requests.reader.push(data);
        while let Some((head, mut arguments)) = self.requests.next_value() {
            let is_array = head.starts_with('*');
            if !is_array {
                arguments = head.split_whitespace().map(str::to_owned).collect();
            }
            if let Some((name, arguments)) = arguments.split_first() {
                self.execute(Command { name: &name.to_ascii_uppercase(), arguments }, decoded);
            }
        }
    }

    pub(super) fn read_reply(&mut self, data: &[u8], decoded: &mut Decoded) {
        self.replies.reader.push(data);
        while let Some((head, _)) = self.replies.next_value() {
            // A value that the server pushes unasked answers no command.
            let is_push = head.starts_with('>');
            if is_push {
                continue;
            }
            let (writes, reply) = self.pending.pop_front().unwrap_or_default();
            if let Reply::Counter = reply
                && let Some(count) = head.strip_prefix(':')
                && let Some(write) = writes.first()
            {
                decoded.counts.push((*write, count.to_owned()));
            }
            decoded.settle(writes, reply.outcome(&head));
        }
    }

    fn execute(&mut self, command: Command<'_>, decoded: &mut Decoded) {
        let key = command.key();
        // Treat both forms as one command, because a client sends the text of a script only if the server does not know its hash yet.
        let name = if command.name == "EVALSHA" { "EVAL" } else { command.name };
        let changed_key = Key { command: name.to_owned(), name: key.to_owned() };
        let label = changed_key.label(&key_pattern(key));
        let mut statement = Statement {
            label: (!is_among(name, HOUSEKEEPING)).then(|| label.clone()),
            text: label.clone(),
            effect: Effect::Read,
        };
        let mut carried_out = Vec::new();
        if let Some(lifetime) = command.lifetime() {
            decoded.expiries.push((key.to_owned(), lifetime));
        }
        match name {
            "MULTI" => self.queued = Some(Vec::new()),
            "DISCARD" => self.queued = None,
            "EXEC" => {
                let writes = self.queued.take().unwrap_or_default();
                carried_out.extend(writes.iter().map(|(number, _)| *number));
                if !writes.is_empty() {
                    statement = Statement::commit("EXEC", writes.into_iter().map(|(_, label)| label));
                }
            }
            _ if command.is_lasting_write() => {
                let object = key_pattern(key);
                let has_fixed_key = object == key;
                let size = command.size(has_fixed_key);
                let number = decoded.add(Change {
                    label: label.clone(),
                    object,
                    endpoint: None,
                    nature: command.nature(),
                    size,
                    key: Some(changed_key),
                    commit: self.queued.is_some().then_some("EXEC"),
                    needs_proof: false,
                });
                statement.effect = if self.queued.is_some() { Effect::Uncommitted } else { Effect::Write };
                match &mut self.queued {
                    Some(queued) => queued.push((number, label)),
                    None => carried_out.push(number),
                }
            }
            _ => {}
        }
        decoded.committing.extend(&carried_out);
        self.pending.push_back((carried_out, command.reply()));
        decoded.statements.push(statement);
    }
}

impl Values {
    /// The first line and the first strings of the next complete value.
    fn next_value(&mut self) -> Option<(String, Vec<String>)> {
        loop {
            let line_length = self.reader.unread().iter().position(|byte| *byte == b'\n')? + 1;
            let line = String::from_utf8_lossy(&self.reader.unread()[..line_length]).trim_end().to_owned();
            let count = line.get(1..).and_then(|digits| digits.parse::<u32>().ok()).map(|it| it as usize);
            let mut new_parts = 0;
            match (line.as_bytes().first(), count) {
                // A string or an error of `length` bytes follows this line, and ends with a line break of its own.
                (Some(b'$' | b'=' | b'!'), Some(length)) => {
                    let kept = line_length + length.min(ARGUMENT_BYTES_MAX);
                    let string = self.reader.take(length.saturating_add(line_length + "\r\n".len()), kept)?;
                    if self.strings.len() < ARGUMENTS_MAX {
                        self.strings.push(String::from_utf8_lossy(&string[line_length..]).into_owned());
                    }
                }
                (kind, count) => {
                    self.reader.take(line_length, 0)?;
                    new_parts = match kind {
                        // An array, a set or a push.
                        Some(b'*' | b'~' | b'>') => count.unwrap_or(0),
                        // A map has a key and a value for each entry.
                        Some(b'%') => count.unwrap_or(0).saturating_mul(2),
                        _ => 0,
                    };
                }
            }
            if self.missing == 0 {
                self.head = line;
            }
            self.missing = self.missing.saturating_sub(1).saturating_add(new_parts);
            if self.missing == 0 {
                return Some((std::mem::take(&mut self.head), std::mem::take(&mut self.strings)));
            }
        }
    }
}
