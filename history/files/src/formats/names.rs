//! The fields that one file has: their roles, and what the values of the others look like.

use super::parsed_value::Data;
use super::role::{ROLES, Role, unit_in};
use super::unit::Unit;
use super::words::{Meaning, letters};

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

/// A column, or the field with one name in all maps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Field {
    pub(super) role: Option<Role>,
    /// Of several names with one role, that with the lowest rank has it.
    pub(super) rank: u8,
    /// The field's index among the remembered names.
    pub(super) number: u8,
}

/// A field, its roles in the records so far, and what those of its values looked like that were not used.
#[derive(Clone, Debug, Default)]
pub(crate) struct KnownField {
    /// With the names of the maps around it, as in `meta.ok`.
    pub(crate) name: String,
    /// The role of its name. An ignored field has lost it to another one.
    pub(crate) role: Option<Role>,
    /// Whether the field's name shows that it is neither a key nor a time.
    pub(crate) is_remark: bool,
    /// Where its own name starts, behind those of the maps around it.
    own_start: usize,
    /// Whether a record had it, and not only something else in the file.
    is_met: bool,
    /// A bit for each role in which it was used.
    uses: u32,
    /// The unit that its name states, if it has times.
    unit: Option<Unit>,
    /// The first few distinct values in the field.
    values: Vec<Data<'static>>,
}

/// The most values of an ignored field that are remembered.
const VALUES_MAX: usize = 8;

impl KnownField {
    fn own_name(&self) -> &str {
        &self.name[self.own_start..]
    }

    fn remember(&mut self, data: &Data<'_>) {
        if self.values.len() < VALUES_MAX && self.values.iter().all(|value| value != data) {
            self.values.push(data.clone().into_owned());
        }
    }

    /// Whether the field might distinguish objects that have the same key.
    pub(crate) fn may_be_part_of_key(&self) -> bool {
        const SCOPES: &str = "table bucket namespace ns db database keyspace collection tenant shard partition group column \
                              field run trial seed test";
        let name = letters(self.own_name());
        let name = name.trim_end_matches("id").trim_end_matches("name");
        1 < self.values.len() && SCOPES.split(' ').any(|scope| scope == name)
    }

    pub(crate) fn is_named_like_outcome(&self) -> bool {
        suggests_error(self.own_name()) || suggests_outcome(self.own_name())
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
        } else if meanings.iter().any(Option::is_some) || suggests_error(self.own_name()) {
            &[Role::Error]
        } else if 1 < meanings.len() && suggests_outcome(self.own_name()) {
            &[Role::Outcome]
        } else {
            &[]
        }
    }
}

/// Whether a field with this name may have an error.
fn suggests_error(name: &str) -> bool {
    let name = letters(name);
    ["err", "fail", "reason", "problem", "exception"].iter().any(|part| name.contains(part))
        || matches!(&*name, "rc" | "rv" | "exit" | "exc")
}

/// Whether a field with this name may say how an operation ended.
fn suggests_outcome(name: &str) -> bool {
    let name = letters(name);
    ["stat", "result", "outcome", "verdict", "code", "succe"].iter().any(|part| name.contains(part))
}

/// Finds the roles of names, and remembers how each field is used.
#[derive(Clone, Debug, Default)]
pub(crate) struct Names {
    /// See [`ReadOptions::columns`](super::ReadOptions::columns).
    chosen: Vec<(Role, String)>,
    /// The first names that were looked up.
    known: Vec<(Field, KnownField)>,
    /// For each role whether some record had it.
    met: [bool; ROLES],
}

/// The most names that are remembered, beside those that the user has chosen. Half of them are kept for fields with a role.
const KNOWN_MAX: usize = 128;

/// The longest name of a map whose fields are looked at. It is copied for each of them.
const PATH_MAX: usize = 64;

fn is_same_name(chosen: &str, name: &str) -> bool {
    !chosen.is_empty() && chosen.trim().eq_ignore_ascii_case(name.trim())
}

impl Names {
    pub(super) fn new(chosen: &[(Role, String)]) -> Self {
        Self { chosen: chosen.to_vec(), ..Self::default() }
    }

    /// Gives the field with this name no role, and forgets the records so far.
    pub(super) fn dismiss(&mut self, name: &str) {
        self.chosen.insert(0, (Role::Ignored, name.to_owned()));
        *self = Self::new(&self.chosen);
    }

    /// The field with this name in a record.
    pub(super) fn meet(&mut self, name: &str) -> Field {
        let field = self.field(name, 0, KNOWN_MAX, Self::role);
        self.note_met(field)
    }

