//! The part of a recording whose types the engine doesn't know.

use crate::features::RunFeatures;
use seaworthy_engine::base::version::Version;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_wire::inputs::Lookup;
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// What a run of a server has shown about its programs. It is known even if the run isn't recorded.
#[derive(Clone, Debug, Default)]
pub struct ServerRecording {
    /// Empty unless they are collected.
    pub features: RunFeatures,
    /// All that the hosts of each system file have asked about real files.
    pub lookups: BTreeSet<(Version, Lookup)>,
}

impl ServerRecording {
    /// It is empty for any other system.
    pub fn of(recording: &Recording) -> &Self {
        static EMPTY: LazyLock<ServerRecording> = LazyLock::new(ServerRecording::default);
        recording.attachment.get().unwrap_or(&EMPTY)
    }

    pub fn of_mut(recording: &mut Recording) -> &mut Self {
        recording.attachment.get_or_default()
    }
}
