//! A cluster's identity: the random ids of its members' data directories.
//!
//! Raft trusts every message, so a server must only listen to the very servers that its cluster consists of. Addresses,
//! node ids and cluster names can all be reused, but the id of a data directory cannot. The rules:
//!
//! 1. A founder's roster lists the founders. A restored server's roster lists only itself. A server that waits to be added
//!    has an empty roster, and takes the roster of the leader that sends it its first snapshot.
//! 2. Two servers belong to the same cluster if their rosters have a directory in common. They then merge their rosters.
//! 3. An entry is never changed or removed, so a node id belongs to one directory forever.
//! 4. A copy of a cluster has the same directories, so the servers also compare and merge their [`Lineage`]s.
//!
//! A server whose data was written before rosters existed is *upgrading*. Until its roster lists every member, it also
//! accepts unlisted servers that are upgrading or have no roster, which it can only recognize by the cluster's name.

use crate::lineage::Lineage;
use crate::randomness::random_u64;
use seaworthy_core::types::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The id of each node's data directory.
pub(crate) type Directories = BTreeMap<NodeId, u64>;

/// What one server knows about the identity of its cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Roster {
    /// The id of this server's own data directory.
    pub(crate) directory: u64,
    /// The present and former members, including this server. Empty until this server is added to a cluster.
    pub(crate) members: Directories,
    /// `Some` while the server is upgrading. It contains the ids that the other founders had when the cluster began, as far as this
    /// server knows them. A founder has forgotten its own, so these differ from the ids in `members`.
    pub(crate) upgrade: Option<Directories>,
    /// `None` if the roster comes from version 0.2.0.
    pub(crate) lineage: Option<Lineage>,
    /// The name with which this directory was last given [a new identity](Self::renamed).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) copy: Option<String>,
}

/// Why a server does not listen to a caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Rejection {
    #[error("this server belongs to another cluster with the same name")]
    OtherCluster,
    #[error(
        "this server's history has forked from the caller's: one of the two belongs to a copy of the cluster"
    )]
    Forked,
    #[error("the calling server belongs to another cluster, or runs an older version than this cluster")]
    NoRoster,
    #[error(
        "the id {0} belongs to a server with another data directory: a server that is new or has lost its data needs an id \
         that its cluster has never used"
    )]
    ReusedId(NodeId),
}

impl Roster {
    /// The roster of a server that waits to be added to a cluster.
    pub(crate) fn blank() -> Self {
        let lineage = Some(Lineage::default());
        Self { directory: random_u64(), members: Directories::new(), upgrade: None, lineage, copy: None }
    }

    /// The roster of a server that founds a cluster together with `others`.
    pub(crate) fn founding(node: NodeId, directory: u64, mut others: Directories) -> Self {
        others.insert(node, directory);
        Self { directory, members: others, ..Self::blank() }
    }

    /// The roster of the only server of a cluster that starts from a backup.
    pub(crate) fn restored(node: NodeId) -> Self {
        Self::founding(node, random_u64(), Directories::new())
    }

    /// The roster of a member whose data was written before rosters existed.
    pub(crate) fn upgrading(node: NodeId, founders: Directories) -> Self {
        Self { upgrade: Some(founders), ..Self::restored(node) }
    }

    /// The roster for a copy of a cluster that is to become a cluster of its own. Each new id is derived from the old
    /// one and `name`, so the copy's servers agree on them without talking to each other. Renaming again with the same
    /// name changes nothing.
    pub(crate) fn renamed(&self, name: &str) -> Self {
        if self.copy.as_deref() == Some(name) {
            return self.clone();
        }
        let new_id = |id: u64| xxh3_64_with_seed(name.as_bytes(), id);
        let members = self.members.iter().map(|(node, id)| (*node, new_id(*id))).collect();
        Self { directory: new_id(self.directory), members, copy: Some(name.to_owned()), ..self.clone() }
    }

    /// The roster after this server has learned about further terms.
    pub(crate) fn with_lineage(&self, more: &Lineage) -> Self {
        let lineage = self.lineage.as_ref().map_or_else(|| more.clone(), |own| own.merged(more));
        Self { lineage: Some(lineage), ..self.clone() }
    }

    pub(crate) fn is_blank(&self) -> bool {
        self.members.is_empty()
    }

    /// Whether this server accepts `node` if it runs a version without rosters.
    pub(crate) fn allows_older_version(&self, node: NodeId) -> bool {
        self.is_blank() || self.upgrade.is_some() && !self.members.contains_key(&node)
    }

