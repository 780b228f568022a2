# shellcheck shell=bash
# Lets a script use the blocks of the manual. PAGE and TEXT choose a block, as for docs/block.
block_program=$(realpath "$(dirname "${BASH_SOURCE[0]}")/block")

# PAGE TEXT: prints the block.
block() { "$block_program" -- "$1" "$2"; }

# PAGE TEXT: prints the block's line with this text, without its prompt or comment.
command_in() { block "$1" "$2" | grep -F -- "$2" | sed 's/^\$ //; s/  *# .*//'; }

# PAGE TEXT: the block must show a part of the file `output`.
shown_in() { "$block_program" "$1" "$2" output || exit 1; }

# PAGE TEXT: the same, except for the numbers, which depend on the machine's programs or on the length of a sweep.
shown_with_other_numbers_in() { "$block_program" "$1" "$2" output --any-numbers || exit 1; }
