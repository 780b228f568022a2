package seaworthy;

import java.util.Locale;

/** The role of a node in a Raft. A learner is a follower. */
public enum Role {
    FOLLOWER,
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER;

    final String protocolName = name().toLowerCase(Locale.ROOT);
}
