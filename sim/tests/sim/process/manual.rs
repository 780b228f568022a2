//! The manual's guides for servers and applications work as they are written.

use crate::amount::is_left_to_gate;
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

/// Files with images are left out, because they load only if their archive exists.
#[test]
fn the_system_files_in_the_guides_are_valid() {
    require!(linux_host);
    for page in ["programs", "workloads", "suites", "compose", "search-deeper"] {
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

#[test]
fn the_guide_to_suites_shows_the_files_of_its_example() {
    assert_eq!(blocks("suites", "toml")[0], read("examples/suite/seaworthy.toml"));
    assert!(read("examples/suite/test_api.py").contains(&blocks("suites", "python")[0]));
}

#[test]
fn the_audit_fails_until_the_transfer_is_one_transaction() {
    if is_left_to_gate() {
        return;
    }
    require!(linux_host);
    if !["/usr/bin/python3", "/usr/bin/curl"].iter().all(|program| fs::exists(program).unwrap()) {
        return crate::skip::needs("/usr/bin/python3 and /usr/bin/curl");
    }
    let directory = TestDirectory::new();
    for file in ["seaworthy.toml", "api.py", "test_api.py"] {
        fs::write(directory.path(file), read(&format!("examples/suite/{file}"))).unwrap();
    }
    directory.run("sweep --runs 100 --max-failures 1 --jobs 1").expect(1, "test_api.Bank.test_audit");
    directory.replace("api.py", "        database.commit()  # The bug: delete this line.\n", "");
    directory.run("sweep --runs 10 --jobs 1").expect(0, "");
}
