//! Text for people and for files: shortening and quoting it, and looking up names.

pub mod nearest_name;
pub mod serialized_name;
pub mod safe_text;
pub mod short_text;
pub(crate) mod interned_text;
pub mod program;
