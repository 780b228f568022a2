//! Reads events in their usual spelling, two to three times as fast as the reader of each format.
//!
//! It compares the next bytes with those that it expects, instead of finding the end of each line and word first. Each
//! function fills in an event and returns its length. For anything unusual or wrong it returns `None`, and the reader of the
//! format starts again at the same place. So those readers define the formats, and report all mistakes.

use super::csv::TableReader;
use super::event::{Event, EventKind, Function, Process};
use super::find_byte::find_any;
use super::notation::Notation;
use super::parsed_value::Data;
use super::parsed_value::pair;
use super::role::Role;
use super::rounding::Timestamp;
use super::time::TimeUnit;
use seaworthy_history::internal::leading_number;

/// Reads a map in JSON or EDN.
pub(super) fn map<'a, const IS_JSON: bool>(
    text: &'a str,
    mut times: TimeUnit,
    event: &mut Event<'a>,
) -> Option<usize> {
    let (before_name, after_name) = if IS_JSON { ("\"", "\"") } else { (":", "") };
    let mut cursor = Cursor::new(text);
    while cursor.skip("\n").or_else(|| cursor.skip(" ")).is_some() {}
    let places = &mut event.places;
    // A field that the map lacks is reported at the start of the map.
    places.key = cursor.at();
    places.value = cursor.at();
    places.time = cursor.at();
    cursor.skip("{")?;
    loop {
        if let Some(at) = cursor.field("process", IS_JSON) {
            event.process = cursor.process()?;
            places.process = at;
        } else if let Some(at) = cursor.field("type", IS_JSON) {
            cursor.skip(before_name)?;
            event.kind = cursor.kind()?;
            places.kind = at;
            cursor.skip(after_name)?;
        } else if let Some(at) = cursor.field("f", IS_JSON) {
            cursor.skip(before_name)?;
            event.function = cursor.function()?;
            places.function = at;
            cursor.skip(after_name)?;
        } else if let Some(at) = cursor.field("value", IS_JSON) {
            event.value = Some(cursor.value(IS_JSON)?);
            places.value = at;
        } else if let Some(at) = cursor.field("key", IS_JSON) {
            event.key = Some(cursor.value(IS_JSON)?);
            places.key = at;
        } else if let Some(at) = cursor.field("time", IS_JSON) {
            places.time = at;
            let timestamp = cursor.time(&mut times)?;
            event.time = Some(timestamp.time);
            event.timestamp = Some(timestamp);
        } else if cursor.field("index", IS_JSON).is_some() {
            cursor.number()?;
        } else {
            cursor.field("revision", IS_JSON)?;
            event.position = Some(cursor.number()? as u64);
        }
        if cursor.skip(", ").or_else(|| cursor.skip(if IS_JSON { "," } else { " " })).is_none() {
            break;
        }
    }
    cursor.skip("}")?;
    // A place is still 0 if its field didn't appear.
    let has_required_fields = 0 < places.process && 0 < places.kind && 0 < places.function;
    has_required_fields.then_some(cursor.at() as usize)
}

/// Reads a line of a Jepsen log.
pub(super) fn log_line<'a>(text: &'a str, event: &mut Event<'a>) -> Option<usize> {
    let mut cursor = Cursor::new(text);
    let places = &mut event.places;
    cursor.skip("INFO  jepsen.util - ")?;
    places.process = cursor.at();
    event.process = cursor.process()?;
    cursor.skip("\t:")?;
    places.kind = cursor.at() - 1;
    event.kind = cursor.kind()?;
    cursor.skip("\t:")?;
    places.function = cursor.at() - 1;
    event.function = cursor.function()?;
    cursor.skip("\t")?;
    places.value = cursor.at();
    if cursor.skip("[").is_some() {
        let first = cursor.number()?;
        cursor.skip(" ")?;
        event.value = Some(Data::List(vec![Data::Integer(first), cursor.number_or("nil")?]));
        cursor.skip("]")?;
    } else {
        event.value = Some(cursor.number_or("nil")?);
    }
    // Failures are left to the general reader, because a failed compare-and-set may have a special meaning.
    if event.kind == EventKind::Fail {
        return None;
    }
    cursor.line_end()
}

