//! Former names of methods and variants. A variant is a constant, which also works as a pattern.
#![allow(non_upper_case_globals, reason = "they stand for variants")]

use crate::artifact::HistoryKind;
use crate::sweep::{Failure, Summary, UndecidedRun};
use std::time::Duration;

#[doc(hidden)]
impl Failure {
    #[deprecated = "use `short_name`"]
    pub fn word(&self) -> String {
        self.short_name()
    }

    #[deprecated = "use `replay_command`"]
    pub fn again(&self) -> String {
        self.replay_command()
    }
}

#[doc(hidden)]
impl UndecidedRun {
    #[deprecated = "use `replay_command`"]
    pub fn again(&self) -> String {
        self.replay_command()
    }
}

#[doc(hidden)]
impl Summary {
    #[deprecated = "use `set_wall_time`"]
    pub fn clock(&mut self, wall: Duration) {
        self.set_wall_time(wall);
    }
}

#[doc(hidden)]
impl HistoryKind {
    #[deprecated = "use `Failed`"]
    pub const Fail: Self = Self::Failed;

    #[deprecated = "use `Unknown`"]
    pub const Info: Self = Self::Unknown;
}
