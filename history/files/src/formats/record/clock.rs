//! Reads the times of records. They are used as written, unless their units differ. In that case, all are
//! converted to nanoseconds.

use super::RecordReader;
use super::parts::{Part, Record};
use crate::formats::Format;
use crate::formats::conventions::Doubt;
use crate::formats::date::{Date, Zone};
use crate::formats::event::EventKind;
use crate::formats::mistake::Mistake;
use crate::formats::names::Field;
use crate::formats::parsed_value::Data;
use crate::formats::role::Role;
use crate::formats::rounding::Timestamp;
use crate::formats::time::{TimeUnit, not_a_time};
use crate::formats::unit::{DAY, Unit, same_date, with_units};
use crate::formats::words::ANY;
use seaworthy_history::safe_text::shell_quoted;
use std::collections::BTreeSet;

/// If the ends are this many times as large as the starts, they probably use a different unit. This is half
/// the ratio between two units, because a start may be rounded up.
const SUSPECT_RATIO: u64 = 500;

/// A number counts as a date in some unit if that puts it this close to a known date, in nanoseconds.
const NEAR_DATE: u64 = 30 * DAY;

/// The field that holds the starts or the ends, and the range of its times.
#[derive(Clone, Copy, Debug)]
pub(in crate::formats) struct TimeRange {
    field: Field,
    first: u64,
    last: u64,
}

/// What the times so far have shown about their units.
#[derive(Clone, Debug, Default)]
pub(in crate::formats) struct Clock {
    /// See [`ReadOptions::units`](crate::formats::ReadOptions::units).
    chosen: Vec<(String, Unit)>,
    /// Whether all times are converted to nanoseconds.
    pub(in crate::formats) converts: bool,
    first_unit: Option<Unit>,
    /// Whether a field such as `unit` has held the name of a time unit. Until it does, it may be about
    /// something other than time.
    has_unit_field: bool,
    /// The whole part of the last time.
    last_number: u64,
    /// A date that was written in two units. Without one, the size of a number does not reveal its unit,
    /// because the nanoseconds since a machine booted can look like microseconds since 1970.
    date: Option<u64>,
    /// The range of the starts, and the range of the ends.
    pub(in crate::formats) ranges: [Option<TimeRange>; 2],
    /// The units from which plain numbers and dates were converted, each in nanoseconds.
    pub(in crate::formats) converted_units: BTreeSet<u64>,
    /// The zones of the dates. A number counts from a fixed moment, so its zone is known.
    pub(in crate::formats) zones: BTreeSet<Zone>,
}

impl Clock {
    pub(super) fn new(chosen: &[(String, Unit)]) -> Self {
        Self { chosen: chosen.to_vec(), converts: !chosen.is_empty(), ..Self::default() }
    }

    /// The unit that the user chose last for the field with this name.
    fn chosen_unit(&self, field: &str) -> Option<Unit> {
        let (_, unit) = self.chosen.iter().rfind(|(name, _)| name.eq_ignore_ascii_case(field))?;
        Some(*unit)
    }

    /// If a time is far from the previous one, checks whether both are one date in different units.
    fn compare_with_previous(&mut self, number: u64) {
        let previous = std::mem::replace(&mut self.last_number, number);
        if previous.min(number) < previous.max(number) / SUSPECT_RATIO {
            self.date = self.date.or(same_date(previous, number));
        }
    }
}

/// A time as it is written, before any unit is applied to it.
struct WrittenTime {
    date: Option<Timestamp>,
    zone: Option<Zone>,
    /// A number with units, such as `1.5ms`.
    span: Option<Timestamp>,
    /// The nanoseconds of the date or the span, or else the whole part of the plain number.
    number: u64,
}

impl WrittenTime {
    fn parse(part: &Part<'_>) -> Result<Self, Mistake> {
        let (date, span, plain) = match &part.data {
            Data::Integer(number) => (None, None, u64::try_from(*number).ok().map(Timestamp::whole)),
            Data::Text(text) => (Date::parse(text), with_units(text), Unit::NANOSECOND.convert(text)),
            _ => (None, None, None),
        };
        let (date, zone) = date.map(|date| (date.timestamp, date.zone)).unzip();
        let number = date.or(span).or(plain).ok_or_else(|| not_a_time(part.at))?.time;
        Ok(Self { date, zone, span, number })
    }
}