    /// Decides whether the server `own` listens to `caller`, and returns the roster that it has afterwards.
    pub(crate) fn admit(&self, own: NodeId, caller: &Peer) -> Result<Self, Rejection> {
        let Some(theirs) = &caller.roster else {
            return self.allows_older_version(caller.node).then(|| self.clone()).ok_or(Rejection::NoRoster);
        };
        if !self.is_blank() && !theirs.is_blank() && !self.is_of_same_cluster(theirs) {
            return Err(Rejection::OtherCluster);
        }
        for (roster, node, directory) in
            [(self, caller.node, theirs.directory), (theirs, own, self.directory)]
        {
            if roster.members.get(&node).is_some_and(|listed| *listed != directory) {
                return Err(Rejection::ReusedId(node));
            }
        }
        if self.is_blank() {
            return Ok(self.clone());
        }
        let lineage = theirs.lineage.clone().unwrap_or_default();
        if self.lineage.as_ref().is_some_and(|own| own.has_forked_from(&lineage)) {
            return Err(Rejection::Forked);
        }
        let mut members = theirs.members.clone();
        members.extend(&self.members);
        Ok(Self { members, ..self.with_lineage(&lineage) })
    }

    /// Like [`admit`](Self::admit), for a leader that sends the server `own` its first snapshot.
    pub(crate) fn join(&self, own: NodeId, leader: &Peer) -> Result<Self, Rejection> {
        let admitted = self.admit(own, leader)?;
        if !self.is_blank() {
            return Ok(admitted);
        }
        let (members, upgrade) = match &leader.roster {
            Some(theirs) => (theirs.members.clone(), theirs.upgrade.clone()),
            None => (Directories::new(), Some(Directories::new())),
        };
        let members = Self::founding(own, self.directory, members).members;
        Ok(Self { members, upgrade, ..self.with_lineage(&leader.lineage().cloned().unwrap_or_default()) })
    }

    /// Ends the upgrade if the roster lists all current `members`.
    pub(crate) fn finish_upgrade(&self, members: &[NodeId]) -> Self {
        let is_complete = members.iter().all(|node| self.members.contains_key(node));
        Self { upgrade: self.upgrade.clone().filter(|_| !is_complete), ..self.clone() }
    }

    fn is_of_same_cluster(&self, other: &Self) -> bool {
        if self.entries().any(|entry| other.entries().any(|theirs| theirs == entry)) {
            return true;
        }
        // The rosters have no directory in common, so any node that both list has two different directories.
        let overlap =
            |one: &Directories, other: &Directories| one.keys().any(|node| other.contains_key(node));
        match (&self.upgrade, &other.upgrade) {
            (Some(ours), Some(theirs)) => !overlap(ours, theirs) && !overlap(&self.members, &other.members),
            _ => false,
        }
    }

    /// The directories by which this cluster is recognized.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (&NodeId, &u64)> {
        self.members.iter().chain(self.upgrade.iter().flatten())
    }
}

/// A server that calls this one.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    pub(crate) node: NodeId,
    /// The caller's roster, or `None` if it runs a version without rosters.
    pub(crate) roster: Option<Roster>,
}

