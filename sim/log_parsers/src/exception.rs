//! An exception in Python, JavaScript or a JVM language, with the exceptions that it wraps.

use super::frame::{indentation, is_at_frame, is_in_package};
use super::stack::place_in_stack;
use super::vocabulary::is_connection_error;
use super::{javascript, jvm};
use crate::phrases::{ASSERTION_ERROR, EXCEPTIONS};

/// Causes and members that are nested more deeply are ignored.
pub(super) const DEPTH_MAX: usize = 64;

#[derive(Debug, Default)]
pub struct Exception<'a> {
    /// The first line, such as `KeyError: 'price'`.
    pub message: &'a str,
    /// The lines of its own stack, in the order in which they were printed.
    pub stack: Vec<&'a str>,
    /// The exception that the program named as its cause. One that was merely being handled does not count.
    pub cause: Option<Box<Self>>,
    /// The members of a Python exception group or an `AggregateError`, or the exceptions that Java suppressed.
    pub members: Vec<Self>,
}

/// If an exception with this message indicates a programming mistake, returns its name without any package.
pub(super) fn mistake_name(message: &str) -> Option<&'static str> {
    let name = message.split([':', ' ']).next()?.rsplit('.').next()?;
    EXCEPTIONS.into_iter().find(|known| *known == name && !javascript::FAILED_FETCHES.contains(&message))
}

impl<'a> Exception<'a> {
    /// Reads a JVM or JavaScript exception, whose `message` is on the first of these lines. Also returns how many lines it takes.
    pub fn below(message: &'a str, lines: &[&'a str]) -> (Self, usize) {
        Self::nested(message, lines, 0)
    }

    fn nested(message: &'a str, lines: &[&'a str], depth: usize) -> (Self, usize) {
        let mut exception = Self { message, ..Self::default() };
        let margin = indentation(lines[0]);
        let mut lists_members = false;
        let mut at = 1;
        while depth < DEPTH_MAX
            && let Some(&line) = lines.get(at)
        {
            let text = line.trim_start();
            let is_inside = margin < indentation(line);
            let cause = if is_inside {
                javascript::cause(text)
            } else if indentation(line) == margin {
                jvm::cause(text)
            } else {
                None
            };
            let member =
                jvm::suppressed(text).or(if lists_members { javascript::member(text) } else { None });
            let mut length = 1;
            if let Some(message) = cause {
                let (inner, inner_length) = Self::nested(message, &lines[at..], depth + 1);
                exception.cause = Some(Box::new(inner));
                length = inner_length;
            } else if !is_inside {
                break;
            } else if let Some(message) = member {
                let (inner, inner_length) = Self::nested(message, &lines[at..], depth + 1);
                exception.members.push(inner);
                length = inner_length;
            } else if is_at_frame(line) {
                exception.stack.push(line);
            }
            lists_members |= javascript::begins_members(text);
            at += length;
        }
        (exception, at)
    }

    /// The outermost exception that stands for a mistake, among this one and everything that it wraps.
    pub fn mistake(&self) -> Option<&Self> {
        if mistake_name(self.message).is_some() && !self.wraps_failed_connection() {
            return Some(self);
        }
        self.wrapped().find_map(Self::mistake)
    }

    /// The outermost failed assertion, among this exception and everything that it wraps.
    pub(super) fn assertion(&self) -> Option<&Self> {
        let is_assertion =
            self.message.split([':', ' ']).next().is_some_and(|name| name.ends_with(ASSERTION_ERROR));
        if is_assertion { Some(self) } else { self.wrapped().find_map(Self::assertion) }
    }

    /// Whether the root cause is a failed connection. A library may wrap such an error in an exception of any
    /// type.
    fn wraps_failed_connection(&self) -> bool {
        let root = std::iter::successors(self.cause.as_deref(), |cause| cause.cause.as_deref()).last();
        root.is_some_and(|root| is_connection_error(root.message) && mistake_name(root.message).is_none())
    }

    /// The first exception in a group that is not a group itself.
    pub fn first_member(&self) -> Option<&Self> {
        std::iter::successors(self.members.first(), |member| member.members.first()).last()
    }

    /// The stack of an exception inside this one. An exception that was never raised has no stack, so the
    /// enclosing one's is used.
    pub fn stack_of(&self, inner: &Self) -> &[&'a str] {
        self.search_stack(inner).unwrap_or_default()
    }

    fn search_stack(&self, inner: &Self) -> Option<&[&'a str]> {
        if std::ptr::eq(self, inner) {
            return Some(&self.stack);
        }
        let stack = self.wrapped().find_map(|wrapped| wrapped.search_stack(inner))?;
        Some(if stack.is_empty() { &self.stack } else { stack })
    }

    fn wrapped(&self) -> impl Iterator<Item = &Self> {
        self.cause.as_deref().into_iter().chain(&self.members)
    }
}

/// The place of the innermost frame that is neither in a standard library nor in a package, if there is such a frame.
pub(super) fn own_place(stack: &[&str]) -> Option<String> {
    let own = Vec::from_iter(stack.iter().copied().filter(|line| !is_in_package(line)));
    place_in_stack(&own).or_else(|| place_in_stack(stack))
}
