#!/usr/bin/env bash
# Sweeps seeds with a Slurm job array, merges the reports, and exits with the code of "sim merge".
#
#   deploy/sweep/slurm/submit.sh FOLDER SHARDS [CLUSTER.yaml] --seeds A..B [OPTION OF sim sweep]...
#
# FOLDER gets the reports and must be on a file system that all machines share, like the cluster file and
# what it mounts. If FOLDER has reports of the same sweep, the sweep continues from them.
# Slurm reads the partition, the account and the time limit
# from SBATCH_PARTITION, SBATCH_ACCOUNT and SBATCH_TIMELIMIT.
set -euo pipefail

if [ $# -lt 3 ] || ! [[ $2 =~ ^[1-9][0-9]*$ ]]; then
  echo "usage: $0 FOLDER SHARDS [CLUSTER.yaml] --seeds A..B [OPTION OF sim sweep]..." >&2
  exit 2
fi
mkdir -p "$1"
folder=$(cd "$1" && pwd) shards=$2
shift 2

# The jobs run in FOLDER, so they need absolute paths. The merge applies the known failures, and needs them too.
options=()
merging=()
while [ $# -gt 0 ]; do
  case $1 in
    --known=*) set -- --known "${1#*=}" "${@:2}"; continue ;;
    --known)
      known=${2:?--known needs a file, or off}
      [ "$known" = off ] || known=$(realpath -se "$known") || exit 2
      merging+=("--known=$known")
      shift
      ;;
    *.yaml | *.yml) merging+=("$(realpath -se "$1")") || exit 2 ;;
    *) options+=("$1") ;;
  esac
  shift
done
cd "$(dirname "${BASH_SOURCE[0]}")"

# All shards need the same program, also if the sources change or the sweep is continued later.
if [ ! -e "$folder/sim" ]; then
  if [ -e ../../build-program.sh ]; then # a clone
    ../../build-program.sh "$folder/sim" "" sim >/dev/null
  elif program=$(PATH=../../..:$PATH command -v sim); then # the archive of a release, or an installed sim
    cp "$program" "$folder/sim"
  else
    echo "sim is not installed; put it on the PATH, or copy it to $folder" >&2
    exit 2
  fi
fi

array=$(sbatch --parsable --chdir "$folder" --array "0-$((shards - 1))" shard.sbatch "$shards" "${merging[@]}" "${options[@]}")
array=${array%%;*} # the name of the cluster may follow
echo "The shards are job $array. Their logs are $folder/shard-*.log" >&2
trap 'scancel "$array"' INT TERM

code=0
sbatch --wait --chdir "$folder" --dependency "afterany:$array" merge.sbatch "$shards" "${merging[@]}" >&2 || code=$?
cat "$folder/sweep.log"
exit "$code"
