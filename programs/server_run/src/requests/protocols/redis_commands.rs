//! Knows which commands of Redis write, and what their replies say about the write.

use super::{Nature, Outcome};
use crate::requests::REPAIR_TIME;
use seaworthy_engine::base::time::Span;
use seaworthy_log_parsers::log_template::is_among;

/// The writes that change nothing when they are repeated.
const REPEATABLE_WRITES: &str = "SET SETEX PSETEX SETNX MSET MSETNX GETSET GETDEL GETEX SETBIT SETRANGE BITOP DEL UNLINK EXPIRE PEXPIRE EXPIREAT \
    PEXPIREAT PERSIST RENAME RENAMENX COPY MOVE MIGRATE RESTORE RESTORE-ASKING SORT FLUSHDB FLUSHALL HSET HSETNX HMSET HDEL HGETDEL \
    HEXPIRE HPEXPIRE HEXPIREAT HPEXPIREAT HPERSIST SADD SREM SMOVE SDIFFSTORE SINTERSTORE SUNIONSTORE ZADD ZREM ZREMRANGEBYSCORE \
    ZREMRANGEBYRANK ZREMRANGEBYLEX ZDIFFSTORE ZINTERSTORE ZUNIONSTORE ZRANGESTORE LSET LREM LTRIM XACK XDEL XTRIM XSETID XGROUP XCLAIM \
    XAUTOCLAIM PFADD PFMERGE GEOADD GEORADIUS GEORADIUSBYMEMBER GEOSEARCHSTORE JSON.SET JSON.MSET JSON.MERGE JSON.DEL JSON.CLEAR";

const REMOVALS: &str = "DEL UNLINK GETDEL";

const ADDITIONS: &str = "INCR INCRBY INCRBYFLOAT DECR DECRBY APPEND BITFIELD SWAPDB HINCRBY HINCRBYFLOAT ZINCRBY JSON.NUMINCRBY \
    JSON.ARRAPPEND JSON.ARRINSERT JSON.STRAPPEND";

const PUSHES: &str = "LPUSH RPUSH LPUSHX RPUSHX LINSERT XADD";

const TAKES: &str = "ZPOPMIN ZPOPMAX BZPOPMIN BZPOPMAX ZMPOP BZMPOP SPOP LPOP RPOP BLPOP BRPOP LMPOP BLMPOP LMOVE BLMOVE RPOPLPUSH \
    BRPOPLPUSH XREADGROUP JSON.ARRPOP";

const SCRIPTS: &str = "EVAL EVALSHA FCALL";

/// The writes that reply with 0 if they found nothing to change.
const COUNTING_WRITES: &str = "SETNX MSETNX DEL UNLINK EXPIRE PEXPIRE EXPIREAT PEXPIREAT PERSIST RENAMENX COPY MOVE HSETNX HDEL SADD \
    SREM SMOVE ZREM ZREMRANGEBYSCORE ZREMRANGEBYRANK ZREMRANGEBYLEX LREM LPUSHX RPUSHX XACK XDEL XTRIM";

/// How much of each argument is read.
pub(super) const ARGUMENT_BYTES_MAX: usize = 4 << 10;

/// A command whose name is in upper case.
#[derive(Clone, Copy)]
pub(super) struct Command<'a> {
    pub(super) name: &'a str,
    pub(super) arguments: &'a [String],
}

/// What the reply to a write shows, apart from an error.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum Reply {
    /// Nil or an empty list means that nothing changed.
    #[default]
    Found,
    /// 0 means that nothing changed.
    Count,
    /// The new value of a counter.
    Counter,
    /// The previous value, which is nil for a new key.
    OldValue,
    /// The previous value, if that kept the command from writing.
    Obstacle,
    /// Anything that the script likes. Even after an error, its earlier writes stay.
    OfScript,
}

