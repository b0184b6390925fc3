#!/usr/bin/env bash
# Merges the reports after all shards have ended. submit.sh starts it.
#
#SBATCH --job-name=lockstep-sweep-report
#SBATCH --cpus-per-task=1
#SBATCH --mem-per-cpu=4G
#SBATCH --output=sweep.log
set -euo pipefail
# On a shared file system, the last reports may be visible only after some seconds.
exec ./sim merge "${@:2}" 'shard-*.json' --shards "$1" --wait 1m --artefacts artefacts --allow-minor \
  --output sweep.json --html sweep.html --markdown sweep.md --junit sweep.xml
