//! The journal on a faulty disk: crashes, corruption, and arbitrary bytes. The guarantees under test are listed in the
//! documentation of `seaworthy_core::journal`.

#[path = "journal/crash.rs"]
mod crash;
#[path = "journal/simulated_disk.rs"]
mod simulated_disk;
#[path = "journal/format.rs"]
mod format;
#[path = "journal/journal_run.rs"]
mod journal_run;
#[path = "journal/corruption.rs"]
mod corruption;
