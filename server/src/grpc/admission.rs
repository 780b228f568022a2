//! Applies the rules of a [`Roster`] to the servers that call this one, and keeps the roster on disk.

use super::{peer_codec, proto};
use crate::lineage::{Leadership, Lineage};
use crate::randomness::random_u64;
use crate::roster::{Directories, Peer, Rejection, Roster};
use crate::storage::RosterRecord;
use crate::unpoisoned_lock::lock_unpoisoned;
use seaworthy_core::journal::Identity;
use seaworthy_core::message::{Body, Message};
use seaworthy_core::types::{NodeId, Term};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time;
use tonic::Status;

/// The pause before a leader tries again to store the id of its term.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// The roster of a running server. Every change is durable before it takes effect.
#[derive(Debug)]
pub(crate) struct Admission {
    node: NodeId,
    roster: watch::Sender<Roster>,
    /// The roster's file. It stays locked for the whole of each change.
    record: Mutex<RosterRecord>,
}

impl Admission {
    pub(crate) fn new(node: NodeId, roster: Roster, record: RosterRecord) -> Arc<Self> {
        Arc::new(Self { node, roster: watch::Sender::new(roster), record: Mutex::new(record) })
    }

    pub(super) fn roster(&self) -> watch::Receiver<Roster> {
        self.roster.subscribe()
    }

    /// See [`Roster::admit`].
    pub(super) async fn admit(self: &Arc<Self>, caller: &Peer) -> Result<(), Status> {
        let node = self.node;
        let caller = caller.clone();
        self.change(move |roster| roster.admit(node, &caller)).await
    }

    /// See [`Roster::join`].
    async fn join(self: &Arc<Self>, leader: &Peer) -> Result<(), Status> {
        let node = self.node;
        let leader = leader.clone();
        self.change(move |roster| roster.join(node, &leader)).await
    }

    /// See [`Roster::finish_upgrade`].
    pub(super) async fn finish_upgrade(self: &Arc<Self>, members: Vec<NodeId>) {
        // A failed write is logged, and the caller tries again later.
        let _ = self.change(move |roster| Ok(roster.finish_upgrade(&members))).await;
    }

    /// Stores an id for each term that this server leads, until the sender is dropped.
    pub(super) async fn record_terms(self: Arc<Self>, mut leadership: watch::Receiver<Leadership>) {
        while leadership.changed().await.is_ok() {
            let lineage = Lineage::of_leader(*leadership.borrow_and_update(), random_u64());
            while self.extend_lineage(lineage.clone()).await.is_err() && leadership.has_changed().is_ok() {
                time::sleep(RETRY_PAUSE).await;
            }
        }
    }

    async fn extend_lineage(self: &Arc<Self>, more: Lineage) -> Result<(), Status> {
        self.change(move |roster| Ok(roster.with_lineage(&more))).await
    }

    async fn change(
        self: &Arc<Self>,
        rule: impl Fn(&Roster) -> Result<Roster, Rejection> + Send + 'static,
    ) -> Result<(), Status> {
        let changed = move |admission: &Self| {
            let roster = admission.roster.borrow();
            let next =
                rule(&roster).map_err(|rejection| Status::failed_precondition(rejection.to_string()))?;
            Ok::<_, Status>((next != *roster).then_some(next))
        };
        if changed(self)?.is_none() {
            return Ok(());
        }
        let admission = Arc::clone(self);
        let write = spawn_blocking(move || {
            let record = lock_unpoisoned(&admission.record);
            // Another call may have changed the roster meanwhile.
            let Some(next) = changed(&admission)? else { return Ok(()) };
            record.write(&next).map_err(|error| {
                tracing::error!(%error, "cannot store the roster");
                Status::unavailable("the server cannot write to its disk")
            })?;
            tracing::debug!("stored the roster");
            if next.upgrade.is_none() && admission.roster.borrow().upgrade.is_some() {
                tracing::info!("all members are upgraded: from now on, this server refuses all others");
            }
            admission.roster.send_replace(next);
            Ok(())
        });
        write.await.map_err(|_| Status::unavailable("the server has stopped"))?
    }
}

/// An incoming stream whose sender was admitted.
pub(super) struct AdmittedStream {
    sender: Peer,
    /// The latest term in which the sender has led without passing on a lineage.
    term_without_lineage: Term,
    /// The admission rules and the current roster, or `None` if this server has no roster.
    admission: Option<(Arc<Admission>, watch::Receiver<Roster>)>,
}

