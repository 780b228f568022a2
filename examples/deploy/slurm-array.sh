#!/bin/sh
# A sweep as a Slurm array, one shard per task. Submit it in a folder that all nodes share:
#
#   sbatch --wait --array=1-16 --cpus-per-task=8 examples/deploy/slurm-array.sh --swarm-seeds 10000
#   seaworthy merge results --html sweep.html
#
# To repeat some shards, name the number of all: SHARDS=16 sbatch --array=3,7 ...
#
# A task that is requeued or submitted again continues where it stopped. After a change of the system, delete seaworthy.out/.progress.
#SBATCH --job-name=seaworthy
#SBATCH --array=1-16
#SBATCH --requeue
set -eu
# The file has the number of the shard, as `--shard auto/N` counts it, so that a repeated shard replaces only its own result.
shard=$((SLURM_ARRAY_TASK_ID + (SLURM_ARRAY_TASK_MIN == 0)))
mkdir -p results
exec "${SEAWORTHY:-seaworthy}" ${SYSTEM:+--system "$SYSTEM"} sweep "$@" --resume --format json \
    --shard "auto/${SHARDS:-$SLURM_ARRAY_TASK_COUNT}" --jobs "${SLURM_CPUS_PER_TASK:-1}" >"results/$shard.json"
