package org.apache.kafka.raft;

import java.lang.reflect.Field;
import java.lang.reflect.Method;

/** Private members of Kafka's objects. */
final class Internals {
    private Internals() {}

    static Object get(Object owner, String name) {
        try {
            return field(owner, name).get(owner);
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException(error);
        }
    }

    static void set(Object owner, String name, Object value) {
        try {
            field(owner, name).set(owner, value);
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException(error);
        }
    }

    static void call(Object owner, String name, long argument) {
        try {
            Method method = owner.getClass().getDeclaredMethod(name, long.class);
            method.setAccessible(true);
            method.invoke(owner, argument);
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException(error);
        }
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