impl AdmittedStream {
    pub(super) async fn open(admission: Option<&Arc<Admission>>, sender: Peer) -> Result<Self, Status> {
        let admission = admission.map(|admission| (Arc::clone(admission), admission.roster()));
        if let Some((admission, _)) = &admission {
            admission.admit(&sender).await?;
        }
        Ok(Self { sender, term_without_lineage: Term(0), admission })
    }

    /// Checks the sender again, and must be called before each message is delivered. The sender may no longer be
    /// admitted, for example because this server has joined another cluster since the stream began.
    pub(super) async fn check(&mut self, message: &Message) -> Result<(), Status> {
        let Some((admission, roster)) = &mut self.admission else { return Ok(()) };
        if matches!(&message.body, Body::InstallSnapshot(chunk) if chunk.newcomer.is_some()) {
            admission.join(&self.sender).await?;
        } else if roster.has_changed().unwrap_or(false) {
            roster.mark_unchanged();
            admission.admit(&self.sender).await?;
        }
        if self.sender.lineage().is_none()
            && is_of_leader(message)
            && self.term_without_lineage < message.term
        {
            admission.extend_lineage(Lineage::unknown_until(message.term)).await?;
            self.term_without_lineage = message.term;
        }
        Ok(())
    }
}

/// Whether the message can change the receiver's log.
pub(super) fn is_of_leader(message: &Message) -> bool {
    matches!(message.body, Body::AppendEntries { .. } | Body::InstallSnapshot(_))
}

impl From<&Lineage> for proto::Lineage {
    fn from(lineage: &Lineage) -> Self {
        let terms = lineage.terms.iter().map(|(term, id)| proto::TermId { term: *term, id: *id }).collect();
        Self { terms, committed: lineage.committed, incomplete_until: lineage.incomplete_until }
    }
}

impl From<&proto::Lineage> for Lineage {
    fn from(lineage: &proto::Lineage) -> Self {
        let terms = lineage.terms.iter().map(|entry| (entry.term, entry.id)).collect();
        Self { terms, committed: lineage.committed, incomplete_until: lineage.incomplete_until }
    }
}

/// Adds the roster to a `Hello`.
///
/// An older version would ignore the roster. So unless the receiver is allowed to run such a version, the cluster's
/// name moves to a field that older versions do not read, which makes them refuse the call.
pub(super) fn with_roster(hello: proto::Hello, roster: &Roster) -> proto::Hello {
    let encode = |directories: &Directories| proto::Directories {
        directories: (directories.iter())
            .map(|(node, id)| proto::Directory { node: node.get(), id: *id })
            .collect(),
    };
    let encoded = proto::Roster {
        cluster: hello.cluster,
        directory: roster.directory,
        members: Some(encode(&roster.members)),
        upgrade: roster.upgrade.as_ref().map(encode),
        lineage: roster.lineage.as_ref().map(Into::into),
    };
    let cluster = if roster.allows_older_version(NodeId::new(hello.to)) { hello.cluster } else { 0 };
    proto::Hello { cluster, roster: Some(encoded), ..hello }
}

/// Whether the caller and `identity` give the same cluster name.
pub(super) fn has_same_name(hello: &proto::Hello, identity: Identity) -> bool {
    hello.roster.as_ref().map_or(hello.cluster, |roster| roster.cluster) == identity.cluster
}

/// Describes the calling server `node`, from the `Hello` that it sent.
pub(super) fn caller(node: NodeId, hello: &proto::Hello) -> Result<Peer, Status> {
    let decode = |encoded: &proto::Directories| {
        let entries =
            encoded.directories.iter().map(|entry| peer_codec::node(entry.node).map(|node| (node, entry.id)));
        entries
            .collect::<Result<Directories, _>>()
            .map_err(|error| Status::invalid_argument(error.to_string()))
    };
    let Some(roster) = &hello.roster else { return Ok(Peer { node, roster: None }) };
    let roster = Roster {
        directory: roster.directory,
        members: roster.members.as_ref().map(decode).transpose()?.unwrap_or_default(),
        upgrade: roster.upgrade.as_ref().map(decode).transpose()?,
        lineage: roster.lineage.as_ref().map(Into::into),
        copy: None,
    };
    Ok(Peer { node, roster: Some(roster) })
}