/// Reads a line of a table whose columns are in the usual order.
pub(super) fn row<'a>(
    text: &'a str,
    table: &TableReader,
    mut times: TimeUnit,
    event: &mut Event<'a>,
) -> Option<usize> {
    let mut cursor = Cursor::new(text);
    let places = &mut event.places;
    let mut columns =
        table.columns.strip_prefix(&[Some(Role::Process), Some(Role::Kind), Some(Role::Function)])?;
    // Consumes the next column if it has this role.
    let mut take_column = |role| {
        let Some(rest) = columns.strip_prefix(&[Some(role)]) else { return false };
        columns = rest;
        true
    };
    event.process = cursor.process()?;
    places.kind = cursor.comma()?;
    event.kind = cursor.kind()?;
    places.function = cursor.comma()?;
    event.function = cursor.function()?;
    // The places of absent columns keep this value until the end of the line is known.
    places.key = u32::MAX;
    places.value = u32::MAX;
    places.time = u32::MAX;
    if take_column(Role::Key) {
        places.key = cursor.comma()?;
        event.key = cursor.cell()?.filter(|key| *key != Data::Nil);
    }
    if take_column(Role::Value) {
        places.value = cursor.comma()?;
        event.value = Some(cursor.cell()?.unwrap_or(Data::Nil));
    }
    if take_column(Role::Time) {
        places.time = cursor.comma()?;
        let timestamp = cursor.time(&mut times)?;
        event.time = Some(timestamp.time);
        event.timestamp = Some(timestamp);
    }
    if take_column(Role::Position) {
        cursor.comma()?;
        event.position = cursor.number().map(|number| number as u64);
    }
    // A column that the table lacks is reported at the end of the line.
    for place in [&mut places.key, &mut places.value, &mut places.time] {
        *place = cursor.at().min(*place);
    }
    if matches!(event.function, Function::CompareAndSet | Function::HashSet) {
        event.value = event.value.take().map(pair);
    }
    cursor.line_end()
}

/// A place in a text. All methods are inlined, so that it stays in registers.
///
/// They do not check that a word or number ends: the caller does, by skipping the separator after it.
struct Cursor<'a> {
    text: &'a str,
    rest: &'a [u8],
}

impl<'a> Cursor<'a> {
    #[inline(always)]
    fn new(text: &'a str) -> Self {
        Self { text, rest: text.as_bytes() }
    }

    #[inline(always)]
    fn at(&self) -> u32 {
        self.text.len().wrapping_sub(self.rest.len()) as u32
    }

    #[inline(always)]
    fn skip(&mut self, expected: &str) -> Option<()> {
        self.rest = self.rest.strip_prefix(expected.as_bytes())?;
        Some(())
    }

    /// Skips the name of a field, and returns the place of its value.
    #[inline(always)]
    fn field(&mut self, name: &str, is_json: bool) -> Option<u32> {
        let (before, after): (&[u8], &[u8]) = if is_json { (b"\"", b"\":") } else { (b":", b" ") };
        self.rest = self.rest.strip_prefix(before)?.strip_prefix(name.as_bytes())?.strip_prefix(after)?;
        while is_json && self.skip(" ").is_some() {}
        Some(self.at())
    }

    /// Consumes something that was found at the cursor, given with its length.
    #[inline(always)]
    fn take<T>(&mut self, found: Option<(T, usize)>) -> Option<T> {
        let (found, length) = found?;
        self.rest = &self.rest[length..];
        Some(found)
    }