impl Data<'_> {
    /// Whether programs write this for a time that they have not set.
    pub(super) fn is_unset_time(&self) -> bool {
        match self {
            Self::Text(text) => {
                matches!(&**text, "" | "-1" | "-1.0")
                    || text.starts_with("0001-01-01")
                    || self.is_placeholder()
            }
            data => *data == Self::Integer(-1),
        }
    }
}

impl RecordReader {
    /// The time of a record that is one event, if it has one.
    pub(super) fn time_of_event(
        &mut self,
        record: &Record<'_>,
        role: Role,
        kind: EventKind,
    ) -> Result<Option<Timestamp>, Mistake> {
        let Some(part) = record.part(role) else { return Ok(None) };
        if part.data.is_unset_time() {
            self.has_unset_times |= !kind.is_without_answer() && !part.data.word().is_empty();
            return Ok(None);
        }
        match (self.time(record, role, kind.is_end()), self.uses_times) {
            (_, Some(false)) => Ok(None),
            (Err(_), None) if self.jepsen.is_evident(self.format) => Ok(None),
            // In EDN, we fall back on the order of the lines if the times can't be read.
            (Err(_), None) if self.format == Format::Edn => {
                self.doubt(Doubt::NoTime(self.names.name(part.field).to_owned()));
                Ok(None)
            }
            (time, _) => time,
        }
    }

    pub(super) fn start_time(
        &mut self,
        record: &Record<'_>,
        role: Role,
    ) -> Result<Option<Timestamp>, Mistake> {
        self.time(record, role, false)
    }

    pub(super) fn end_time(&mut self, record: &Record<'_>, role: Role) -> Result<Option<Timestamp>, Mistake> {
        self.time(record, role, true)
    }

    /// Reads the time with this role, and widens the range of the starts or the ends to include it.
    fn time(&mut self, record: &Record<'_>, role: Role, is_end: bool) -> Result<Option<Timestamp>, Mistake> {
        let Some(part) = record.part(role).filter(|part| part.data != Data::Nil) else { return Ok(None) };
        let mut timestamp = self.timestamp(record, part)?;
        if role == Role::Duration
            && let Some(start) = record.part(Role::Start)
        {
            timestamp = self.timestamp(record, start)?.plus(timestamp);
        }
        let Timestamp { time, .. } = timestamp;
        let range = self.clock.ranges[usize::from(is_end)].get_or_insert(TimeRange {
            field: part.field,
            first: time,
            last: time,
        });
        range.first = range.first.min(time);
        range.last = range.last.max(time);
        Ok(Some(timestamp))
    }

