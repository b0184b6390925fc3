# shellcheck shell=bash disable=SC2154 # .ci/run sets the variables
# The steps of .ci/run that simulate the engine.

# hash_of prints the hash in the JSON report of one run.
hash_of() {
  local report
  report=$("$@") || { # a run that fails has a hash too
    echo "$*: exit code $?: $report" >&2
    return 1
  }
  grep -oE '"hash": *"?[0-9a-fA-Fx]+' <<<"$report" | grep -oE '[0-9a-fA-Fx]+$'
}

# same_hashes checks that each given command gives the same hash as the simulator for a seed, and another seed another one.
same_hashes() {
  build_sim
  local seed variant want got before=none
  for seed in "${determinism_seeds[@]}"; do
    want=$(hash_of "$sim" run --seed "$seed" --json)
    echo "seed $seed: $want"
    [ "$want" != "$before" ] || { echo "two seeds gave the hash $want"; return 1; }
    before=$want
    for variant; do
      # shellcheck disable=SC2086 # a variant has several words
      got=$(hash_of $variant run --seed "$seed" --json)
      [ "$got" = "$want" ] || { echo "seed $seed, $variant: hash $got, want $want"; return 1; }
    done
  done
}

# The same seed, the same hash: again, on one processor, and with a busy collector. Step race adds its build.
step_determinism() {
  same_hashes "$sim" "env GOMAXPROCS=1 $sim" "env GOGC=5 $sim"
}

# The same hashes on arm64, under emulation. The emulator is installed where that
# takes no more than a working registry.
step_arm64() {
  command -v qemu-aarch64 qemu-aarch64-static qemu-x86_64 >/dev/null || install qemu-user
  scripts/arm64.sh --require "${determinism_seeds[@]}"
}

step_sweep() {
  build_sim
  "$sim" sweep --seeds "$(capped "$seeds")" --report "$out/sweep.json" --junit "$out/sweep.xml" --artefacts "$out/artefacts"
  "$sim" sweep --seeds "$(capped "$scenario_seeds")" --scenario all --artefacts "$out/artefacts" | grep -E '^  runs|^PASS|^FAIL'
  for more in --damage --beyond --scenario=drills; do
    "$sim" sweep --seeds "$(capped "$extra_seeds")" "$more" --report "$out/sweep$more.json" --artefacts "$out/artefacts" | grep -E '^  runs|^ +[0-9]+\. [0-9]+ run|^PASS|^FAIL'
  done
}

# Every operation of a disk in short workloads is a point to crash at; CI tries a
# sample of them.
step_crashpoints() {
  build_sim
  if [ -n "${LOCKSTEP_LONG:-}" ] && [ -n "${CI_SEEDS:-}" ]; then
    crashpoint_every=101
    note "only one crash point in $crashpoint_every"
  fi
  "$sim" crashpoints --every "$crashpoint_every" --artefacts "$out/artefacts"
}

# The planted bugs with the given ids, or all. Step test checks that the patches of the others still apply.
step_mutants() {
  build_sim
  local known_seeds=(--known scenarios/mutants/README.md --budget 1000 --time 4m) # limits for a bug that its seed misses
  if [ -n "${LOCKSTEP_LONG:-}" ] && [ -n "${CI_SEEDS:-}" ]; then
    note "the recorded seeds first"
  elif [ -n "${LOCKSTEP_LONG:-}" ]; then
    known_seeds=() # look for the first seed that finds a bug
  fi
  "$sim" mutants "${known_seeds[@]}" ${1:+--only "$1"} || {
    echo "to look longer for a bug, and record its seed: go run ./cmd/sim mutants --only ID --markdown scenarios/mutants/README.md"
    return 1
  }
}

# This test also builds the simulator with a bug.
step_bisect() {
  LOCKSTEP_LONG=1 go_test -count=1 -v -run GitBisect ./sim/cli
  all_reached
}
