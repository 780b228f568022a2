package microraft;

import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import seaworthy.Data;
import seaworthy.Entry;
import seaworthy.Membership;
import seaworthy.Snapshot;

/** Converts members, entries and snapshots to MicroRaft's model and back. */
final class Model {
    static final RaftModelFactory FACTORY = new DefaultRaftModelFactory();
    static final String GROUP = "";

    private record Peer(int id) implements RaftEndpoint {
        @Override
        public Object getId() {
            return id;
        }
    }

    static RaftEndpoint peer(Integer id) {
        return id == null ? null : new Peer(id);
    }

    static Integer id(RaftEndpoint peer) {
        return peer == null ? null : (Integer) peer.getId();
    }

    static Membership membership(Collection<RaftEndpoint> members, Collection<RaftEndpoint> voting) {
        List<Integer> voters = new ArrayList<>();
        List<Integer> learners = new ArrayList<>();
        members.forEach(member -> (voting.contains(member) ? voters : learners).add(id(member)));
        return new Membership(voters, learners);
    }

    static RaftGroupMembersView view(Membership membership, long index) {
        var members = Stream.concat(membership.voters().stream(), membership.learners().stream());
        return FACTORY.createRaftGroupMembersViewBuilder()
                .setLogIndex(index)
                .setMembers(members.map(Model::peer).toList())
                .setVotingMembers(membership.voters().stream().map(Model::peer).toList())
                .build();
    }

    /** The data of a change is its member and its mode. */
    static Entry entry(LogEntry entry) {
        if (entry.getOperation() instanceof UpdateRaftGroupMembersOp change) {
            byte[] data = {
                id(change.getEndpoint()).byteValue(), (byte) change.getMode().ordinal()
            };
            return new Entry(
                    entry.getTerm(), Data.of(data), membership(change.getMembers(), change.getVotingMembers()));
        }
        return new Entry(entry.getTerm(), (Data) entry.getOperation());
    }

    static LogEntry logEntry(long index, Entry entry) {
        Object operation = entry.data();
        if (entry.membership() != null) {
            RaftGroupMembersView view = view(entry.membership(), index);
            byte[] data = entry.data().bytes();
            operation = FACTORY.createUpdateRaftGroupMembersOpBuilder()
                    .setMembers(view.getMembers())
                    .setVotingMembers(view.getVotingMembers())
                    .setEndpoint(peer((int) data[0]))
                    .setMode(MembershipChangeMode.values()[data[1]])
                    .build();
        }
        return FACTORY.createLogEntryBuilder()
                .setIndex(index)
                .setTerm((int) entry.term())
                .setOperation(operation)
                .build();
    }

    static Snapshot snapshot(List<SnapshotChunk> chunks) {
        SnapshotChunk first = chunks.get(0);
        RaftGroupMembersView view = first.getGroupMembersView();
        Data data = Data.join(
                chunks.stream().map(chunk -> (Data) chunk.getOperation()).toList());
        return new Snapshot(
                first.getIndex(),
                first.getTerm(),
                data,
                first.getIndex(),
                membership(view.getMembers(), view.getVotingMembers()));
    }

    static SnapshotEntry snapshotEntry(Snapshot snapshot, long membersIndex, int chunkBytes) {
        RaftGroupMembersView view = view(snapshot.membership(), membersIndex);
        List<Data> parts = snapshot.data().split(chunkBytes);
        List<SnapshotChunk> chunks = new ArrayList<>();
        for (Data part : parts) {
            chunks.add(FACTORY.createSnapshotChunkBuilder()
                    .setIndex(snapshot.index())
                    .setTerm((int) snapshot.term())
                    .setOperation(part)
                    .setSnapshotChunkIndex(chunks.size())
                    .setSnapshotChunkCount(parts.size())
                    .setGroupMembersView(view)
                    .build());
        }
        return FACTORY.createSnapshotEntryBuilder()
                .setIndex(snapshot.index())
                .setTerm((int) snapshot.term())
                .setSnapshotChunks(chunks)
                .setGroupMembersView(view)
                .build();
    }
}
