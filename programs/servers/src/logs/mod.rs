//! Keeps the last lines that each node has logged, to tell a standstill or a wrong answer from others.

mod recent_logs;
mod lasting_errors;

pub(crate) use lasting_errors::FinalPeriod;
pub(crate) use recent_logs::RecentLogs;

#[cfg(test)]
mod tests;
