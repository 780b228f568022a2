package libraryalone;

import io.microraft.statemachine.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** A state machine that lists its operations. A snapshot has one chunk per operation. */
final class History implements StateMachine {
    /** Changes nothing. Like each operation, it returns the list. */
    static final String READ = "read";

    private final List<Object> operations = new ArrayList<>();

    List<Object> operations() {
        return List.copyOf(operations);
    }

    @Override
    public Object runOperation(long index, Object operation) {
        if (!operation.equals(READ)) {
            operations.add(operation);
        }
        return operations();
    }

    @Override
    public void takeSnapshot(long index, Consumer<Object> chunks) {
        operations.forEach(chunks);
    }

    @Override
    public void installSnapshot(long index, List<Object> chunks) {
        operations.clear();
        operations.addAll(chunks);
    }

    @Override
    public Object getNewTermOperation() {
        return READ;
    }
}
