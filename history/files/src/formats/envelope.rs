//! The maps and lists around the operations of a document, as in `{"version": 1, "ops": [...]}`.

use super::mistake::Mistake;
use super::names::Field;
use super::notation::{Notation, Stop};
use super::parsed_value::Data;
use super::record::RecordReader;
use super::role::Role;
use super::words::{ANY, Meaning};
use seaworthy_history::safe_text::shell_quoted;

/// What a value in a document is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    /// A map that is a call or a whole operation.
    Record,
    /// A list that starts with a record.
    Operations,
    /// A map or a list with such a list somewhere inside.
    Envelope,
    Other,
}

/// Reads the next value as far as is needed to tell its shape.
pub(super) fn shape(notation: &mut Notation<'_>, records: &mut RecordReader) -> Result<Shape, Stop> {
    let end = match notation.peek_after_tag()? {
        b'{' => return shape_of_map(notation, records, "", &mut Signs::default()),
        b'[' => b']',
        b'(' => b')',
        _ => return notation.value().map(|_| Shape::Other),
    };
    notation.open()?;
    while !notation.closes(end)? {
        match shape(notation, records)? {
            Shape::Record => return Ok(Shape::Operations),
            Shape::Operations | Shape::Envelope => return Ok(Shape::Envelope),
            Shape::Other => {}
        }
    }
    Ok(Shape::Other)
}

/// The evidence that a map is an operation.
#[derive(Default)]
struct Signs {
    /// Whether a field names a known operation.
    names_operation: bool,
    /// Whether a field says that an operation starts, or when it does.
    has_start: bool,
    has_client: bool,
    has_content: bool,
}

/// Finds the shape of a map. `path` holds the names of the enclosing maps, each followed by a dot. They all
/// share `signs`.
fn shape_of_map(
    notation: &mut Notation<'_>,
    records: &mut RecordReader,
    path: &str,
    signs: &mut Signs,
) -> Result<Shape, Stop> {
    notation.open()?;
    while !notation.closes(b'}')? {
        let name = notation.name()?;
        let path = format!("{path}{name}");
        let role = records.names.peek(&name).or_else(|| records.names.chosen_role(&path));
        let has_request = matches!(role, Some(Role::Function | Role::Input | Role::Value));
        let inner = match notation.peek_after_tag()? {
            b'{' if has_request || records.names.has_chosen_inside(&path) => {
                shape_of_map(notation, records, &format!("{path}."), signs)?
            }
            b'{' | b'[' | b'(' => shape(notation, records)?,
            _ => {
                let data = notation.value()?;
                if matches!(role, Some(Role::Function | Role::Kind | Role::Outcome)) {
                    let word = data.word();
                    signs.names_operation |= records.words.function(&word).is_some();
                    signs.has_start |=
                        records.words.chosen(&word).or(Meaning::of(&word)) == Some(Meaning::Invoke);
                }
                Shape::Other
            }
        };
        if matches!(inner, Shape::Operations | Shape::Envelope) {
            return Ok(Shape::Envelope);
        }
        signs.has_start |= role == Some(Role::Start);
        signs.has_client |= role == Some(Role::Process);
        signs.has_content |= has_request;
    }
    let Signs { names_operation, has_start, has_client, has_content } = *signs;
    let is_record =
        (names_operation && (has_start || has_client)) || (has_start && has_client && has_content);
    Ok(if is_record { Shape::Record } else { Shape::Other })
}

/// Tracks where the reader is while it is outside the lists of operations.
#[derive(Clone, Debug, Default)]
pub(super) struct Envelope {
    /// The maps and lists that are open, the outermost one first.
    levels: Vec<Level>,
    /// The name of the previous list of operations.
    previous_list: Option<String>,
}

#[derive(Clone, Debug)]
struct Level {
    /// The name of the field that holds this map or list.
    name: String,
    is_map: bool,
    /// The process or the key that applies to all operations inside.
    shared: Vec<(Field, Data<'static>)>,
}

impl Envelope {
    /// The fields that hold for all operations of the current list.
    pub(super) fn shared(&self) -> impl Iterator<Item = &(Field, Data<'static>)> {
        self.levels.iter().flat_map(|level| &level.shared)
    }

    /// Reads one bracket, or one value without operations. Returns whether a list of operations has begun.
    pub(super) fn advance(
        &mut self,
        notation: &mut Notation<'_>,
        records: &mut RecordReader,
    ) -> Result<bool, Stop> {
        if matches!(notation.peek()?, b'}' | b']' | b')') && self.levels.pop().is_some() {
            notation.at += 1;
            return Ok(false);
        }
        let name = match self.levels.last() {
            Some(level) if level.is_map => notation.name()?.into_owned(),
            level => level.map(|level| level.name.clone()).unwrap_or_default(),
        };
        let is_map = notation.peek_after_tag()? == b'{';
        let shape = shape(&mut notation.clone(), records)?;
        if shape == Shape::Operations && self.accepts_list(&name, notation.at as u32, records)? {
            notation.at += 1;
            return Ok(true);
        }
        if shape == Shape::Record && self.levels.is_empty() {
            let help = "write all operations in one list";
            return Err(
                Mistake::new(notation.at as u32, "this operation is outside of the list", help).into()
            );
        }
        if matches!(shape, Shape::Envelope | Shape::Operations) {
            notation.at += 1;
            self.levels.push(Level { name, is_map, shared: Vec::new() });
            return Ok(false);
        }
        let data = notation.value()?;
        if let (Some(level), Some(Role::Process | Role::Key)) =
            (self.levels.last_mut(), records.names.peek(&name))
        {
            // The last rank lets an operation's own field win.
            let field = Field { rank: u8::MAX, ..records.names.observe(&name) };
            level.shared.push((field, data.into_owned()));
        }
        Ok(false)
    }

    /// Whether a list of operations belongs to the history. A second list needs the user's choice, because it
    /// could be another run or an excerpt.
    fn accepts_list(&mut self, name: &str, at: u32, records: &mut RecordReader) -> Result<bool, Mistake> {
        if records.names.is_chosen(Role::Operations) {
            let is_chosen = |name: &&str| matches!(records.names.role(name), Some((Role::Operations, _)));
            let Some(chosen) = [name, ANY].into_iter().find(is_chosen) else { return Ok(false) };
            let list = records.names.observe(chosen);
            records.names.note_use(list, list.role);
            return Ok(true);
        }
        // Lists with the same name belong together if each has a process or a key of its own.
        match self.previous_list.replace(name.to_owned()) {
            Some(previous) if previous != name || self.shared().next().is_none() => {
                let help = format!(
                    "choose one, such as --column operations={}, or treat them all as one history with --column operations={}",
                    shell_quoted(&previous),
                    shell_quoted("*")
                );
                Err(Mistake::new(at, format!("{name:?} is a second list of operations"), help))
            }
            _ => Ok(true),
        }
    }
}
