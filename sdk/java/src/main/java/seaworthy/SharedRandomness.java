package seaworthy;

import java.lang.reflect.Field;
import java.util.Collections;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;

/** The generators of Math.random, Collections.shuffle and ThreadLocalRandom, which all nodes share. */
final class SharedRandomness {
    private final Random math;
    private final Random shuffle = new Random();
    private final Field threadSeed;

    SharedRandomness() throws ReflectiveOperationException {
        Class<?> holder = Class.forName("java.lang.Math$RandomNumberGeneratorHolder");
        math = (Random) open(holder, "randomNumberGenerator").get(null);
        open(Collections.class, "r").set(null, shuffle);
        // The first call on a thread overwrites its seed.
        ThreadLocalRandom.current();
        threadSeed = open(Thread.class, "threadLocalRandomSeed");
    }

    /** Is called before each step, with the generator of its node. */
    void seed(SplittableRandom seeds) throws IllegalAccessException {
        math.setSeed(seeds.nextLong());
        shuffle.setSeed(seeds.nextLong());
        threadSeed.setLong(Thread.currentThread(), seeds.nextLong());
    }

    private static Field open(Class<?> owner, String name) throws NoSuchFieldException {
        Field field = owner.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
