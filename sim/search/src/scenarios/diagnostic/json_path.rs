//! Represents paths to values in a scenario, such as `timeline[2].do`, and finds those values in the file's text.

use jsonc_parser::ast::Value;
use jsonc_parser::common::Ranged;
use std::fmt;
use std::ops::Range;

/// The path from the root to a value: a linked list whose elements live on the stack of the caller.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Path<'a> {
    parent: Option<&'a Path<'a>>,
    step: Step<'a>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step<'a> {
    Root,
    Key(&'a str),
    Index(usize),
}

impl<'a> Path<'a> {
    /// The whole scenario.
    pub(crate) const ROOT: Self = Self { parent: None, step: Step::Root };

    /// The path to a field of the object at this path.
    pub(crate) fn key(&'a self, name: &'a str) -> Self {
        Self { parent: Some(self), step: Step::Key(name) }
    }

    /// The last key as messages show it, or "this" for the root and for elements of lists.
    pub(crate) fn name(&self) -> String {
        match self.step {
            Step::Key(name) => format!("`{name}`"),
            Step::Root | Step::Index(_) => "this".into(),
        }
    }

    /// The path to an element of the list at this path, counted from 0.
    pub(crate) fn index(&'a self, position: usize) -> Self {
        Self { parent: Some(self), step: Step::Index(position) }
    }
}

impl fmt::Display for Path<'_> {
    /// `timeline[2].do.crash[0]`; nothing for the root.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parent = self.parent;
        if let Some(parent) = parent {
            parent.fmt(f)?;
        }
        match self.step {
            Step::Root => Ok(()),
            Step::Index(position) => write!(f, "[{position}]"),
            Step::Key(name) => {
                let first = parent.is_none_or(|parent| parent.step == Step::Root);
                write!(f, "{}{name}", if first { "" } else { "." })
            }
        }
    }
}

/// Finds the byte range of the value at `path`, which has the format of a displayed [`Path`]. If the file omits that
/// value, returns the key of its nearest ancestor instead.
pub(crate) fn locate(tree: &Value<'_>, path: &str) -> Range<usize> {
    let mut value = tree;
    let mut nearest_key = opening(value);
    for step in path.split(['.', '[']).filter(|step| !step.is_empty()) {
        let index = step.strip_suffix(']').and_then(|digits| digits.parse::<usize>().ok());
        let next = match (value, index) {
            (Value::Array(array), Some(index)) => {
                array.elements.get(index).map(|value| (value, opening(value)))
            }
            (Value::Object(object), None) => object.get(step).map(|property| {
                let name = property.name.range();
                (&property.value, name.start..name.end)
            }),
            _ => None,
        };
        match next {
            Some((child, key)) => {
                value = child;
                nearest_key = key;
            }
            None => return nearest_key,
        }
    }
    bytes(value)
}

/// The byte range of a value in the file.
pub(crate) fn bytes(value: &Value<'_>) -> Range<usize> {
    let range = value.range();
    range.start..range.end
}

/// The byte range of the bracket that opens a value.
pub(crate) fn opening(value: &Value<'_>) -> Range<usize> {
    let start = value.range().start;
    start..start + 1
}
