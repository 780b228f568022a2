//! The cells of a row, or the fields of a map, by their roles.

use crate::formats::names::{Field, Names};
use crate::formats::parsed_value::Data;
use crate::formats::role::{ROLES, Role};
use crate::formats::unit::Unit;
use crate::formats::words::normalized;
use std::borrow::Cow;

/// A row or a map.
#[derive(Default)]
pub(in crate::formats) struct Record<'a> {
    parts: [Option<Part<'a>>; ROLES],
    /// The parts that may say how the operation ended. All of them count.
    pub(super) labels: Vec<Part<'a>>,
    /// The remaining parts of a key for which the user has named several fields.
    further_keys: Vec<Part<'a>>,
    /// Fields such as `unit` or `end_unit`, and the roles that their names mention.
    units: Vec<(Role, Part<'a>)>,
    /// Where the record starts.
    pub(in crate::formats) start: u32,
    /// The place to report for parts that the record lacks.
    pub(in crate::formats) absent_at: u32,
}

/// A cell or a field.
pub(super) struct Part<'a> {
    pub(super) data: Data<'a>,
    pub(super) at: u32,
    pub(super) field: Field,
}

impl Part<'_> {
    /// If this is a field such as `unit` or `end_unit`, returns the role of the times whose unit it states.
    fn subject_of_unit(&self, names: &mut Names) -> Option<Role> {
        let name = names.own_name(self.field).trim_end_matches(['s', 'S']);
        let (subject, end) = name.split_at_checked(name.len().checked_sub("unit".len())?)?;
        if !end.eq_ignore_ascii_case("unit") || self.data.word().is_empty() {
            return None;
        }
        let subject = normalized(subject);
        if subject.is_empty() { Some(Role::Time) } else { names.peek(&subject) }
    }

    /// Combines a time that is split over two fields, as in `start_sec` and `start_nsec`. This part must hold
    /// the seconds.
    fn with_fraction(&self, rest: &Self, names: &Names) -> Option<Self> {
        let (Data::Integer(seconds), Data::Integer(count)) = (&self.data, &rest.data) else { return None };
        let nanoseconds = u64::try_from(*count).ok()?.checked_mul(names.unit(rest.field)?.nanoseconds)?;
        let is_split = names.unit(self.field)? == Unit::SECOND
            && self.field.rank == rest.field.rank
            && nanoseconds < Unit::SECOND.nanoseconds;
        is_split.then(|| Self { data: Data::Text(format!("{seconds}.{nanoseconds:09}").into()), ..*self })
    }
}

impl<'a> Record<'a> {
    /// Adds a part. If two parts have the same role, the one with the lower rank stays, and `names` notes the
    /// other as ignored.
    pub(in crate::formats) fn add(&mut self, field: Field, data: Data<'a>, at: u32, names: &mut Names) {
        let part = Part { data, at, field };
        // Merge the seconds and the fraction of a time, whichever comes first.
        if let Some(other) = field.role.and_then(|role| self.slot(role).as_mut())
            && let Some(time) = other.with_fraction(&part, names).or_else(|| part.with_fraction(other, names))
        {
            names.note_use(field, field.role);
            names.note_use(other.field, field.role);
            *other = time;
            return;
        }
        for (name, data) in part.data.fields().into_iter().flatten() {
            if let Some(inner) = names.observe_in_map(field, name) {
                self.add(inner, data.clone(), at, names);
            }
        }
        match field.role {
            Some(Role::Ignored) => {}
            Some(role) if role.is_label() => {
                self.labels.retain(|other| other.field != field);
                self.labels.push(part);
            }
            Some(role) => self.add_with_role(part, role, names),
            None => self.add_without_role(part, names),
        }
    }

    fn add_with_role(&mut self, part: Part<'a>, role: Role, names: &mut Names) {
        let field = part.field;
        match &mut self.parts[role as usize] {
            Some(other) if field == other.field => *other = part,
            Some(other) if field.rank < other.field.rank || names.is_namesake(field, other.field) => {
                let replaced = std::mem::replace(other, part);
                names.ignore(replaced.field, &replaced.data);
            }
            Some(_) if role == Role::Key && names.is_chosen(role) => {
                names.note_use(field, Some(role));
                self.further_keys.retain(|other| other.field != field);
                self.further_keys.push(part);
            }
            Some(_) => names.ignore(field, &part.data),
            free => *free = Some(part),
        }
    }

    /// Keeps a part without a role only if it states a unit.
    fn add_without_role(&mut self, part: Part<'a>, names: &mut Names) {
        let Some(subject) = part.subject_of_unit(names) else {
            names.ignore(part.field, &part.data);
            return;
        };
        match Unit::of_name(&part.data.word()) {
            Some(_) => names.note_use(part.field, Some(subject)),
            None => names.ignore(part.field, &part.data),
        }
        self.units.push((subject, part));
    }