    #[inline(always)]
    fn take_text(&mut self, length: usize) -> Option<&'a str> {
        let at = self.at() as usize;
        self.take(Some((&self.text[at..at + length], length)))
    }

    /// The length of the line, if it ends here.
    #[inline(always)]
    fn line_end(&mut self) -> Option<usize> {
        self.skip("\n").or_else(|| self.skip("\r\n"))?;
        Some(self.at() as usize)
    }

    #[inline(always)]
    fn number(&mut self) -> Option<i64> {
        self.take(leading_number(self.rest))
    }

    #[inline(always)]
    fn process(&mut self) -> Option<Process<'a>> {
        Some(Process::Number(self.number()? as u64))
    }

    #[inline(always)]
    fn kind(&mut self) -> Option<EventKind> {
        self.take(EventKind::leading(self.rest))
    }

    #[inline(always)]
    fn function(&mut self) -> Option<Function> {
        self.take(Function::leading(self.rest))
    }

    /// A time, which may have a fraction, or more digits than other numbers.
    #[inline(always)]
    fn time(&mut self, times: &mut TimeUnit) -> Option<Timestamp> {
        let (number, length) = leading_number(self.rest)?;
        match self.rest[length..].iter().position(|byte| !matches!(byte, b'0'..=b'9' | b'.'))? {
            0 if !times.has_fractions() => self.take(Some((Timestamp::whole(number as u64), length))),
            more => times.read_text(self.take_text(length + more)?, 0).ok(),
        }
    }

    #[inline(always)]
    fn number_or(&mut self, nil: &str) -> Option<Data<'a>> {
        match self.number() {
            Some(number) => Some(Data::Integer(number)),
            None => self.skip(nil).map(|()| Data::Nil),
        }
    }

    /// The value of a field of a map.
    #[inline(always)]
    fn value(&mut self, is_json: bool) -> Option<Data<'a>> {
        if !matches!(self.rest, [b'"' | b'[', ..]) {
            return self.number_or(if is_json { "null" } else { "nil" });
        }
        let mut notation = Notation::new(&self.text[self.at() as usize..], is_json, false);
        let value = notation.value().ok()?;
        self.take(Some((value, notation.at)))
    }

    /// Skips a comma, and returns the place of the cell after it.
    #[inline(always)]
    fn comma(&mut self) -> Option<u32> {
        self.skip(",")?;
        Some(self.at())
    }

    /// Reads a cell that has no quotes, brackets or surrounding spaces. Returns `Some(None)` if the cell is
    /// empty.
    #[inline(always)]
    fn cell(&mut self) -> Option<Option<Data<'a>>> {
        if let Some((number, length)) = leading_number(self.rest)
            && self.rest.get(length) == Some(&b',')
        {
            return self.take(Some((Some(Data::Integer(number)), length)));
        }
        let cell = self.take_text(find_any(self.rest, *b",\r\n")?)?;
        match cell.as_bytes() {
            [] => Some(None),
            [..=b' ' | b'"' | b'[' | b'{' | b'#', ..] | [.., ..=b' '] => None,
            _ => Some(Some(Data::of_word(cell))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Event, Events, Reader};

    /// The first line of a file, and an event.
    const SAMPLES: [(&str, &str); 9] = [
        ("", r#"{:process 3, :type :invoke, :f :cas, :key "é", :value [1 2], :time 5, :index 7}"#),
        ("", "{:type :info :f :r :value nil :process 0 :revision 12}"),
        ("", r#"{"process":3,"type":"ok","f":"read","key":10,"value":null,"time":1700000000123456789}"#),
        ("", r#"{"time": 0.25, "process": 3, "type": "fail", "f": "hgetall", "value": "a\"b"}"#),
        ("INFO  jepsen.core - Run\n", "INFO  jepsen.util - 3\t:invoke\t:cas\t[1 2]"),
        ("INFO  jepsen.util - 3 :invoke :read\n", "INFO  jepsen.util - 3\t:ok\t:read\tnil"),
        ("", "3,invoke,cas,1 2,1250"),
        ("process,type,f,key,value,time,revision\n", "3,ok,release,a,10,1.5,4"),
        ("process,type,f,key,value\n", "3,ok,delete,7,"),
    ];

    /// Returns whether the text has the usual spelling.
    fn assert_same_event(reader: &Reader, text: &str) -> bool {
        let mut usual = Event::blank();
        let mut events = 0;
        let Some(length) = reader.read_usual(text, &mut usual) else { return false };
        let general = reader.clone().read_any(text, false, &mut |event| {
            assert_eq!(*event, usual, "{text:?}");
            events += 1;
            Ok(())
        });
        assert_eq!((general.ok(), events), (Some(length), 1), "{text:?}");
        true
    }

    #[test]
    fn an_event_with_any_part_replaced_is_read_as_by_the_reader_of_its_format() {
        let words = ["", "é", "fail", "nil", "#_", "\"\"", "123456789012345678"].map(String::from);
        let replacements: Vec<String> = ('\t'..='~').map(String::from).chain(words).collect();
        for (first, event) in SAMPLES {
            let text = format!("{event}\n{event}\n");
            let mut reader =
                Events::new([first, &text].concat().as_bytes(), None).unwrap().sources.remove(0).reader;
            _ = reader.read_any(first, false, &mut |_| Ok(()));
            assert!(assert_same_event(&reader, &text), "{event}");
            for (start, _) in text[..=event.len()].char_indices() {
                assert_same_event(&reader, &text[..start]);
                for rest in (start..start + 13).filter_map(|end| text.get(end..)) {
                    for replacement in &replacements {
                        assert_same_event(&reader, &[&text[..start], replacement, rest].concat());
                    }
                }
            }
        }
    }
}
