package libraryalone;

import static libraryalone.Cluster.HOUR;
import static libraryalone.Cluster.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.microraft.MembershipChangeMode;
import org.junit.jupiter.api.Test;

/** One of two voters has appended its own removal. Only it could win an election, and it starts none. */
class RemovedNodeNeverCampaignsTest {
    @Test
    void removedNodeNeverCampaigns() {
        var cluster = new Cluster(2, 0);
        cluster.node(1).transferLeadership(peer(2));
        cluster.node(1).changeMembership(peer(1), MembershipChangeMode.REMOVE_MEMBER, 0);
        cluster.run(HOUR);
        assertFalse(cluster.leads(1) || cluster.leads(2));

        cluster.restart(1);
        cluster.run(HOUR);
        assertEquals("ok", cluster.write(2, "a"));
    }
}
