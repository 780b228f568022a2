package example;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import seaworthy.Hello;
import seaworthy.Message;
import seaworthy.Node;
import seaworthy.Request;
import seaworthy.Seaworthy;
import seaworthy.Start;

/**
 * A primary with backups. It has a bug, which the test finds.
 *
 * <p>Node 1 is always the primary. It appends each command to its log, and copies the log to all other nodes. An entry
 * is committed when all backups have it on their disks.
 */
public final class Replica extends Node {
    record Command(String type, String key, Long value) {}

    record Append(int first, int commit, List<Command> entries) {}

    record Stored(int length) {}

    private static final int PRIMARY = 1;

    private final List<Command> log = new ArrayList<>();
    private final Map<String, Long> registers = new TreeMap<>();
    // The length of each backup's log, as far as the primary knows.
    private final Map<Integer, Integer> stored = new TreeMap<>();
    // The tokens of the unanswered requests, by their index in the log.
    private final Map<Integer, Long> waiting = new TreeMap<>();
    private int applied;

    static void main() {
        Hello hello = new Hello("my-protocol").guarantee(Hello.Guarantee.LINEARIZABILITY);
        Seaworthy.serve(hello, Replica::new);
    }

    /** Runs at startup and after every crash. Only the disk survives a crash. */
    Replica(Start start) {
        super(start);
        Map<String, Command> disk = start.disk().asMap(Command.class);
        for (int index = 0; index < disk.size(); index++) {
            log.add(disk.get(String.valueOf(index)));
        }
        leads = id() == PRIMARY;
        if (leads) {
            peers().forEach(backup -> stored.put(backup, 0));
            every(settings().heartbeatInterval(), () -> stored.forEach(this::sendEntries));
        }
    }

    @Override
    protected void onRequest(Request request) {
        if (!leads) {
            refuse(request.token(), PRIMARY);
            return;
        }
        waiting.put(log.size(), request.token());
        append(request.command().as(Command.class));
        for (int backup : peers()) {
            sendEntries(backup, log.size() - 1);
        }
    }

    @Override
    protected void onMessage(int sender, Message message) {
        if (message.is(Append.class)) {
            Append append = message.as(Append.class);
            // Entries after a gap are ignored. The next heartbeat resends them.
            for (int i = 0; i < append.entries().size(); i++) {
                if (append.first() + i == log.size()) {
                    append(append.entries().get(i));
                }
            }
            apply(append.commit());
            send(sender, new Stored(log.size()));
        } else {
            stored.merge(sender, message.as(Stored.class).length(), Math::max);
            apply(Collections.min(stored.values()));
        }
    }

    @Override
    protected void observe() {
        showState(log.size() + " entries, " + applied + " applied");
    }

    private void sendEntries(int backup, int first) {
        List<Command> entries = log.subList(Math.min(first, log.size()), Math.min(first + 64, log.size()));
        // The bug: an early message does not wait for the disk. To fix it, remove the last call.
        send(backup, new Append(first, applied, entries)).early();
    }

    private void append(Command command) {
        write(String.valueOf(log.size()), command);
        log.add(command);
    }

    private void apply(int commit) {
        for (; applied < Math.min(commit, log.size()); applied++) {
            Command command = log.get(applied);
            // The simulator checks that all nodes agree.
            fact("entry " + applied, command);
            if (command.type().equals("write")) {
                registers.put(command.key(), command.value());
            }
            if (waiting.containsKey(applied)) {
                reply(waiting.remove(applied), registers.get(command.key()));
            }
        }
    }
}
