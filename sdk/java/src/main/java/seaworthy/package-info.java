/**
 * Runs the nodes of a replicated system in the simulator Seaworthy.
 *
 * <p>Extend {@link seaworthy.Node}, or {@link seaworthy.RaftNode} for a Raft, and pass its constructor to
 * {@link seaworthy.Seaworthy} in {@code main}. A test runs a {@link seaworthy.Sweep}.
 */
package seaworthy;
