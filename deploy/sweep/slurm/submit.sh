#!/usr/bin/env bash
# Sweeps seeds with a Slurm job array, merges the reports, and exits with the code of "sim merge".
#
#   deploy/sweep/slurm/submit.sh FOLDER SHARDS --seeds A..B [OPTION OF sim sweep]...
#
# FOLDER gets the reports and must be on a file system that all machines share. If it has reports of the
# same sweep, the sweep continues from them. Slurm reads the partition, the account and the time limit
# from SBATCH_PARTITION, SBATCH_ACCOUNT and SBATCH_TIMELIMIT.
set -euo pipefail

if [ $# -lt 3 ] || ! [[ $2 =~ ^[1-9][0-9]*$ ]]; then
  echo "usage: $0 FOLDER SHARDS --seeds A..B [OPTION OF sim sweep]..." >&2
  exit 2
fi
mkdir -p "$1"
folder=$(cd "$1" && pwd) shards=$2
shift 2
cd "$(dirname "${BASH_SOURCE[0]}")"

# All shards need the same program, also if the sources change or the sweep is continued later.
[ -e "$folder/sim" ] || ../../build-program.sh "$folder/sim" "" sim >/dev/null

array=$(sbatch --parsable --chdir "$folder" --array "0-$((shards - 1))" shard.sbatch "$shards" "$@")
array=${array%%;*} # the name of the cluster may follow
echo "The shards are job $array. Their logs are $folder/shard-*.log" >&2
trap 'scancel "$array"' INT TERM

code=0
sbatch --wait --chdir "$folder" --dependency "afterany:$array" merge.sbatch "$shards" >&2 || code=$?
cat "$folder/sweep.log"
exit "$code"
