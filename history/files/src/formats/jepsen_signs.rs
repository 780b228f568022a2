//! Distinguishes Jepsen's files from those of other recorders that use the same fields.
//!
//! Jepsen judges a history by the order of its lines, even where `time` goes back. Another file may consist of the logs
//! of several clients, which only their times can order.

use super::Format;
use super::parsed_value::Data;

/// The evidence so far that Jepsen wrote the file.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct JepsenSigns {
    pub(super) has_nemesis: bool,
    /// Whether the name of an operation is in the field `f`.
    has_f: bool,
    /// The field `index` of the current map, and of the one before it.
    index: Option<i64>,
    previous_index: Option<i64>,
    /// Whether some map had no greater `index` than the one before it.
    is_unnumbered: bool,
}

impl JepsenSigns {
    pub(super) fn add_field(&mut self, name: &str, data: &Data<'_>) {
        match (name, data) {
            ("index", Data::Integer(index)) => self.index = Some(*index),
            ("f", _) => self.has_f = true,
            _ => {}
        }
    }

    pub(super) fn end_map(&mut self) {
        self.is_unnumbered |= self.index <= self.previous_index;
        self.previous_index = self.index.take();
    }

    /// Whether Jepsen could have written the file.
    pub(super) fn is_possible(self) -> bool {
        self.has_f
    }

    /// Whether we treat the file as Jepsen's. Old versions of Jepsen write EDN without `index`.
    pub(super) fn is_evident(self, format: Format) -> bool {
        let is_old = format == Format::Edn && self.has_nemesis && self.previous_index.is_none();
        self.has_f && (!self.is_unnumbered || is_old)
    }
}
