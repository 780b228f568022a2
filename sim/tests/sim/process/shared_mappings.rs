//! The page cache outlives a process, so no kill can tear or reorder its stores to a shared mapping.

use super::system_files::{system, write_scenario};
use std::fs;

/// Stores a number in several pages of two files, from the highest address down, and aborts if it starts with different ones.
const SOURCE: &str = r#"
    #include <fcntl.h>
    #include <stdlib.h>
    #include <sys/mman.h>
    #include <unistd.h>
    static volatile char *map(char *path) {
        int file = open(path, O_RDWR | O_CREAT, 0600);
        ftruncate(file, 4 * 4096);
        return mmap(0, 4 * 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    }
    int main(void) {
        volatile char *index = map("/data/index"), *table = map("/data/table");
        volatile char *places[] = {table + 3 * 4096, table + 4096, table, index + 2 * 4096, index};
        for (int i = 1; i < 5; i++) if (*places[i] != *places[0]) abort();
        for (;; usleep(50000)) for (int i = 0; i < 5; i++) ++*places[i];
    }"#;

#[test]
fn a_kill_at_a_write_keeps_all_stores_to_a_mapping_or_none() {
    require!(linux_host);
    let directory = system("start = 'echo always true it runs >/proc/seaworthy; exec ./server'");
    fs::write(directory.path("server.c"), SOURCE).unwrap();
    directory.shell("cc server.c -o server").expect(0, "");
    let at_points = ["before_append", "mid_append", "after_append"]
        .map(|point| format!(r#""kill_at": {{"node": 1, "point": "{point}"}}"#));
    let counted =
        [2, 3, 4].map(|nth| format!(r#""file_fault": {{"node": 1, "fault": "kill", "nth": {nth}}}"#));
    for fault in at_points.iter().chain(&counted) {
        let timeline = format!(
            r#""timeline": [{{"at": "120ms", "do": {{{fault}}}}}, {{"at": "400ms", "do": {{"restart": [1]}}}}]"#
        );
        write_scenario(&directory, &timeline);
        directory.run("replay x.json --seed 1 --trace").expect(0, "killed");
    }
}