    /// Parses one time, which may be a date, a number with units, or a plain number, and learns what it
    /// reveals about the units.
    fn timestamp(&mut self, record: &Record<'_>, part: &Part<'_>) -> Result<Timestamp, Mistake> {
        let WrittenTime { date, zone, span, number } = WrittenTime::parse(part)?;
        // Two zones are enough to show that they differ.
        if part.field.role != Some(Role::Duration) && self.clock.zones.len() < 2 {
            self.clock.zones.insert(zone.unwrap_or(Zone::Known));
        }
        let clock = &mut self.clock;
        let name = self.names.name(part.field);
        let unit_part = record.unit(part.field);
        let unit_of_record = unit_part.and_then(|unit_part| Unit::of_name(&unit_part.data.word()));
        let stated = if date.is_some() {
            Some(Unit::NANOSECOND)
        } else {
            clock
                .chosen_unit(name)
                .or(self.names.unit(part.field))
                .or(unit_of_record)
                .or(clock.chosen_unit(ANY))
        };
        clock.has_unit_field |= unit_of_record.is_some();
        if let Some(unit_part) = unit_part
            && clock.has_unit_field
            && stated.is_none()
            && span.is_none()
        {
            let help = format!(
                "write s, ms, us or ns, or name the unit of all times that state none, such as --unit {}",
                shell_quoted("*=ms")
            );
            let message = format!("unknown unit in the field {:?}", self.names.name(unit_part.field));
            return Err(Mistake::new(unit_part.at, message, help));
        }
        clock.compare_with_previous(number);
        clock.first_unit = clock.first_unit.or(stated);
        let differs = stated.is_some() && stated != clock.first_unit;
        let needs_unit = differs || span.is_some() || part.field.role == Some(Role::Duration);
        clock.converts |= self.is_learning && (needs_unit || clock.date.is_some());
        if !clock.converts && !needs_unit {
            return match date {
                Some(date) => Ok(date),
                None => self.times.read(&part.data, part.at),
            };
        }
        let mistake = |problem: &str| {
            let example = shell_quoted(&format!(
                "{name}={}",
                stated.or(Unit::of_date(number)).map_or("ms", Unit::name)
            ));
            let help = format!("name the unit of each field with times, such as --unit {example}");
            Mistake::new(part.at, format!("the unit of {name:?} {problem}"), help)
        };
        if !clock.converts {
            return Err(mistake("differs from the unit of the first times"));
        }
        if let Some(timestamp) = date.or(span) {
            if date.is_some() {
                clock.converted_units.insert(Unit::NANOSECOND.nanoseconds);
            }
            return Ok(timestamp);
        }
        let is_near =
            |unit: &Unit| clock.date.is_some_and(|date| date.abs_diff(number * unit.nanoseconds) < NEAR_DATE);
        let unit = clock.chosen_unit(name).or(Unit::of_date(number).filter(is_near)).or(stated);
        let unit = match unit {
            Some(unit) => unit,
            // Zero is the same in every unit.
            None if part.data == Data::Integer(0) => Unit::NANOSECOND,
            None => return Err(mistake("is not known")),
        };
        clock.converted_units.insert(unit.nanoseconds);
        unit.convert(&part.data.word()).ok_or_else(|| mistake("makes this time too large"))
    }

    /// Scales the time of an event to billionths of a nanosecond. If the file states no unit, the result is
    /// in billionths of the numbers as they are written.
    pub(in crate::formats) fn comparable_time(&self, time: u64) -> u128 {
        let (times, unit) = if self.clock.converts {
            (TimeUnit::default(), None)
        } else {
            (self.times, self.clock.first_unit)
        };
        (u128::from(time) * times.billionths()).saturating_mul(unit.map_or(1, |unit| unit.nanoseconds.into()))
    }

    /// Converts the time of an event to nanoseconds. Returns `None` if the file states no unit.
    pub(in crate::formats) fn nanoseconds(&self, time: u64) -> Option<u64> {
        let has_unit = self.clock.converts || self.clock.first_unit.is_some();
        if !has_unit {
            return None;
        }
        u64::try_from(self.comparable_time(time) / 1_000_000_000).ok()
    }

    /// Returns a doubt if the ends are so much larger than the starts that they probably use a finer unit.
    pub(in crate::formats) fn doubt_about_units(&self) -> Option<Doubt> {
        let [Some(starts), Some(ends)] = self.clock.ranges else { return None };
        let ratio_of_firsts = ends.first.checked_div(starts.first).unwrap_or(u64::MAX);
        let ratio = ratio_of_firsts.min(ends.last.checked_div(starts.last)?);
        if ratio < SUSPECT_RATIO || starts.first == starts.last || !self.clock.chosen.is_empty() {
            return None;
        }
        let units = Unit::decimal();
        let units_apart = ((ratio / SUSPECT_RATIO).ilog(1_000) as usize + 1).min(units.len() - 1);
        // Among the pairs of units that are this far apart, prefer one that agrees with a field's name.
        let pairs = || units[units_apart..].iter().copied().zip(units);
        let named = pairs().find(|(coarse, fine)| {
            self.names.unit(starts.field) == Some(*coarse) || self.names.unit(ends.field) == Some(*fine)
        });
        let (coarse, fine) = named.or(pairs().next())?;
        Some(Doubt::Units(
            [(starts.field, coarse), (ends.field, fine)]
                .map(|(field, unit)| (self.names.name(field).to_owned(), unit)),
        ))
    }
}
