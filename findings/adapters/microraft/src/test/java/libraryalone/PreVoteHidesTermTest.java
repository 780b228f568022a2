package libraryalone;

import static libraryalone.Cluster.HOUR;
import static libraryalone.Cluster.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.microraft.model.message.PreVoteResponse;
import org.junit.jupiter.api.Test;

/** A node ignores the term of a refused pre-vote, and two of three voters never elect a leader. */
class PreVoteHidesTermTest {
    @Test
    void preVoteHidesTerm() {
        var cluster = new Cluster(3, 0);
        cluster.connect();
        cluster.node(1).replicate("a");
        cluster.run(15 * SECOND);
        cluster.connect(2, 3);
        cluster.passes = cluster.passes.and((message, to) -> to == 2 || message instanceof PreVoteResponse);
        cluster.run(5 * SECOND);
        assertTrue(3 <= cluster.term(2));

        cluster.connect(1, 2);
        cluster.run(HOUR);
        assertFalse(cluster.leads(1) || cluster.leads(2));
        assertEquals(1, cluster.term(1));
    }
}
