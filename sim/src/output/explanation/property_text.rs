//! The definitions of the properties as sentences.

use crate::base::property::Property;

/// The definition of `property` as a sentence, with its source.
pub fn statement(property: Property) -> String {
    statement_for(property, true)
}

/// The same, but without Raft's words and sources unless the system `is_raft`.
pub(crate) fn statement_for(property: Property, is_raft: bool) -> String {
    match property.definition() {
        Some(row) if is_raft => row.statement().to_owned(),
        Some(row) => row.statement_without_raft(),
        None => format!("Custom property: {}.", property.name()),
    }
}
