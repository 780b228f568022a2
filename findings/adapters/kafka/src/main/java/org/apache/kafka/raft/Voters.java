package org.apache.kafka.raft;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.feature.SupportedVersionRange;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiMessage;
import seaworthy.Change;
import seaworthy.Membership;

/** Kafka's names for the simulator's nodes. No address is ever resolved: its port is the node. */
final class Voters {
    static final String CLUSTER = "c";
    static final ListenerName LISTENER = new ListenerName("L");
    static final SupportedVersionRange VERSIONS = new SupportedVersionRange((short) 0, (short) 1);

    private Voters() {}

    static Uuid directory(int node) {
        return new Uuid(1, node);
    }

    static ReplicaKey key(int node) {
        return ReplicaKey.of(node, directory(node));
    }

    static InetSocketAddress address(int node) {
        return InetSocketAddress.createUnresolved("invalid", node);
    }

    static Endpoints endpoints(int node) {
        return Endpoints.fromInetSocketAddresses(Map.of(LISTENER, address(node)));
    }

    static VoterSet of(Membership membership) {
        Map<Integer, VoterSet.VoterNode> voters = new TreeMap<>();
        for (int node : membership.voters()) {
            voters.put(node, VoterSet.VoterNode.of(key(node), endpoints(node), VERSIONS));
        }
        return VoterSet.fromMap(voters);
    }

    static Membership membership(VoterSet voters) {
        return new Membership(voters.voterIds(), List.of());
    }

    static ApiMessage request(Change change) {
        int node = change.node();
        return change.becomes() == Change.Becomes.VOTER
                ? RaftUtil.addVoterRequest(CLUSTER, Integer.MAX_VALUE, key(node), endpoints(node), true)
                : RaftUtil.removeVoterRequest(CLUSTER, key(node));
    }
}
