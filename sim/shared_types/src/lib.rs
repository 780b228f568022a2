//! The types that scenarios and traces share with the messages to a program's host, and the [counts of a server's
//! runs](server_counts).
//!
//! The engine stores and prints these values, and the hosts act on them. They have a crate of their own so that neither
//! side has to depend on the other. Any release may change them, but their JSON forms are in stored files.

#![forbid(unsafe_code)]

mod gap;
mod host_id;
mod host_marks;
mod member_step;
mod names;
mod roles;
mod restart_policy;
pub mod server_counts;
mod stalls;
mod test_kind;
mod tries;

pub use gap::Gap;
pub use host_id::{HostId, host_with_number};
pub use host_marks::{ADVICE_ON_MARKS, CERTIFICATE_OUT_OF_DATE, CERTIFICATE_REFUSED, OUT_OF_DESCRIPTORS};
pub use member_step::MemberStep;
pub use names::{NAME_RULE, is_name, name_of_message};
pub use restart_policy::RestartPolicy;
pub use roles::{Milestone, name_in_role};
pub use stalls::{CodePlace, PlaceUse, SHORT_STALL, STALL, STALL_POINTS};
pub use test_kind::{SUITE, TestKind, template_of};
pub use tries::Tries;