impl<'a> Command<'a> {
    /// Its first key, or an empty text.
    pub(super) fn key(self) -> &'a str {
        let position = match self.name {
            "BITOP" | "LMPOP" | "ZMPOP" | "XGROUP" => 1,
            "EVAL" | "EVALSHA" | "FCALL" | "BLMPOP" | "BZMPOP" | "MIGRATE" => 2,
            "XREAD" | "XREADGROUP" => {
                self.arguments.iter().position(|it| is_among(it, "STREAMS")).map_or(0, |it| it + 1)
            }
            _ => 0,
        };
        self.arguments.get(position).map_or("", String::as_str)
    }

    /// How long the value that it sets will last; `None` unless that expires.
    pub(super) fn lifetime(self) -> Option<Span> {
        let (is_in_seconds, place) = match self.name {
            "SETEX" | "PSETEX" => (self.name == "SETEX", 1),
            "SET" => {
                let option = (2..self.arguments.len()).find(|it| is_among(&self.arguments[*it], "EX PX"))?;
                (is_among(&self.arguments[option], "EX"), option + 1)
            }
            _ => return None,
        };
        let number = u64::from(self.arguments.get(place)?.parse::<u32>().unwrap_or(u32::MAX));
        Some(if is_in_seconds { Span::seconds(number) } else { Span::millis(number) })
    }

    /// Nobody has to complete or undo a value that expires before the application has had its time for a repair.
    pub(super) fn is_lasting_write(self) -> bool {
        match self.name {
            "SET" | "SETEX" | "PSETEX" => self.lifetime().is_none_or(|lifetime| REPAIR_TIME < lifetime),
            "GETEX" => self.has_option(1, "PERSIST"),
            "BITFIELD" => self.has_option(1, "SET INCRBY"),
            "SORT" | "GEORADIUS" | "GEORADIUSBYMEMBER" => self.has_option(1, "STORE STOREDIST"),
            "EVAL" => self.arguments.first().is_some_and(|script| may_write(script)),
            name => is_write(name) || is_among(name, SCRIPTS),
        }
    }

    pub(super) fn nature(self) -> Nature {
        match self.name {
            name if is_among(name, REMOVALS) => Nature::Removal,
            name if is_among(name, ADDITIONS) => Nature::Cumulative,
            name if is_among(name, PUSHES) => Nature::Push,
            name if is_among(name, TAKES) => Nature::Take,
            name if is_among(name, SCRIPTS) => Nature::Unknown,
            _ => Nature::Repeatable,
        }
    }

    /// See [`Change::size`](super::Change::size). `has_fixed_key` says whether all work uses the same key.
    pub(super) fn size(self, has_fixed_key: bool) -> Option<usize> {
        let replaces_all = has_fixed_key && is_among(self.name, "SET DEL UNLINK LTRIM XTRIM RENAME");
        let is_pop_with_count = is_among(self.name, "LPOP RPOP SPOP") && 1 < self.arguments.len();
        let takes_many = is_pop_with_count || self.has_option(1, "COUNT");
        (!replaces_all && !takes_many).then_some(self.arguments.len())
    }

    pub(super) fn reply(self) -> Reply {
        match self.name {
            "INCR" => Reply::Counter,
            "GETSET" => Reply::OldValue,
            "SET" if self.has_option(2, "GET") && self.has_option(2, "NX") => Reply::Obstacle,
            "SET" if self.has_option(2, "GET") && !self.has_option(2, "XX") => Reply::OldValue,
            name if is_among(name, SCRIPTS) => Reply::OfScript,
            name if is_among(name, COUNTING_WRITES) => Reply::Count,
            _ => Reply::Found,
        }
    }

    /// Whether one of these words is among the arguments from position `first` on.
    fn has_option(self, first: usize, words: &str) -> bool {
        self.arguments.iter().skip(first).any(|argument| is_among(argument, words))
    }
}

impl Reply {
    /// `head` is the first line of the reply.
    pub(super) fn outcome(self, head: &str) -> Outcome {
        let is_error = head.starts_with(['-', '!']);
        let is_nil = matches!(head, "$-1" | "*-1" | "_");
        // An error that names a place in the user's script, and not from compiling it, may follow some of its writes.
        let has_script_run = || head.contains("user_") && !head.contains("compiling");
        match self {
            Self::OfScript if is_error && has_script_run() => Outcome::Possible,
            _ if is_error => Outcome::Refused,
            Self::Found if is_nil || matches!(head, "*0" | "~0") => Outcome::NoEffect,
            Self::Count if head == ":0" => Outcome::NoEffect,
            Self::Obstacle if !is_nil => Outcome::NoEffect,
            _ => Outcome::Done,
        }
    }
}

fn is_write(name: &str) -> bool {
    [REPEATABLE_WRITES, ADDITIONS, PUSHES, TAKES].iter().any(|names| is_among(name, names))
}

/// A script only reads if it spells out each command that it calls, and none of them writes.
fn may_write(script: &str) -> bool {
    let with_plain_calls = script.replace(".pcall", ".call");
    let mut called_names = with_plain_calls.split(".call").skip(1).map(|call| {
        let name = call.trim_start().strip_prefix('(')?.trim_start().strip_prefix(['"', '\''])?;
        name.split(['"', '\'']).next()
    });
    let may_be_cut_off = ARGUMENT_BYTES_MAX <= script.len();
    may_be_cut_off || called_names.any(|name| name.is_none_or(is_write))
}
