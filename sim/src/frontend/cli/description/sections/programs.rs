//! The report section that lists the programs and images that a sweep tested.

use crate::frontend::cli::description::{Block, Cell, Column, Section, Table};
use seaworthy_search::scenarios::UsedImage;
use seaworthy_search::sweep::{Summary, TestedFile};

/// `system` is the name of the system under test.
pub(crate) fn of_sweep(summary: &Summary, system: &str) -> Section {
    let Some(checks) = &summary.checks else { return Section::default() };
    let is_library = |file: &&TestedFile| file.path.ends_with(".so") || file.path.contains(".so.");
    let (libraries, others) = checks.files.iter().partition(is_library);
    let blocks = [
        Block::text(format!("{system}, run by {}", checks.program)),
        images(&checks.images).id("images"),
        files(others),
        files(libraries).folded_under("Libraries".to_owned()),
    ];
    Section::new("programs", "Tested programs", blocks)
}

fn images<'a>(images: impl IntoIterator<Item = &'a UsedImage>) -> Block {
    let columns =
        [("image", Column::Name), ("service", Column::Words), ("SHA-256 of its configuration", Column::Code)];
    let row =
        |UsedImage { role, name, id }: &UsedImage| vec![Cell::new(name), Cell::new(role), Cell::new(id)];
    Block::table(Table::new(columns, images.into_iter().map(row)))
}

fn files(files: Vec<&TestedFile>) -> Block {
    let columns = [("file", Column::Name), ("bytes", Column::Figure), ("XXH3", Column::Code)];
    let row = |file: &TestedFile| vec![Cell::new(&file.path), Cell::count(file.bytes), Cell::new(&file.hash)];
    Block::table(Table::new(columns, files.into_iter().map(row)))
}
