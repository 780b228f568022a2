//! Two threads read and write a counter under separate locks.

use std::sync::Mutex;

static COUNTER: Mutex<u32> = Mutex::new(0);

fn add() {
    let seen = *COUNTER.lock().expect("no thread panics");
    *COUNTER.lock().expect("no thread panics") = seen + 1;
}

fn main() {
    let threads = [std::thread::spawn(add), std::thread::spawn(add)];
    threads.into_iter().for_each(|thread| thread.join().expect("no thread panics"));
    println!("{}", if *COUNTER.lock().expect("no thread panics") == 2 { "right" } else { "lost" });
}
