// The command line of a server: SERVER [-b BUG,...] FOLDER ID ADDRESS...
#pragma once
#include <netinet/in.h>
#include <stdbool.h>

enum { MAX_NODES = 5, CLIENT_PORT = 6379, PEER_PORT = 7000 };

// Nodes are numbered from 1.
extern int self, node_count;

// Also makes FOLDER the current one. `known_bugs` ends with NULL.
void settings_read(int count, char **arguments, const char *const *known_bugs);
struct sockaddr_in address_of(int node, int port);
bool is_peer(uint64_t node);
bool is_majority(int count);
bool bug(const char *name);
