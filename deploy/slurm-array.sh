#!/bin/sh
# A sweep as a Slurm array, one shard per task. Submit it in a folder that all nodes share:
#
#   sbatch --wait --array=1-16 --cpus-per-task=8 deploy/slurm-array.sh swarm --seeds 1000000
#   seaworthy merge results
#
# To repeat some shards, name the number of all: SHARDS=16 sbatch --array=3,7 ...
#SBATCH --job-name=seaworthy
#SBATCH --array=1-16
set -eu
mkdir -p results
exec "${SEAWORTHY:-seaworthy}" ${SYSTEM:+--system "$SYSTEM"} sweep "$@" --format json \
    --shard "auto/${SHARDS:-$SLURM_ARRAY_TASK_COUNT}" --jobs "${SLURM_CPUS_PER_TASK:-1}" >"results/$SLURM_ARRAY_TASK_ID.json"