impl Peer {
    /// The caller's lineage, or `None` if it runs a version without lineages.
    pub(crate) fn lineage(&self) -> Option<&Lineage> {
        self.roster.as_ref()?.lineage.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODES: [NodeId; 4] = [NodeId::new(1), NodeId::new(2), NodeId::new(3), NodeId::new(4)];
    const ONE: NodeId = NODES[0];
    const TWO: NodeId = NODES[1];
    const THREE: NodeId = NODES[2];
    const FOUR: NodeId = NODES[3];

    /// The rosters of three founders, whose directories have the ids from `base` on.
    fn cluster(base: u64) -> [Roster; 3] {
        let all = Directories::from([(ONE, base), (TWO, base + 1), (THREE, base + 2)]);
        [ONE, TWO, THREE].map(|node| Roster::founding(node, all[&node], all.clone()))
    }

    fn caller(node: NodeId, roster: &Roster) -> Peer {
        Peer { node, roster: Some(roster.clone()) }
    }

    fn older_version(node: NodeId) -> Peer {
        Peer { node, roster: None }
    }

    #[test]
    fn a_founder_listens_only_to_its_own_cluster() {
        let [one, _, three] = cluster(10);
        let [foreign, ..] = cluster(20);
        assert_eq!(three.admit(THREE, &caller(ONE, &one)), Ok(three.clone()));
        for stranger in [foreign, Roster::restored(ONE), Roster::upgrading(ONE, Directories::new())] {
            assert_eq!(three.admit(THREE, &caller(ONE, &stranger)), Err(Rejection::OtherCluster));
        }
        let unlisted = caller(FOUR, &Roster::restored(FOUR));
        assert_eq!(three.admit(THREE, &unlisted), Err(Rejection::OtherCluster));
        assert_eq!(three.admit(THREE, &older_version(FOUR)), Err(Rejection::NoRoster));
    }

    #[test]
    fn a_new_server_belongs_to_the_cluster_that_sends_its_first_snapshot() -> Result<(), Rejection> {
        let [one, two, _] = cluster(10);
        let [foreign, ..] = cluster(20);
        let blank = Roster::blank();
        assert_eq!(blank.admit(FOUR, &caller(ONE, &foreign))?, blank, "a call alone decides nothing");
        assert_eq!(
            one.admit(ONE, &caller(FOUR, &blank))?,
            one,
            "the id stays free until the server is added"
        );
        let four = blank.join(FOUR, &caller(ONE, &one))?;
        assert_eq!(four.join(FOUR, &caller(ONE, &foreign)), Err(Rejection::OtherCluster));
        let one = one.admit(ONE, &caller(FOUR, &four))?;
        assert_eq!(two.admit(TWO, &caller(ONE, &one))?.members, four.members);
        Ok(())
    }

    #[test]
    fn a_copy_with_a_new_name_is_a_cluster_of_its_own() {
        let [one, two, _] = cluster(10);
        let copy = one.renamed("staging");
        assert_eq!(copy.renamed("staging"), copy);
        assert_eq!(copy.admit(ONE, &caller(TWO, &two.renamed("staging"))), Ok(copy.clone()));
        for stranger in [two.renamed("testing"), two] {
            assert_eq!(copy.admit(ONE, &caller(TWO, &stranger)), Err(Rejection::OtherCluster));
        }
    }

    #[test]
    fn an_id_is_never_given_to_a_second_directory() -> Result<(), Rejection> {
        let [one, two, _] = cluster(10);
        let blank = Roster::blank();
        assert_eq!(one.admit(ONE, &caller(THREE, &blank)), Err(Rejection::ReusedId(THREE)));
        assert_eq!(blank.join(THREE, &caller(ONE, &one)), Err(Rejection::ReusedId(THREE)));
        let first = blank.join(FOUR, &caller(ONE, &one))?;
        let second = Roster::blank().join(FOUR, &caller(TWO, &two))?;
        let one = one.admit(ONE, &caller(FOUR, &first))?;
        assert_eq!(one.admit(ONE, &caller(FOUR, &second)), Err(Rejection::ReusedId(FOUR)));
        Ok(())
    }

    #[test]
    fn an_upgraded_cluster_stops_trusting_its_name() -> Result<(), Rejection> {
        let [one, two, three] = [ONE, TWO, THREE].map(|node| Roster::upgrading(node, Directories::new()));
        assert_eq!(one.admit(ONE, &older_version(TWO))?, one);
        assert_eq!(one.admit(ONE, &caller(TWO, &Roster::restored(TWO))), Err(Rejection::OtherCluster));
        let one = one.admit(ONE, &caller(TWO, &two))?.finish_upgrade(&NODES[..3]);
        assert_eq!(one.admit(ONE, &older_version(TWO)), Err(Rejection::NoRoster));
        assert_eq!(one.admit(ONE, &older_version(THREE))?, one);
        let one = one.admit(ONE, &caller(THREE, &three))?.finish_upgrade(&NODES[..3]);
        assert_eq!(three.admit(THREE, &caller(ONE, &one))?.members, one.members);
        assert_eq!(one.admit(ONE, &older_version(FOUR)), Err(Rejection::NoRoster));
        let stranger = caller(FOUR, &Roster::upgrading(FOUR, Directories::new()));
        assert_eq!(one.admit(ONE, &stranger), Err(Rejection::OtherCluster));
        Ok(())
    }

    #[test]
    fn upgrading_founders_recognize_each_other_by_a_third_founder() {
        let upgrading = |node, directory| Roster::upgrading(node, [(TWO, directory)].into());
        let three = upgrading(THREE, 11);
        assert!(three.admit(THREE, &caller(ONE, &upgrading(ONE, 11))).is_ok());
        assert_eq!(three.admit(THREE, &caller(ONE, &upgrading(ONE, 21))), Err(Rejection::OtherCluster));
    }
}
