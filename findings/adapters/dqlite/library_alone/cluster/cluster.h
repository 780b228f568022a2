// libraft on an in-memory `raft_io`. The test decides when time passes, writes end and messages arrive.
//
// Links behave like TCP: messages arrive once and in order, and are lost only when their connection ends. Nodes are
// numbered from 1, and a group of nodes is a string of digits. Memory is not freed.
#pragma once

#include <assert.h>
#include <raft.h>
#include <string.h>

// Bootstraps and starts the nodes.
void start(const char *voters, const char *standbys);
// Keeps the writes that have ended. The node must have no snapshot.
void restart(int id);
struct raft *node(int id);

// Lets a heartbeat interval pass on this node, and ticks.
void heartbeat(int id);
// Lets the longest election timeout pass on this node, and ticks.
void time_out(int id);
// Ends all writes of the node.
void sync_disk(int id);
// Delivers all messages on this link.
void deliver(int from, int to);
// Drops all messages from and to the node.
void reconnect(int id);

// Delivers messages and ends writes within the group until none are left.
void settle(const char *group);
// Some heartbeats of the first node of the group, each followed by `settle`.
void replicate(const char *group);
// Lets the group time out until its first node leads, by the votes of the others. Its heartbeats are not yet delivered.
void elect(const char *group);

void propose(int id, char command);
// `raft_assign`, which must succeed.
void assign(int leader, int id, int role);
// Whether the node has applied exactly these commands.
bool has_applied(int id, const char *commands);
int role_in(const struct raft_configuration *configuration, raft_id id);
