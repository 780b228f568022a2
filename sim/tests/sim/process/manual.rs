//! The system files in the manual are valid.

use crate::generated_files::read;
use crate::test_directory::TestDirectory;
use std::fs;

/// The blocks of code in this language on a page of the manual.
fn blocks(page: &str, language: &str) -> Vec<String> {
    let text = read(&format!("docs/{page}.md"));
    let opening = format!("```{language}\n");
    text.split(&opening).skip(1).map(|rest| rest.split("```").next().unwrap().to_owned()).collect()
}

/// Adds the required keys that an excerpt leaves out.
fn completed(excerpt: &str) -> String {
    if excerpt.starts_with("name = ") {
        excerpt.to_owned()
    } else if excerpt.starts_with("[[roles]]") {
        format!("name = 'excerpt'\n{excerpt}")
    } else {
        format!("name = 'excerpt'\ncluster_sizes = [1]\nstart = 'true'\n{excerpt}")
    }
}

/// Files with images load only if their archive exists, so `examples/application/test` checks them.
#[test]
fn the_system_files_in_the_guides_are_valid() {
    require!(linux_host);
    for page in ["programs", "workloads", "suites", "compose", "search-deeper", "server-runs", "faults"] {
        let files = Vec::from_iter(blocks(page, "toml").into_iter().filter(|it| !it.contains("image = ")));
        assert!(!files.is_empty(), "{page} shows no system file");
        for file in files {
            let directory = TestDirectory::new();
            fs::write(directory.path("seaworthy.toml"), completed(&file)).unwrap();
            let result = directory.run("list faults");
            assert_eq!(result.code, 0, "{page}:\n{file}\n{}", result.text());
        }
    }
}
