//! What a system declares about itself. [`declaration`] joins the parts into the one record that the rest of the simulator reads.

pub mod invalid_field;
pub mod capabilities;
pub mod design;
pub mod server_design;
pub mod declaration;
pub mod missing_checks;
