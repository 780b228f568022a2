//! What Seaworthy learns about a server by repeating a run without its faults, or with more time.

pub mod served_requests;
pub mod suite_control;
