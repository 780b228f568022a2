# Static programs start faster, and their runs depend on no library of the machine.
CFLAGS = -O2 -g -static
REQUIRED = -std=c23 -D_GNU_SOURCE -Wall -Wextra -Werror -Iruntime

all: bin/raft bin/paxos bin/shards bin/client

bin/raft: $(wildcard raft/*.[ch] runtime/*.[ch])
bin/paxos: $(wildcard paxos/*.[ch] runtime/*.[ch])
bin/shards: $(wildcard shards/*.[ch] runtime/*.[ch])
bin/client: client.c

bin/raft bin/paxos bin/shards bin/client: Makefile
	mkdir -p bin
	$(CC) $(REQUIRED) $(CFLAGS) -o $@ $(filter %.c,$^)
