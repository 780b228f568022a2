package org.apache.kafka.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.FetchSnapshotRequestData;
import org.apache.kafka.common.message.FetchSnapshotResponseData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchSnapshotResponse;
import org.apache.kafka.common.requests.ResponseHeader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each test passes as long as Kafka has the defect of that name. */
class LibraryAloneTest {
    @TempDir
    private Path folder;

    private Cluster cluster;

    @AfterEach
    void closeFiles() {
        cluster.stopAll();
    }

    @Test
    void votersAreSkipped() {
        Controller first = leaderOf(3);
        cluster.partition(1);
        first.append("a", "b", "c");
        cluster.elect(2);
        Controller second = cluster.node(2);
        for (int id : List.of(4, 5)) {
            cluster.start(id);
            cluster.runUntil(() -> cluster.node(id).highWatermark() == second.highWatermark());
            cluster.runFor(1000);
            second.addVoter(id);
            cluster.runFor(1000);
        }
        cluster.heal();
        cluster.runUntil(() -> first.highWatermark() == second.highWatermark());
        assertEquals(List.of(1, 2, 3, 4, 5), second.voters());
        assertEquals(List.of(1, 2, 3), first.voters());

        cluster.partition(1, 3);
        cluster.elect(1);
        second.append("in place of the leader change");
        cluster.runFor(1000);
        long offset = first.append("x");
        assertEquals(offset, second.append("y"));
        cluster.runFor(1000);
        assertEquals("x", first.committedAt(offset));
        assertEquals("y", second.committedAt(offset));
    }

    @Test
    void snapshotDropsVoters() {
        Controller first = leaderOf(3);
        cluster.partition(1);
        first.removeVoter(3);
        cluster.runFor(200);
        first.takeSnapshot();
        cluster.elect(2);
        cluster.heal();
        cluster.runUntil(() -> first.highWatermark() == cluster.node(2).highWatermark());
        assertEquals(List.of(), first.voters());

        first.takeSnapshot();
        cluster.start(1);
        assertEquals(List.of(), cluster.node(1).voters());
    }

    @Test
    void followerRestartsAsCandidate() {
        cluster = new Cluster(folder, 3);
        cluster.contenders = Set.of(1, 2);
        cluster.isLost = packet -> !isVote(packet.data()) || packet.from() != 3 && packet.to() != 3;
        cluster.isHeld = packet -> packet.data() instanceof VoteRequestData vote
                && !vote.topics().get(0).partitions().get(0).preVote();
        cluster.runUntil(() -> cluster.node(1).quorum().isCandidate()
                && cluster.node(2).quorum().isCandidate());
        cluster.heal();
        cluster.isLost = packet -> !isVote(packet.data()) && packet.to() == 3;
        cluster.elect(1);
        assertTrue(cluster.node(2).quorum().isFollower());

        cluster.stop(1);
        cluster.start(2);
        cluster.heal();
        cluster.contenders = Set.of(2);
        assertTrue(cluster.node(2).quorum().isCandidate());
        assertPollFails("Received unexpected invalid request error");
    }

    @Test
    void removedVoterStopsLeader() {
        cluster = new Cluster(folder, 3);
        cluster.isHeld = packet -> packet.from() == 3;
        cluster.elect(1);
        cluster.node(1).removeVoter(3);
        cluster.runFor(200);
        cluster.heal();
        assertPollFails("Unexpected acknowledgement from non-voter 3");
    }

    @Test
    void fetchStopsUnattachedNode() {
        Controller leader = leaderOf(3);
        cluster.stop(3);
        leader.removeVoter(1);
        cluster.runFor(200);
        cluster.bootstrapServers = List.of(1);
        cluster.start(2);
        assertPollFails("Expected to be Follower, but the current state is Unattached");
    }

    @Test
    void leaderWithoutAddressStopsNode() {
        Controller first = leaderOf(3);
        cluster.partition(1);
        first.removeVoter(2);
        cluster.elect(2);
        cluster.isLost = packet -> packet.from() == 1;
        cluster.node(2).client.resign(cluster.node(2).quorum().epoch());
        assertPollFails("Unknown leader endpoints");
    }

    @Test
    void inAResponseALeaderWithoutAddressStopsNode() {
        Controller leader = leaderOf(3);
        cluster.stop(3);
        leader.removeVoter(1);
        cluster.runFor(200);
        cluster.stop(1);
        cluster.start(2);
        cluster.bootstrapServers = List.of(2);
        cluster.start(4);
        assertPollFails("Unknown leader endpoints");
    }

