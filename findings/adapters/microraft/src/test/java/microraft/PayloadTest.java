package microraft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.message.RaftMessage;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import seaworthy.Data;

/** The test finds messages and their fields by reflection, so it also notices those of a new version of MicroRaft. */
class PayloadTest {
    private final Random random = new Random(1);

    @Test
    void eachFieldOfEachMessageArrives() throws ReflectiveOperationException {
        int kinds = 0;
        for (Method create : methods(RaftModelFactory.class)) {
            Class<?> type = create.getReturnType().getEnclosingClass();
            if (RaftMessage.class.isAssignableFrom(type)) {
                kinds++;
                for (int i = 0; i < 30; i++) {
                    var message = (RaftMessage) build(type.getSimpleName());
                    assertEquals(fields(message), fields(Decoder.decode(Encoder.encode(message))));
                }
            }
        }
        assertEquals(Encoder.Kind.values().length, kinds);
    }

    private Object build(String model) throws ReflectiveOperationException {
        Method create = RaftModelFactory.class.getMethod("create" + model + "Builder");
        Object builder = create.invoke(Model.FACTORY);
        for (Method setter : methods(create.getReturnType())) {
            if (setter.getName().startsWith("set")) {
                setter.invoke(builder, value(setter.getName(), setter.getGenericParameterTypes()[0]));
            }
        }
        return create.getReturnType().getMethod("build").invoke(builder);
    }

    private Object value(String setter, Type type) throws ReflectiveOperationException {
        if (type instanceof ParameterizedType collection) {
            Type item = collection.getActualTypeArguments()[0];
            return List.of(value(setter, item), value(setter, item), value(setter, item))
                    .subList(0, random.nextInt(4));
        } else if (type == long.class) {
            return random.nextLong() >> random.nextInt(64);
        } else if (type == int.class) {
            return random.nextInt() >> random.nextInt(32);
        } else if (type == boolean.class) {
            return random.nextBoolean();
        } else if (type == RaftEndpoint.class) {
            return Model.peer(random.nextInt(15) + 1);
        } else if (type == MembershipChangeMode.class) {
            return MembershipChangeMode.values()[random.nextInt(MembershipChangeMode.values().length)];
        } else if (setter.equals("setGroupId")) {
            return Model.GROUP;
        } else if (setter.equals("setOperation")) {
            byte[] data = new byte[random.nextInt(300)];
            random.nextBytes(data);
            return random.nextBoolean() ? Data.of(data) : build("UpdateRaftGroupMembersOp");
        }
        return setter.equals("setSnapshotChunk") && random.nextBoolean()
                ? null
                : build(((Class<?>) type).getSimpleName());
    }

    /** MicroRaft's model has no `equals`. */
    private static Object fields(Object value) {
        if (value instanceof Collection<?> items) {
            return items.stream().map(PayloadTest::fields).toList();
        } else if (value == null || !value.getClass().getPackageName().startsWith("io.microraft.model")) {
            return value;
        }
        Map<String, Object> fields = new TreeMap<>();
        for (Method getter : methods(value.getClass())) {
            if (getter.getName().matches("(get|is)[A-Z].*")) {
                try {
                    fields.put(getter.getName(), fields(getter.invoke(value)));
                } catch (ReflectiveOperationException error) {
                    throw new IllegalStateException(error);
                }
            }
        }
        return fields;
    }

    private static List<Method> methods(Class<?> type) {
        return Arrays.stream(type.getMethods())
                .sorted(Comparator.comparing(Method::getName))
                .toList();
    }
}
