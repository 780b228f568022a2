// Two threads read and write a counter under separate locks.
#include <iostream>
#include <mutex>
#include <thread>

static std::mutex lock;
static int counter;

static int get() {
  std::lock_guard<std::mutex> guard(lock);
  return counter;
}

static void add() {
  int seen = get();
  std::lock_guard<std::mutex> guard(lock);
  counter = seen + 1;
}

int main() {
  std::thread one(add), other(add);
  one.join(), other.join();
  std::cout << (counter == 2 ? "right" : "lost") << std::endl;
}
