package microraft;

import io.microraft.MembershipChangeMode;
import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNodeStatus;
import io.microraft.RaftRole;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.RaftGroupMembersState;
import io.microraft.impl.state.RaftState;
import io.microraft.impl.task.LeaderElectionTimeoutTask;
import io.microraft.impl.task.PreVoteTimeoutTask;
import io.microraft.statemachine.StateMachine;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import seaworthy.Change;
import seaworthy.Data;
import seaworthy.Message;
import seaworthy.RaftNode;
import seaworthy.RaftStart;
import seaworthy.Role;
import seaworthy.Snapshot;
import seaworthy.Timer;

/** One node of MicroRaft, with its executor and its state machine. The simulator has the state itself. */
final class MicroRaftNode extends RaftNode implements RaftNodeExecutor, StateMachine {
    /** More than a run commits: only the simulator can make the data of a snapshot. */
    private static final int COMMITS_PER_SNAPSHOT = 20_000;

    private final Store store;
    private final RaftNodeImpl library;
    private final RaftState state;
    private final Workarounds workarounds;
    private Timer electionTimer;
    private Snapshot requestedSnapshot;
    private RaftGroupMembersState shownMembers;

    MicroRaftNode(RaftStart start) {
        super(start);
        store = new Store(this, start);
        library = (RaftNodeImpl) io.microraft.RaftNode.newBuilder()
                .setGroupId(Model.GROUP)
                .setRestoredState(store.restore(start, term, vote))
                .setConfig(config())
                .setExecutor(this)
                .setTransport(new Network(this, store))
                .setStore(store)
                .setStateMachine(this)
                .setRandom(electionNoise())
                .setClock(clock())
                .build();
        state = library.state();
        workarounds = new Workarounds(this, library);
        library.start();
    }

    private RaftConfig config() {
        return RaftConfig.newBuilder()
                .setLeaderHeartbeatPeriodSecs(settings().heartbeatInterval().toSeconds())
                .setLeaderHeartbeatTimeoutSecs(settings().electionTimeoutMin().toSeconds())
                .setLeaderElectionTimeoutMillis(settings().electionTimeoutMin().toMillis())
                // MicroRaft sends one entry more than this.
                .setAppendEntriesRequestBatchSize(Math.max(1, settings().maxBatchEntries() - 1))
                .setCommitCountToTakeSnapshot(COMMITS_PER_SNAPSHOT)
                .setTransferSnapshotsFromFollowersEnabled(settings().maxInflightMessages() > 1)
                .setRaftNodeReportPublishPeriodSecs(Integer.MAX_VALUE)
                .build();
    }

    /** MicroRaft adds at most 100 ms to its election timeout, which is less than many latencies of the scenarios. */
    private Random electionNoise() {
        Duration range = settings().electionTimeoutMax().minus(settings().electionTimeoutMin());
        return new Random(random().nextLong()) {
            @Override
            public int nextInt(int bound) {
                return super.nextInt((int) range.toMillis());
            }
        };
    }

    @Override
    protected void onMessage(int sender, Message message) throws ReflectiveOperationException {
        workarounds.deliver(Decoder.decode(message.payload()));
    }

    @Override
    protected void onPropose(Data data) {
        library.replicate(data);
    }

    @Override
    protected void onRead(String readId) {
        library.query(Data.EMPTY, QueryPolicy.LINEARIZABLE, Optional.empty(), Optional.empty())
                .thenAccept(result -> confirmRead(readId, result.getCommitIndex()));
    }

    /** MicroRaft has no call for this, so it does what its timers do. A sole voter waits for its next heartbeat. */
    @Override
    protected void onCampaign() {
        if (state.role() == RaftRole.LEARNER || state.leaderElectionQuorumSize() == 1) {
            return;
        }
        if (electionTimer != null) {
            electionTimer.cancel();
        }
        if (state.role() == RaftRole.CANDIDATE) {
            new LeaderElectionTimeoutTask(library).run();
        } else {
            library.leader(null);
            library.runPreVote();
        }
    }

    @Override
    protected void onSnapshot(Snapshot snapshot) throws ReflectiveOperationException {
        // An assertion of MicroRaft forbids the call on a candidate.
        if (state.role() != RaftRole.CANDIDATE && !RaftNodeStatus.isTerminal(library.getStatus())) {
            requestedSnapshot = snapshot;
            workarounds.limitKeptEntries(snapshot);
            library.takeSnapshot()
                    .whenComplete((report, error) -> Optional.ofNullable(error).ifPresent(this::fail));
        }
    }

    @Override
    protected void onTransfer(int to) {
        library.transferLeadership(Model.peer(to));
    }

    /** MicroRaft changes one member at a time, and cannot demote a voter. Additions come first. */
    @Override
    protected void onChangeMembership(List<Change> changes) {
        for (Change change :
                changes.stream().sorted(Comparator.comparing(Change::becomes)).toList()) {
            RaftEndpoint peer = Model.peer(change.node());
            MembershipChangeMode mode = switch (change.becomes()) {
                case VOTER -> state.isVotingMember(peer) ? null : MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER;
                case LEARNER -> state.isKnownMember(peer) ? null : MembershipChangeMode.ADD_LEARNER;
                case REMOVED -> state.isKnownMember(peer) ? MembershipChangeMode.REMOVE_MEMBER : null;
            };
            if (mode != null && workarounds.mayChange(peer)) {
                library.changeMembership(
                        peer, mode, state.committedGroupMembers().getLogIndex());
                return;
            }
        }
    }

    @Override
    protected void observe() {
        role = switch (state.role()) {
            case LEADER -> Role.LEADER;
            case CANDIDATE -> Role.CANDIDATE;
            case FOLLOWER, LEARNER -> state.preCandidateState() == null ? Role.FOLLOWER : Role.PRE_CANDIDATE;
        };
        term = state.term();
        vote = Model.id(state.votedEndpoint());
        leader = Model.id(state.leader());
        commit = state.commitIndex();
        showApplied(state.lastApplied());
        // That object is immutable.
        if (shownMembers != state.effectiveGroupMembers()) {
            shownMembers = state.effectiveGroupMembers();
            showMembership(Model.membership(state.members(), state.votingMembers()));
        }
        if (state.leaderState() != null) {
            var followers = state.leaderState().getFollowerStates();
            followers.forEach((peer, its) -> showFollower(Model.id(peer), its.matchIndex(), its.nextIndex()));
        }
        store.endStep();
    }

    @Override
    public void execute(Runnable task) {
        executor().execute(task);
    }

    @Override
    public void submit(Runnable task) {
        execute(task);
    }

    @Override
    public void schedule(Runnable task, long delay, TimeUnit unit) {
        Timer timer = after(Duration.of(delay, unit.toChronoUnit()), () -> workarounds.run(task));
        if (task instanceof PreVoteTimeoutTask || task instanceof LeaderElectionTimeoutTask) {
            electionTimer = timer;
        }
    }

    @Override
    public Object getNewTermOperation() {
        return Data.EMPTY;
    }

    @Override
    public Object runOperation(long index, Object operation) {
        return null;
    }

    @Override
    public void takeSnapshot(long index, Consumer<Object> chunks) {
        if (requestedSnapshot == null || requestedSnapshot.index() != index) {
            throw new IllegalStateException("the adapter supports fewer than " + COMMITS_PER_SNAPSHOT + " entries");
        }
        requestedSnapshot.data().split(settings().maxChunkBytes()).forEach(chunks);
    }

    @Override
    public void installSnapshot(long index, List<Object> chunks) {}
}
