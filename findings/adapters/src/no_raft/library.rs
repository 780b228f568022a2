//! noraft as the consensus below a `KvService`.

use super::convert::{cluster_config, entry_id, membership, node_id};
use seaworthy_core::membership::Change;
use seaworthy_core::raft::Refusal;
use seaworthy_core::types::{Bytes, EntryId, NodeId};
use seaworthy_sim::replica::kv_service::Consensus;
use std::collections::BTreeMap;

pub(super) struct Library {
    pub(super) node: noraft::Node,
    /// The data of the entries that this step may append.
    pub(super) new_data: BTreeMap<EntryId, Bytes>,
    /// The context of each read, by the empty entry that confirms it.
    pub(super) reads: BTreeMap<EntryId, Vec<u8>>,
}

impl Library {
    /// noraft cannot demote a voter. It is removed, and the operator asks again.
    pub(super) fn change_membership(&mut self, changes: &[Change]) -> Result<(), Refusal> {
        let joint = membership(self.node.config()).enter_joint(changes, true).map_err(Refusal::Change)?;
        if self.node.propose_config(cluster_config(&joint)).is_invalid() {
            Err(Refusal::Busy)
        } else {
            Ok(())
        }
    }
}

impl Consensus for Library {
    fn leads(&self) -> bool {
        self.node.role().is_leader()
    }

    fn leader(&self) -> Option<NodeId> {
        self.node.voted_for().filter(|vote| self.leads() || *vote != self.node.id()).map(node_id)
    }

    fn has_committed_in_own_term(&self) -> bool {
        self.node.log().entries().get_term(self.node.commit_index()) == Some(self.node.current_term())
    }

    fn propose(&mut self, data: Bytes) -> Option<EntryId> {
        let position = self.node.propose_command();
        let id = (!position.is_invalid()).then(|| entry_id(position))?;
        self.new_data.insert(id, data);
        Some(id)
    }

    fn read_index(&mut self, context: Vec<u8>) {
        if let Some(id) = self.propose(Bytes::default()) {
            self.reads.insert(id, context);
        }
    }
}