    /// A field of a map that holds the request or the answer. It has the role of its own name.
    pub(super) fn meet_unpacked(&mut self, map: Field, name: &str) -> Field {
        let path = format!("{}.{name}", self.name(map));
        let role = |names: &Self, path: &str| {
            names.chosen_role(path).map(|role| (role, 0)).or_else(|| names.role(name))
        };
        let field = self.field(&path, path.len() - name.len(), KNOWN_MAX, role);
        self.note_met(field)
    }

    /// A field of any other map, unless that has a role and the user has not named the field. It has the role of its path.
    pub(super) fn meet_in_map(&mut self, map: Field, name: &str) -> Option<Field> {
        if map.role.is_some() && self.chosen.is_empty() {
            return None;
        }
        let path = self.path(map, name)?;
        // A field with the role of its map gets it when that is unpacked.
        let is_chosen = self.chosen_role(&path).is_some_and(|role| Some(role) != map.role)
            || self.has_chosen_inside(&path);
        let field = (map.role.is_none() || is_chosen)
            .then(|| self.field(&path, path.len() - name.len(), KNOWN_MAX / 2, Self::role))?;
        Some(self.note_met(field))
    }

    /// A field of a map that has a role, if neither its name nor its path gives it one.
    pub(super) fn meet_unused(&mut self, map: Field, name: &str) -> Option<Field> {
        self.path(map, name).filter(|path| self.chosen_role(path).is_none())?;
        self.peek(name).is_none().then(|| self.meet_unpacked(map, name))
    }

    fn path(&self, map: Field, name: &str) -> Option<String> {
        Some(self.name(map))
            .filter(|map| (1..=PATH_MAX).contains(&map.len()))
            .map(|map| format!("{map}.{name}"))
    }

    /// The role of a name that may be a part of something else than a record.
    pub(super) fn peek(&mut self, name: &str) -> Option<Role> {
        self.field(name, 0, KNOWN_MAX / 2, Self::role).role
    }

    fn field(
        &mut self,
        name: &str,
        own_start: usize,
        known_max: usize,
        role: impl FnOnce(&Self, &str) -> Option<(Role, u8)>,
    ) -> Field {
        if let Some((field, _)) = self.known.iter().find(|(_, known)| known.name == name) {
            return *field;
        }
        let (role, rank) = role(self, name).unzip();
        let known_max = if self.chosen_role(name).is_some() { u8::MAX.into() } else { known_max };
        let mut field = Field { role, rank: rank.unwrap_or(0), number: u8::MAX };
        if self.known.len() < known_max {
            field.number = self.known.len() as u8;
            let is_remark = REMARKS.contains(&&*letters(&name[own_start..]));
            let unit = role.filter(|role| role.is_time()).and_then(|_| unit_in(name));
            let name = name.to_owned();
            self.known.push((
                field,
                KnownField { name, role, is_remark, own_start, unit, ..KnownField::default() },
            ));
        }
        field
    }

    fn note_met(&mut self, field: Field) -> Field {
        field.role.iter().for_each(|role| self.met[*role as usize] = true);
        self.known_mut(field).into_iter().for_each(|known| known.is_met = true);
        field
    }

    pub(super) fn note_use(&mut self, field: Field, role: Option<Role>) {
        if let Some((known, role)) = self.known_mut(field).zip(role) {
            known.uses |= 1 << role as u32;
        }
    }

    fn known(&self, field: Field) -> Option<&KnownField> {
        self.known.get(usize::from(field.number)).map(|(_, known)| known)
    }

    fn known_mut(&mut self, field: Field) -> Option<&mut KnownField> {
        self.known.get_mut(usize::from(field.number)).map(|(_, known)| known)
    }

    pub(super) fn name(&self, field: Field) -> &str {
        self.known(field).map_or("", |known| known.name.trim())
    }

    /// The name without those of the maps around the field.
    pub(super) fn own_name(&self, field: Field) -> &str {
        self.known(field).map_or("", |known| known.own_name().trim())
    }

    /// Whether two fields differ only in the maps around them.
    pub(super) fn is_namesake(&self, field: Field, other: Field) -> bool {
        field.rank == other.rank
            && self.own_name(field) == self.own_name(other)
            && !self.is_chosen_by_path(field)
            && !self.is_chosen_by_path(other)
    }

    pub(super) fn unit(&self, field: Field) -> Option<Unit> {
        self.known(field)?.unit
    }

    /// The role of a name, and its [rank](Field::rank).
    pub(super) fn role(&self, name: &str) -> Option<(Role, u8)> {
        let chosen = self.chosen_role(name).map(|role| (role, 0));
        chosen.or_else(|| {
            Role::of_usual_name(name, |role| !self.is_chosen(role) || self.holds_chosen(name, role))
        })
    }

    pub(super) fn chosen_role(&self, name: &str) -> Option<Role> {
        self.chosen.iter().find(|(_, chosen)| is_same_name(chosen, name)).map(|(role, _)| *role)
    }

