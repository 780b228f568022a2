//! Values as they are written in recorded histories.

use seaworthy_history::Value;
use seaworthy_history::internal::integer;
use std::borrow::Cow;

/// A value of an event. It borrows from the file as far as possible.
#[derive(Clone, Debug, PartialEq)]
// A tag of a whole word makes copies faster, as it does for `Text`.
#[repr(u64)]
pub enum Data<'a> {
    /// `nil` or `null`.
    Nil,
    /// `true` or `false`.
    Boolean(bool),
    /// A whole number of at most 64 bits.
    Integer(i64),
    /// A text, a name such as `:held`, or any other number.
    Text(Cow<'a, str>),
    /// A list or a set. A map is a list of pairs. The items of sets and maps are sorted.
    List(Vec<Data<'a>>),
}

impl Data<'_> {
    /// Converts the value for a model. Returns `None` for a list.
    #[inline(always)]
    pub fn to_value(&self) -> Option<Value> {
        Some(match self {
            Self::Nil => Value::Nil,
            Self::Boolean(true) => Value::from("true"),
            Self::Boolean(false) => Value::from("false"),
            Self::Integer(number) => Value::Integer(*number),
            Self::Text(text) => Value::from(&**text),
            Self::List(_) => return None,
        })
    }

    /// Like `to_value`, but also converts a list.
    #[inline(always)]
    pub(crate) fn to_any_value(&self) -> Value {
        match self {
            Self::Integer(number) => Value::Integer(*number),
            Self::List(items) => list_value(items),
            _ => self.to_value().unwrap_or_default(),
        }
    }

    /// Whether the value is a list of accesses, optionally preceded by a key.
    pub(super) fn is_transaction(&self) -> bool {
        self.accesses().is_some()
    }

    /// The accesses, if the value is a transaction.
    pub(super) fn accesses(&self) -> Option<&[Self]> {
        let Self::List(items) = self else { return None };
        let items = match &items[..] {
            [Self::Integer(_) | Self::Text(_), Self::List(items)] => items,
            _ => items,
        };
        (!items.is_empty() && items.iter().all(|item| item.to_access().is_some())).then_some(items)
    }

    /// Whether the value is a list of exactly two items.
    pub(super) fn is_pair(&self) -> bool {
        matches!(self, Self::List(items) if items.len() == 2)
    }

    /// The names and values of the fields, if the value is a map whose keys are all names.
    pub(super) fn fields(&self) -> Option<impl Iterator<Item = (&str, &Self)>> {
        let Self::List(items) = self else { return None };
        let fields = items.iter().map(|item| {
            let Self::List(pair) = item else { return None };
            if let [Self::Text(name), data] = &pair[..] { Some((&**name, data)) } else { None }
        });
        fields.clone().all(|field| field.is_some()).then(|| fields.flatten())
    }

    /// The value as a name. It is empty for nil.
    pub(super) fn word(&self) -> Cow<'_, str> {
        match self {
            Self::Text(text) => Cow::Borrowed(text.trim_ascii().trim_start_matches(':')),
            Self::Nil => Cow::Borrowed(""),
            Self::Boolean(flag) => Cow::Borrowed(if *flag { "true" } else { "false" }),
            other => Cow::Owned(other.to_any_value().to_string()),
        }
    }

    /// Interprets the value as yes or no, if it is a common way to write either.
    pub(super) fn to_flag(&self) -> Option<bool> {
        let word = self.word();
        let is_among = |words: [&str; 5]| words.iter().any(|known| known.eq_ignore_ascii_case(&word));
        let is_yes = is_among(["true", "1", "yes", "y", "t"]);
        (is_yes || is_among(["false", "0", "no", "n", "f"])).then_some(is_yes)
    }

    /// Whether the value is something other than what programs write for an unused field.
    pub(super) fn is_filled(&self) -> bool {
        !matches!(self, Self::Nil | Self::Integer(0)) && !matches!(self, Self::Text(text) if text.is_empty())
    }

    /// Whether [`to_any_value`](Self::to_any_value) would return `value`. This avoids copying a text.
    #[inline(always)]
    pub(super) fn is(&self, value: &Value) -> bool {
        match (self, value) {
            (Self::Integer(number), Value::Integer(other)) => number == other,
            (Self::Text(text), Value::Text(other)) => text.as_bytes() == other.as_bytes(),
            _ => self.to_any_value() == *value,
        }
    }

    /// Copies any borrowed text, so that the value no longer refers to the file.
    pub(super) fn into_owned(self) -> Data<'static> {
        match self {
            Self::Nil => Data::Nil,
            Self::Boolean(value) => Data::Boolean(value),
            Self::Integer(number) => Data::Integer(number),
            Self::Text(text) => Data::Text(Cow::Owned(text.into_owned())),
            Self::List(items) => Data::List(items.into_iter().map(Self::into_owned).collect()),
        }
    }

    /// Converts both items of a two-element list.
    pub(super) fn to_pair(&self) -> Option<(Value, Value)> {
        let Self::List(items) = self else { return None };
        let [first, second] = items.as_slice() else { return None };
        Some((first.to_any_value(), second.to_any_value()))
    }

    /// Reads a word that is not in quotes: `nil`, a number, or a text.
    #[inline(always)]
    pub fn of_word(word: &str) -> Data<'_> {
        if let Some(number) = integer(word) {
            return Data::Integer(number);
        }
        match word {
            "nil" | "Nil" | "NIL" | "null" | "Null" | "NULL" | "None" => Data::Nil,
            "true" | "True" | "TRUE" => Data::Boolean(true),
            "false" | "False" | "FALSE" => Data::Boolean(false),
            _ => Data::Text(Cow::Borrowed(word)),
        }
    }
}

#[cold]
fn list_value(items: &[Data<'_>]) -> Value {
    Value::list(items.iter().map(Data::to_any_value))
}

/// Splits a text such as `1 2`, `1 -> 2` or `(1, 2)` into the two values of a compare-and-set. Other values
/// stay as they are.
pub(super) fn pair(value: Data<'_>) -> Data<'_> {
    fn split_tuple(text: &str) -> Option<(&str, &str)> {
        let (from, to) = text.strip_prefix('(')?.strip_suffix(')')?.split_once(", ")?;
        (!from.ends_with(')')).then(|| (from.trim_matches('\''), to.trim_matches('\'')))
    }
    fn split(text: &str) -> Option<Data<'_>> {
        let parts = split_tuple(text).or_else(|| {
            [" -> ", " => ", ", ", " "]
                .into_iter()
                .find_map(|between| text.split_once(between).filter(|(from, _)| !from.contains(' ')))
        });
        parts.map(|(from, to)| Data::List(vec![Data::of_word(from), Data::of_word(to)]))
    }
    match &value {
        Data::Text(Cow::Borrowed(text)) => split(text).unwrap_or(value),
        Data::Text(Cow::Owned(text)) => split(text).map(Data::into_owned).unwrap_or(value),
        _ => value,
    }
}
