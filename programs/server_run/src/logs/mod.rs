//! Keeps the last lines that each node has logged, to distinguish one standstill or wrong answer from another.

mod recent_logs;
mod lasting_errors;

pub(crate) use lasting_errors::FinalPeriod;
pub(crate) use recent_logs::RecentLogs;

#[cfg(test)]
mod tests;