    /// The roles and the further names of the fields that the user has named inside the map with this name.
    fn chosen_inside(&self, map: &str) -> impl Iterator<Item = (Role, &str)> {
        self.chosen.iter().filter_map(move |(role, chosen)| {
            let (_, rest) =
                chosen.split_at_checked(map.len()).filter(|(start, _)| is_same_name(start, map))?;
            Some((*role, rest.strip_prefix('.')?))
        })
    }

    pub(super) fn has_chosen_inside(&self, map: &str) -> bool {
        self.chosen_inside(map).next().is_some()
    }

    /// Whether the user has named a field of this map as the input or the output. Its other fields then keep their roles.
    pub(super) fn holds_chosen(&self, map: &str, role: Role) -> bool {
        matches!(role, Role::Input | Role::Output)
            && self.chosen_inside(map).any(|(chosen, name)| chosen == role && !name.contains('.'))
    }

    /// Whether the user has named this field together with the maps around it.
    pub(super) fn is_chosen_by_path(&self, field: Field) -> bool {
        self.known(field).is_some_and(|known| 0 < known.own_start && self.chosen_role(&known.name).is_some())
    }

    pub(super) fn is_chosen(&self, role: Role) -> bool {
        self.chosen.iter().any(|(chosen, _)| *chosen == role)
    }

    /// The name of the field that has this role.
    pub(crate) fn name_of(&self, role: Role) -> Option<&str> {
        self.roles().find(|(used, _)| *used == role).map(|(_, name)| name)
    }

    pub(super) fn has_met(&self, role: Role) -> bool {
        self.met[role as usize]
    }

    /// Notes a value that is not used.
    pub(super) fn ignore(&mut self, field: Field, data: &Data<'_>) {
        let Some(known) = self.known_mut(field) else { return };
        let data = match data {
            // A list may be long, so a word stands for it.
            Data::List(items) if !items.is_empty() && suggests_error(known.own_name()) => {
                &Data::Text("error".into())
            }
            Data::List(_) => &Data::Nil,
            _ => data,
        };
        known.remember(data);
    }

    fn met_fields(&self) -> impl Iterator<Item = &KnownField> + Clone {
        self.known.iter().map(|(_, known)| known).filter(|known| known.is_met)
    }

    /// The names of the fields that the records had.
    pub(super) fn all(&self) -> impl Iterator<Item = &str> {
        self.met_fields().map(|known| known.name.trim())
    }

    /// Adds what another file has had. No further record may be read then: the numbers of its fields mean nothing here.
    pub(super) fn absorb(&mut self, other: &Self) {
        for (field, theirs) in &other.known {
            let Some((_, known)) = self.known.iter_mut().find(|(_, known)| known.name == theirs.name) else {
                self.known.push((*field, theirs.clone()));
                continue;
            };
            (known.is_met, known.uses) = (known.is_met || theirs.is_met, known.uses | theirs.uses);
            theirs.values.iter().for_each(|value| known.remember(value));
        }
    }

    /// The fields of which some value was not used.
    pub(crate) fn ignored(&self) -> impl Iterator<Item = &KnownField> {
        self.met_fields().filter(|known| !known.values.is_empty())
    }

    /// Each role in which a field was used, with its name.
    pub(crate) fn roles(&self) -> impl Iterator<Item = (Role, &str)> {
        Role::all().flat_map(|role| {
            let fields = self.met_fields().filter(move |known| known.uses & 1 << role as u32 != 0);
            fields.map(move |known| (role, known.name.trim()))
        })
    }

    /// The names of the fields that were never used, without those of maps whose fields are known.
    pub(crate) fn unused(&self) -> impl Iterator<Item = &str> {
        // A table without a header may lack its last columns.
        let had_values = |known: &KnownField| {
            known.role.is_none_or(|role| role == Role::Ignored)
                || !known.values.is_empty()
                || 0 < known.own_start
        };
        let is_map = |map: &KnownField| {
            self.met_fields()
                .any(|known| known.name[..known.own_start].strip_suffix('.') == Some(map.name.trim()))
        };
        self.met_fields()
            .filter(move |known| known.uses == 0 && !is_map(known) && had_values(known))
            .map(|known| known.name.trim())
    }

    /// The roles and names that the user has chosen, and that match no field of a record.
    pub(crate) fn unmatched(&self) -> impl Iterator<Item = &(Role, String)> {
        self.chosen.iter().filter(|(role, name)| {
            let matches = |known: &KnownField| {
                is_same_name(name, &known.name)
                    || (known.role == Some(*role) && is_same_name(name, known.own_name()))
            };
            !name.is_empty() && !self.met_fields().any(matches)
        })
    }
}
