//! What follows the last fault: the wait for recovery, the last checks, and the report.

mod recovery;
pub(crate) mod livelocks;
pub(crate) mod last_checks;
mod repairs;
mod long_waits;
mod report;
mod circumstances;
mod second_reads;
mod activity;
