//! What Seaworthy learns about a server by repeating a run without its faults, or with more time.

pub mod served_requests;
pub mod suite_control;

use seaworthy_core::types::NodeId;
use served_requests::FinalAnswers;
use suite_control::SuiteCourse;

/// How one run of a server ended. The search reads this to decide which control runs the verdict needs, and to compare them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerEnding {
    /// What the nodes answered after the last fault.
    pub final_answers: FinalAnswers,
    /// The nodes whose programs have ended with 0.
    pub ended_nodes: Vec<NodeId>,
    /// The nodes in `ended_nodes` that may have been meant to keep running.
    pub doubted_ends: Vec<NodeId>,
    /// What the suite did, or `None` if the run started no suite.
    pub suite_course: Option<Box<SuiteCourse>>,
    /// Whether a supervisor has skipped a start that might have succeeded.
    pub doubts_skipped_starts: bool,
}
