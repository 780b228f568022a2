//! A thread stores ten ticks per second, and panics at the sixth.

use std::{thread, time::Duration};

fn tick(ticks: &mut [usize], number: usize) {
    let twice = 2 * number;
    ticks[number] = twice;
}

fn main() {
    let counter = thread::Builder::new().name("counter".into()).spawn(|| {
        let mut ticks = [0; 6];
        for number in 1.. {
            thread::sleep(Duration::from_millis(100));
            tick(&mut ticks, number);
        }
    });
    counter.unwrap().join().unwrap();
}