    @Test
    void snapshotErrorIsNotSent() {
        Controller leader = leaderOf(3);
        leader.takeSnapshot();
        cluster.isHeld = packet -> packet.data() instanceof FetchSnapshotRequestData;
        cluster.start(4);
        cluster.runUntil(() -> cluster.packets.stream().anyMatch(cluster.isHeld));
        leader.client.resign(leader.quorum().epoch());
        cluster.isHeld = packet -> packet.data() instanceof FetchSnapshotResponseData;
        cluster.runFor(200);
        var data = cluster.packets.stream()
                .filter(cluster.isHeld)
                .findFirst()
                .orElseThrow()
                .data();
        var response = new FetchSnapshotResponse((FetchSnapshotResponseData) data);
        assertTrue(response.errorCounts().containsKey(Errors.NOT_LEADER_OR_FOLLOWER));
        var header = new ResponseHeader(0, (short) 1);
        var error = assertThrows(NullPointerException.class, () -> response.toSend(header, (short) 1));
        assertTrue(error.getMessage().contains("unalignedRecords"));
    }

    @Test
    void removedLeaderStays() {
        Controller leader = leaderOf(3);
        cluster.isHeld = packet -> packet.from() == 3;
        leader.removeVoter(1);
        cluster.runFor(QuorumConfig.DEFAULT_QUORUM_REQUEST_TIMEOUT_MS + 100);
        cluster.heal();
        cluster.contenders = Set.of(2, 3);
        cluster.runFor(30_000);
        assertEquals(List.of(2, 3), leader.voters());
        assertEquals(leader.client.logEndOffset(), leader.highWatermark());
        assertTrue(leader.quorum().isLeader());
    }

    @Test
    void removedLeaderNeverCampaigns() {
        Controller leader = leaderOf(2);
        cluster.partition(1);
        leader.removeVoter(1);
        cluster.runFor(200);
        cluster.start(1);
        cluster.heal();
        cluster.contenders = Set.of(1, 2);
        cluster.runFor(30_000);
        assertFalse(
                cluster.node(1).quorum().isLeader() || cluster.node(2).quorum().isLeader());
        assertEquals(List.of(1, 2), cluster.node(2).voters());
    }

    @Test
    void deafVoterKeepsLeader() {
        Controller leader = leaderOf(4);
        cluster.partition(2);
        leader.append("only node 2 lacks this");
        cluster.runFor(500);
        cluster.isLost = packet -> packet.from() == 1 && packet.to() != 4 || packet.from() == 3 && packet.to() == 1;
        cluster.contenders = Set.of(2, 3, 4);
        long offset = leader.append("x");
        cluster.runFor(30_000);
        assertTrue(leader.quorum().isLeader());
        assertEquals(offset, cluster.node(4).highWatermark());
    }

    @Test
    void fetchHasNoBackoff() {
        cluster = new Cluster(folder, 1);
        cluster.node(1).client.resign(1);
        cluster.start(2);
        cluster.runFor(200);
        // The clock stands still.
        for (int i = 0; i < 200; i++) {
            assertEquals(
                    List.of(ApiKeys.FETCH.id),
                    cluster.step().stream()
                            .map(packet -> packet.data().apiKey())
                            .toList());
        }
    }

    @Test
    void observerSpins() {
        leaderOf(3);
        cluster.start(4);
        cluster.runFor(1000);
        cluster.partition(4);
        cluster.runFor(500);
        assertNotEquals(0, cluster.node(4).sleepMillis);
        cluster.runFor(QuorumConfig.DEFAULT_QUORUM_FETCH_TIMEOUT_MS);
        for (int i = 0; i < 100; i++) {
            cluster.runFor(50);
            assertEquals(0, cluster.node(4).sleepMillis);
        }
    }

    private Controller leaderOf(int voters) {
        cluster = new Cluster(folder, voters);
        cluster.elect(1);
        cluster.runFor(200);
        return cluster.node(1);
    }

    private void assertPollFails(String message) {
        var error = assertThrows(RuntimeException.class, () -> cluster.runFor(1500));
        assertTrue(error.getMessage().startsWith(message), error.toString());
    }

    private static boolean isVote(ApiMessage data) {
        return data.apiKey() == ApiKeys.VOTE.id;
    }
}
