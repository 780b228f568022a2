//! Stands in for `arguments::inspection` in a build that cannot run Linux programs, where `replay` has no tools.

use clap::Args;

#[derive(Debug, Args)]
pub(crate) struct InspectionArguments {}

impl InspectionArguments {
    pub(crate) fn has_tool(&self) -> bool {
        false
    }
}
