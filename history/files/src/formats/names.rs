//! Keeps track of the fields in one file: the role of each, and what the values of the unused ones look like.

use super::parsed_value::Data;
use super::role::{ROLES, Role, unit_in};
use super::unit::Unit;
use super::words::{Meaning, normalized};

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
    /// If several fields have the same role, the one with the lowest rank wins.
    pub(super) rank: u8,
    /// The field's index in [`Names::known`], or [`NOT_REMEMBERED`].
    pub(super) number: u8,
}

/// The [number](Field::number) of a field for which there was no room.
const NOT_REMEMBERED: u8 = u8::MAX;

/// The [rank](Field::rank) of a field that the user has named.
const CHOSEN_RANK: u8 = 0;

/// What we know about a field: its roles in the records so far, and a sample of its unused values.
#[derive(Clone, Debug, Default)]
pub(crate) struct KnownField {
    /// The field's path, including the names of the enclosing maps, as in `meta.ok`.
    pub(crate) name: String,
    /// The role that the name suggests. If the field is ignored anyway, another field has won that role.
    pub(crate) role: Option<Role>,
    /// Whether the field's name shows that it is neither a key nor a time.
    pub(crate) is_remark: bool,
    /// Where the field's own name starts in `name`, after the names of the enclosing maps.
    own_start: usize,
    /// Whether the field appeared in a record, rather than only elsewhere in the file.
    is_seen: bool,
    /// One bit for each role in which the field was used.
    uses: u32,
    /// The unit that the name states, if the field holds times.
    unit: Option<Unit>,
    /// The first few distinct values in the field.
    values: Vec<Data<'static>>,
}

/// The maximum number of values to remember for an ignored field.
const VALUES_MAX: usize = 8;

impl KnownField {
    fn own_name(&self) -> &str {
        &self.name[self.own_start..]
    }

    fn was_used_as(&self, role: Role) -> bool {
        self.uses & (1 << role as u32) != 0
    }

    fn is_inside_map(&self) -> bool {
        0 < self.own_start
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
        let name = normalized(self.own_name());
        let name = name.trim_end_matches("id").trim_end_matches("name");
        1 < self.values.len() && SCOPES.split(' ').any(|scope| scope == name)
    }

    pub(crate) fn is_named_like_outcome(&self) -> bool {
        suggests_error(self.own_name()) || suggests_outcome(self.own_name())
    }

    /// The roles in which the field's values could say that an operation did not succeed.
    pub(crate) fn outcome_roles(&self) -> &'static [Role] {
        let values = || self.values.iter().filter(|value| !value.word().is_empty());
        // A field with many different numbers doesn't hold status codes.
        let words =
            values().filter(|value| self.values.len() < VALUES_MAX || !matches!(value, Data::Integer(_)));
        let meanings: Vec<_> = words.map(|value| Meaning::of_status(&value.word())).collect();
        let has_only_flags = values().all(|value| value.to_flag().is_some());
        if has_only_flags {
            let is_constant_number = matches!(self.values[..], [Data::Integer(_)]);
            if self.is_remark || meanings.is_empty() || is_constant_number {
                return &[];
            }
            return &[Role::Outcome, Role::Failed];
        }
        let has_only_integers = values().all(|value| matches!(value, Data::Integer(_)));
        if self.is_remark && has_only_integers {
            return &[];
        }
        let has_several_words = 1 < meanings.len();
        if meanings.contains(&Some(Meaning::Ok)) {
            // A field that only ever says `ok` hides no failure.
            return if has_several_words { &[Role::Outcome] } else { &[] };
        }
        let has_known_status = meanings.iter().any(Option::is_some);
        if has_known_status || suggests_error(self.own_name()) {
            return &[Role::Error];
        }
        if has_several_words && suggests_outcome(self.own_name()) { &[Role::Outcome] } else { &[] }
    }
}

/// Whether a field with this name may have an error.
fn suggests_error(name: &str) -> bool {
    let name = normalized(name);
    ["err", "fail", "reason", "problem", "exception"].iter().any(|part| name.contains(part))
        || matches!(&*name, "rc" | "rv" | "exit" | "exc")
}

/// Whether a field with this name may say how an operation ended.
fn suggests_outcome(name: &str) -> bool {
    let name = normalized(name);
    ["stat", "result", "outcome", "verdict", "code", "succe"].iter().any(|part| name.contains(part))
}

