package seaworthy;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/** A configuration of a Raft. Only a joint one has the last three components. */
public record Membership(
        List<Integer> voters,
        List<Integer> learners,
        List<Integer> outgoing,
        List<Integer> learnersNext,
        boolean autoLeave) {
    /** Copies and sorts the lists. Null counts as empty. */
    public Membership {
        voters = sorted(voters);
        learners = sorted(learners);
        outgoing = sorted(outgoing);
        learnersNext = sorted(learnersNext);
    }

    public Membership(Collection<Integer> voters, Collection<Integer> learners) {
        this(List.copyOf(voters), List.copyOf(learners), null, null, false);
    }

    private static List<Integer> sorted(List<Integer> nodes) {
        if (nodes == null) {
            return List.of();
        }
        Integer[] copy = nodes.toArray(new Integer[0]);
        Arrays.sort(copy);
        return List.of(copy);
    }
}
