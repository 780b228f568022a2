//! How much of a run the checkers may see. Restricting that is useful for studying which bugs are found, and how soon, with less
//! information.

use crate::base::property::Property;
use serde::Serialize;

/// The part of a run that the checkers see.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Visibility {
    /// Nodes, messages, disks and clients.
    #[default]
    All,
    /// Everything, but one property that reports the cause of a bug early is ignored, so that others can find its
    /// consequences: `Monotonicity`, `PersistBeforeSend` or `LeaderQuorum`.
    AllExcept(Property),
    /// All but disks: a vote that was sent before it was durable is found only by its consequences.
    Nodes,
    /// Only the operations of clients and their answers.
    Clients,
}

impl Visibility {
    #[inline]
    pub(super) fn includes_disks(self) -> bool {
        matches!(self, Self::All | Self::AllExcept(_))
    }
}

/// The visibilities that ignore no property, the widest first.
pub const VISIBILITIES: [Visibility; 3] = [Visibility::All, Visibility::Nodes, Visibility::Clients];