/// Finds the roles of names, and remembers how each field is used.
#[derive(Clone, Debug, Default)]
pub(crate) struct Names {
    /// See [`ReadOptions::columns`](super::ReadOptions::columns).
    chosen: Vec<(Role, String)>,
    /// The first names that were looked up.
    known: Vec<(Field, KnownField)>,
    /// Whether some record had a field with each role.
    seen_roles: [bool; ROLES],
}

/// The maximum number of names to remember, besides those that the user chose. Half of them are reserved for
/// fields with a role.
const KNOWN_MAX: usize = 128;

/// We only look inside maps whose path is at most this long, because the path is copied for each of their
/// fields.
const PATH_MAX: usize = 64;

fn is_same_name(chosen: &str, name: &str) -> bool {
    !chosen.is_empty() && chosen.trim().eq_ignore_ascii_case(name.trim())
}

impl Names {
    pub(super) fn new(chosen: &[(Role, String)]) -> Self {
        Self { chosen: chosen.to_vec(), ..Self::default() }
    }

    /// Ignores the field with this name from now on, and forgets the records so far.
    pub(super) fn dismiss(&mut self, name: &str) {
        self.chosen.insert(0, (Role::Ignored, name.to_owned()));
        *self = Self::new(&self.chosen);
    }

    /// Looks up a field of a record, and notes that it appeared.
    pub(super) fn observe(&mut self, name: &str) -> Field {
        let field = self.field(name, 0, KNOWN_MAX, Self::role);
        self.mark_seen(field)
    }

    /// Like `observe`, for a field inside the map that holds the request or the answer. Its own name
    /// determines its role.
    pub(super) fn observe_unpacked(&mut self, map: Field, name: &str) -> Field {
        let path = format!("{}.{name}", self.name(map));
        let role = |names: &Self, path: &str| {
            names.chosen_role(path).map(|role| (role, CHOSEN_RANK)).or_else(|| names.role(name))
        };
        let field = self.field(&path, path.len() - name.len(), KNOWN_MAX, role);
        self.mark_seen(field)
    }

    /// Like `observe`, for a field inside any other map. Its whole path determines its role. Returns `None`
    /// if the map itself has a role and the user has not named the field.
    pub(super) fn observe_in_map(&mut self, map: Field, name: &str) -> Option<Field> {
        if map.role.is_some() && self.chosen.is_empty() {
            return None;
        }
        let path = self.path(map, name)?;
        // A field with the same role as its map gets that role when the map is unpacked.
        let is_chosen = self.chosen_role(&path).is_some_and(|role| Some(role) != map.role)
            || self.has_chosen_inside(&path);
        if map.role.is_some() && !is_chosen {
            return None;
        }
        let field = self.field(&path, path.len() - name.len(), KNOWN_MAX / 2, Self::role);
        Some(self.mark_seen(field))
    }

    /// Like `observe`, for a field inside a map that has a role. Returns `None` if the field's name or path
    /// gives it a role.
    pub(super) fn observe_unused(&mut self, map: Field, name: &str) -> Option<Field> {
        let path = self.path(map, name)?;
        if self.chosen_role(&path).is_some() || self.peek(name).is_some() {
            return None;
        }
        Some(self.observe_unpacked(map, name))
    }

    /// The path of a field inside a map. `None` if the map's name is empty or too long.
    fn path(&self, map: Field, name: &str) -> Option<String> {
        let map = self.name(map);
        (1..=PATH_MAX).contains(&map.len()).then(|| format!("{map}.{name}"))
    }

    /// Looks up the role of a name without noting that it appeared, because it may not belong to a record.
    pub(super) fn peek(&mut self, name: &str) -> Option<Role> {
        self.field(name, 0, KNOWN_MAX / 2, Self::role).role
    }

    /// Returns the field with this name. A new one gets its role from `find_role`, and is remembered if there is room:
    /// fewer than `known_max` names are known, or the user chose it.
    fn field(
        &mut self,
        name: &str,
        own_start: usize,
        known_max: usize,
        find_role: impl FnOnce(&Self, &str) -> Option<(Role, u8)>,
    ) -> Field {
        if let Some((field, _)) = self.known.iter().find(|(_, known)| known.name == name) {
            return *field;
        }
        let (role, rank) = find_role(self, name).unzip();
        let known_max = if self.chosen_role(name).is_some() { u8::MAX.into() } else { known_max };
        let mut field = Field { role, rank: rank.unwrap_or(0), number: NOT_REMEMBERED };
        if self.known.len() < known_max {
            field.number = self.known.len() as u8;
            let is_remark = REMARKS.contains(&&*normalized(&name[own_start..]));
            let unit = role.filter(|role| role.is_time()).and_then(|_| unit_in(name));
            let name = name.to_owned();
            self.known.push((
                field,
                KnownField { name, role, is_remark, own_start, unit, ..KnownField::default() },
            ));
        }
        field
    }

