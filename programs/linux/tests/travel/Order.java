import java.util.concurrent.Phaser;

/** Prints whether its threads end in the order of their starts. */
public class Order {
    public static void main(String[] arguments) throws InterruptedException {
        StringBuffer order = new StringBuffer();
        Phaser start = new Phaser(3);
        Thread[] threads = new Thread[3];
        for (int i = 0; i < threads.length; i++) {
            int number = i;
            threads[i] = new Thread(() -> {
                start.arriveAndAwaitAdvance();
                order.append(number);
            });
            threads[i].start();
        }
        for (Thread thread : threads) thread.join();
        System.out.println("012".contentEquals(order) ? "right" : order);
    }
}
