//! The tests of the engine that need the layers above it: to read a scenario, to draw one, or to explain a run.

mod raft;
mod verdicts;
mod every_rule;
mod designs;
mod shared_world;
mod recovery_check;
mod limits;
mod time_limits;
mod stalls;
mod late_nodes;
mod message_kinds;
mod first_answer;
mod expected_violation;
mod recording_limit;
mod servers;
mod hosts;
mod server_search;
mod toy_server;