    fn mark_seen(&mut self, field: Field) -> Field {
        if let Some(role) = field.role {
            self.seen_roles[role as usize] = true;
        }
        if let Some(known) = self.known_mut(field) {
            known.is_seen = true;
        }
        field
    }

    pub(super) fn note_use(&mut self, field: Field, role: Option<Role>) {
        if let Some(role) = role
            && let Some(known) = self.known_mut(field)
        {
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

    /// The field's name without the names of the enclosing maps.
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
        let chosen = self.chosen_role(name).map(|role| (role, CHOSEN_RANK));
        chosen.or_else(|| {
            Role::of_usual_name(name, |role| !self.is_chosen(role) || self.holds_chosen(name, role))
        })
    }

    pub(super) fn chosen_role(&self, name: &str) -> Option<Role> {
        self.chosen.iter().find(|(_, chosen)| is_same_name(chosen, name)).map(|(role, _)| *role)
    }

    /// The fields that the user has named inside this map, each with its role and the rest of its path.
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
        self.known(field)
            .is_some_and(|known| known.is_inside_map() && self.chosen_role(&known.name).is_some())
    }

    pub(super) fn is_chosen(&self, role: Role) -> bool {
        self.chosen.iter().any(|(chosen, _)| *chosen == role)
    }

    /// The name of the field that has this role.
    pub(crate) fn name_of(&self, role: Role) -> Option<&str> {
        self.roles().find(|(used, _)| *used == role).map(|(_, name)| name)
    }

    pub(super) fn has_seen(&self, role: Role) -> bool {
        self.seen_roles[role as usize]
    }

    /// Notes a value that is not used.
    pub(super) fn ignore(&mut self, field: Field, data: &Data<'_>) {
        let Some(known) = self.known_mut(field) else { return };
        let data = match data {
            // A list may be long, so we remember a word in its place.
            Data::List(items) if !items.is_empty() && suggests_error(known.own_name()) => {
                &Data::Text("error".into())
            }
            Data::List(_) => &Data::Nil,
            _ => data,
        };
        known.remember(data);
    }

    fn seen_fields(&self) -> impl Iterator<Item = &KnownField> + Clone {
        self.known.iter().map(|(_, known)| known).filter(|known| known.is_seen)
    }

    /// The names of the fields that the records had.
    pub(super) fn all(&self) -> impl Iterator<Item = &str> {
        self.seen_fields().map(|known| known.name.trim())
    }

    /// Merges in the fields of another file. No records may be read afterwards, because that file's field
    /// numbers are invalid here.
    pub(super) fn absorb(&mut self, other: &Self) {
        for (field, theirs) in &other.known {
            let Some((_, known)) = self.known.iter_mut().find(|(_, known)| known.name == theirs.name) else {
                self.known.push((*field, theirs.clone()));
                continue;
            };
            known.is_seen |= theirs.is_seen;
            known.uses |= theirs.uses;
            for value in &theirs.values {
                known.remember(value);
            }
        }
    }

    /// The fields that had at least one unused value.
    pub(crate) fn ignored(&self) -> impl Iterator<Item = &KnownField> {
        self.seen_fields().filter(|known| !known.values.is_empty())
    }

    /// Each role in which a field was used, with its name.
    pub(crate) fn roles(&self) -> impl Iterator<Item = (Role, &str)> {
        Role::all().flat_map(|role| {
            let fields = self.seen_fields().filter(move |known| known.was_used_as(role));
            fields.map(move |known| (role, known.name.trim()))
        })
    }

    /// The names of the fields that were never used, without those of maps whose fields are known.
    pub(crate) fn unused(&self) -> impl Iterator<Item = &str> {
        // A table without a header may lack its last columns.
        let had_values = |known: &KnownField| {
            known.role.is_none_or(|role| role == Role::Ignored)
                || !known.values.is_empty()
                || known.is_inside_map()
        };
        let is_map = |map: &KnownField| {
            self.seen_fields()
                .any(|known| known.name[..known.own_start].strip_suffix('.') == Some(map.name.trim()))
        };
        self.seen_fields()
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
            !name.is_empty() && !self.seen_fields().any(matches)
        })
    }
}
