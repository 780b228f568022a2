//! This crate contains no code. It exists for the features that its manifest selects.