    /// The part that states the unit of this field.
    pub(super) fn unit(&self, field: Field) -> Option<&Part<'a>> {
        let unit_of = |wanted| self.units.iter().find(|(role, _)| *role == wanted).map(|(_, part)| part);
        unit_of(field.role?).or(unit_of(Role::Time))
    }

    pub(super) fn part(&self, role: Role) -> Option<&Part<'a>> {
        self.parts[role as usize].as_ref()
    }

    pub(super) fn slot(&mut self, role: Role) -> &mut Option<Part<'a>> {
        &mut self.parts[role as usize]
    }

    pub(super) fn get(&self, role: Role) -> Option<&Data<'a>> {
        self.part(role).map(|part| &part.data)
    }

    pub(super) fn has(&self, role: Role) -> bool {
        self.part(role).is_some()
    }

    /// Whether a part holds anything other than what programs write for an unused field.
    pub(super) fn is_filled(&self, role: Role) -> bool {
        self.get(role).is_some_and(Data::is_filled)
    }

    pub(super) fn take(&mut self, role: Role) -> Option<Data<'a>> {
        self.slot(role).as_mut().map(|part| std::mem::replace(&mut part.data, Data::Nil))
    }

    /// Takes the key out of the record. A key that consists of several fields becomes a list, in the same
    /// order for all records.
    pub(super) fn take_key(&mut self) -> Option<Data<'a>> {
        if self.further_keys.is_empty() {
            return self.take(Role::Key);
        }
        let mut parts = std::mem::take(&mut self.further_keys);
        let Part { at, field, .. } = *self.part(Role::Key)?;
        parts.push(Part { data: self.take(Role::Key)?, at, field });
        parts.sort_by_key(|part| part.field.number);
        let is_given = parts.iter().any(|part| part.data != Data::Nil);
        is_given.then(|| Data::List(parts.into_iter().map(|part| part.data).collect()))
    }

    pub(super) fn at(&self, role: Role) -> u32 {
        let part = if role == Role::Kind { self.labels.first() } else { self.part(role) };
        part.map_or(self.absent_at, |part| part.at)
    }

    /// Returns `first` if the record has that role, and `second` otherwise.
    pub(super) fn either(&self, first: Role, second: Role) -> Role {
        if self.has(first) { first } else { second }
    }

    /// A part as a name. It is empty if the part is missing.
    pub(super) fn word(&self, role: Role) -> Cow<'_, str> {
        self.get(role).map_or(Cow::Borrowed(""), Data::word)
    }

    /// Whether a part is a map, and one of its fields has one of these roles.
    pub(super) fn has_inside(&self, outer: Role, roles: &[Role], names: &mut Names) -> bool {
        let mut fields = self.get(outer).and_then(Data::fields).into_iter().flatten();
        self.holds_chosen(outer, names)
            || fields.any(|(name, _)| names.peek(name).is_some_and(|role| roles.contains(&role)))
    }

    /// See [`Names::holds_chosen`].
    pub(super) fn holds_chosen(&self, outer: Role, names: &Names) -> bool {
        self.part(outer).is_some_and(|part| names.holds_chosen(names.name(part.field), outer))
    }

    /// Notes the fields without a role inside an answer that is a map. In a `value`, only flags count,
    /// because the other fields may repeat the argument.
    pub(super) fn ignore_inside_answer(&self, names: &mut Names) {
        let Some(part) = self.part(self.either(Role::Output, Role::Value)) else { return };
        let fields = part.data.fields().into_iter().flatten();
        for (name, data) in fields {
            let counts = self.has(Role::Output) || matches!(data, Data::Boolean(_));
            if counts && let Some(field) = names.observe_unused(part.field, name) {
                names.ignore(field, data);
            }
        }
    }

    /// Notes the role in which each field was used in this record. That may differ from the role that its
    /// name suggests.
    pub(super) fn note_uses(&self, names: &mut Names) {
        for (role, part) in Role::all().zip(&self.parts) {
            if let Some(part) = part {
                names.note_use(part.field, Some(role));
            }
        }
        for Part { field, .. } in &self.labels {
            // A label may also come from another role, such as an output that says `ok`.
            let role = field.role.filter(|role| role.is_label()).unwrap_or(Role::Outcome);
            names.note_use(*field, Some(role));
        }
    }

    /// If the part with the role `outer` is a map, replaces it with its fields. The map's value field gets
    /// the role `value`.
    pub(super) fn unpack(&mut self, outer: Role, value: Role, names: &mut Names) {
        let Some(Part { data, at, field: map }) =
            self.slot(outer).take_if(|part| part.data.fields().is_some())
        else {
            return;
        };
        for (name, data) in data.fields().into_iter().flatten() {
            let mut field = names.observe_unpacked(map, name);
            match field.role {
                // `add` has already added this field.
                role if names.is_chosen_by_path(field) && role != Some(outer) => continue,
                Some(Role::Value) if names.holds_chosen(names.name(map), outer) => field.role = None,
                Some(Role::Value) => field.role = Some(value),
                // Rust writes a result as `{"Ok": 7}`.
                Some(Role::Outcome) if name == "Ok" && !matches!(data, Data::Boolean(_)) => {
                    field.role = Some(value)
                }
                // An answer may repeat the key or leave it empty, and its revision may be that of the last write.
                Some(Role::Key | Role::Function) if outer == Role::Output => continue,
                Some(Role::Position | Role::Time | Role::Start | Role::End | Role::Duration) => {
                    field.role = None
                }
                _ => {}
            }
            self.add(field, data.clone(), at, names);
        }
    }
}
