//! Histories in EDN, as Jepsen, Knossos and Porcupine's tests write them, and in JSON.
//!
//! The events are maps: `{:process 3, :type :ok, :f :read, :value 7}` or `{"process": 3, "type": "ok", "f": "read",
//! "value": 7}`. They may be in one list, or one after another.

use super::event::{Event, EventKind, Function, Places, Process, Visit, parse_position};
use super::mistake::Mistake;
use super::notation::{Notation, Stop};
use super::parsed_value::Data;
use super::time::TimeUnit;

/// Reads the events of a file.
#[derive(Clone, Debug)]
pub(super) struct DocumentReader {
    pub(super) is_json: bool,
    /// Whether the events are in a list, which has not ended.
    is_in_list: bool,
    pub(super) times: TimeUnit,
}

/// The fields of an event. Other fields are ignored.
#[derive(Default)]
struct Fields<'a> {
    process: Option<Process<'a>>,
    kind: Option<EventKind>,
    function: Option<Function>,
    key: Option<Data<'a>>,
    value: Option<Data<'a>>,
    time: Option<Data<'a>>,
    position: Option<u64>,
    /// Whether the value is a command or an answer of Seaworthy's own store.
    is_own: bool,
    /// Whether the operation is a read that may return an old value.
    is_stale: bool,
    places: Places,
}

impl DocumentReader {
    pub(super) fn new(is_json: bool) -> Self {
        Self { is_json, is_in_list: false, times: TimeUnit::default() }
    }

    /// Reads the first event of the text, which is the rest of the file if `ends`, or a bracket around the events.
    /// Returns the number of bytes that were read.
    pub(super) fn next(&mut self, text: &str, ends: bool, visit: &mut Visit<'_>) -> Result<usize, Stop> {
        let mut notation = Notation::new(text, self.is_json, ends);
        let first = match notation.peek_behind_tag() {
            // A comment, or spaces.
            Err(Stop::Incomplete) if ends && !text.is_empty() && notation.at == text.len() => {
                return Ok(text.len());
            }
            first => first?,
        };
        match first {
            b'{' => {}
            b'[' | b'(' if !self.is_in_list => {
                self.is_in_list = true;
                return Ok(notation.at + 1);
            }
            b']' | b')' if self.is_in_list => {
                self.is_in_list = false;
                return Ok(notation.at + 1);
            }
            _ => {
                let example = match self.is_json {
                    true => r#"{"process": 3, "type": "invoke", "f": "read"}"#,
                    false => "{:process 3, :type :invoke, :f :read}",
                };
                let help = format!("write each event as a map, such as {example}");
                return Err(Mistake::new(notation.at as u32, "this is not an event", help).into());
            }
        }
        let start = notation.at;
        let mut fields = Fields::default();
        fields.read(&mut notation, self.is_json)?;
        self.visit(&mut fields, start as u32, visit)?;
        Ok(notation.at)
    }

    /// Passes the event with these fields, which starts at `start`, to `visit`, if a client caused it.
    fn visit(&mut self, fields: &mut Fields<'_>, start: u32, visit: &mut Visit<'_>) -> Result<(), Mistake> {
        let Fields { kind, function, position, places, .. } = *fields;
        let missing = |field: &str| {
            let help = "an event has a `process`, a `type` and an operation `f`";
            Mistake::new(start, format!("the field `{field}` is missing"), help)
        };
        let process = fields.process.take().ok_or_else(|| missing("process"))?;
        if process.is_nemesis() || fields.is_stale {
            return Ok(());
        }
        let kind = match kind {
            Some(kind) => kind,
            None if places.kind == 0 => return Err(missing("type")),
            None => EventKind::parse("", places.kind)?,
        };
        let function = match function {
            Some(function) => function,
            None if fields.is_own => Function::Command,
            None if places.function == 0 => return Err(missing("f")),
            None => Function::parse("", places.function)?,
        };
        // Seaworthy writes events in their order, and several can happen at the same virtual time.
        let logged = fields.time.as_ref().filter(|_| !fields.is_own);
        let time = logged.map(|time| self.times.read(time, places.time)).transpose()?;
        let (key, value, is_nil_unknown) = (fields.key.take(), fields.value.take(), !self.is_json);
        visit(&mut Event { process, kind, function, key, value, is_nil_unknown, time, position, places })
    }
}

impl<'a> Fields<'a> {
    /// Reads a map, whose first byte is the next one.
    fn read(&mut self, notation: &mut Notation<'a>, is_json: bool) -> Result<(), Stop> {
        notation.open()?;
        while !notation.closes(b'}')? {
            let field = Field::read(notation, is_json)?;
            notation.peek()?;
            let at = notation.at as u32;
            // The names of types and functions are judged once it is clear that the event is by a client.
            match field {
                Field::Process => {
                    self.places.process = at;
                    self.process = Some(match notation.number() {
                        Some(number) => Process::Number(number as u64),
                        None => Process::parse(notation.symbol()?),
                    });
                }
                Field::Kind => {
                    self.places.kind = at;
                    self.kind = EventKind::parse(&notation.symbol()?, at).ok();
                }
                Field::Function => {
                    self.places.function = at;
                    self.function = Function::parse(&notation.symbol()?, at).ok();
                }
                Field::Key => (self.key, self.places.key) = (Some(notation.value()?), at),
                Field::Value => (self.value, self.places.value) = (Some(notation.value()?), at),
                // The order of Jepsen's events is exact, their times are not.
                Field::Time if is_json => (self.time, self.places.time) = (Some(notation.value()?), at),
                Field::Position => self.position = parse_position(&notation.symbol()?, at)?,
                Field::Command | Field::Answer => {
                    let value = notation.value()?;
                    // The end of an operation has both.
                    if !self.is_own || field == Field::Answer {
                        (self.value, self.places.value, self.is_own) = (Some(value), at, true);
                    }
                }
                Field::ReadMode => self.is_stale = notation.symbol()? == "stale",
                Field::Time | Field::Other => drop(notation.value()?),
            }
        }
        Ok(())
    }
}

macro_rules! fields {
    ($($field:ident = $($name:literal)|+,)+) => {
        /// What a field of an event holds.
        #[derive(Clone, Copy, PartialEq, Eq)]
        enum Field {
            $($field,)+
        }

        impl Field {
            /// Reads the name of a field. Comparing its usual spellings is faster than finding its end first.
            #[inline(always)]
            fn read(notation: &mut Notation, is_json: bool) -> Result<Self, Stop> {
                if is_json {
                    $($(if notation.skip(concat!("\"", $name, "\":")) { return Ok(Self::$field) })+)+
                } else {
                    $($(if notation.skip(concat!(":", $name, " ")) { return Ok(Self::$field) })+)+
                }
                Ok(match &*notation.name()? {
                    $($($name)|+ => Self::$field,)+
                    _ => Self::Other,
                })
            }
        }
    };
}

fields! {
    Process = "process",
    Kind = "type",
    Value = "value",
    Time = "time",
    Key = "key",
    Function = "f" | "operation",
    Other = "index",
    Position = "position" | "revision",
    Command = "command",
    Answer = "answer",
    ReadMode = "read",
}
