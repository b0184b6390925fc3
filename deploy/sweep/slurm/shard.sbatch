#!/usr/bin/env bash
# One task of the array runs one shard. submit.sh starts the array. To repeat shard 3 of 20 alone:
#
#   sbatch --chdir FOLDER --array 3 shard.sbatch 20 [/PATH/CLUSTER.yaml] --seeds A..B
#
#SBATCH --job-name=lockstep-sweep
#SBATCH --cpus-per-task=4
#SBATCH --mem-per-cpu=2G
#SBATCH --output=shard-%a.log
#SBATCH --open-mode=append
# A task whose machine fails or is pre-empted starts again, and continues from its report.
#SBATCH --requeue
#SBATCH --signal=B:TERM@30
set -euo pipefail
shards=$1
shift
# Required probes are checked in the merged report, because one shard may be too small to reach them.
exec ./sim sweep --shard-count "$shards" --workers "${SLURM_CPUS_PER_TASK:-1}" --probes off --allow-minor \
  --report "shard-$SLURM_ARRAY_TASK_ID.json" --resume --artefacts artefacts "$@"
