# A sweep of the engine on many runners. Copy this file to .github/workflows/sweep.yml.
name: Sweep
on:
  workflow_dispatch:
    inputs:
      seeds: {description: "The seeds A..B; by default 10000 new ones"}
      scenario: {description: "Scenarios of sim list, or all", default: "mixed,drills"}
      shards: {description: "The number of runners, at most 256", default: "8"}
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read
  actions: read # to read the reports of an earlier attempt

env:
  SEEDS: ${{ inputs.seeds }}
  NEW_SEEDS: 10000 # without SEEDS, each run takes the next ones, and its further attempts the same
  SCENARIO: ${{ inputs.scenario || 'mixed,drills' }} # each seed runs with both, which take about the same time
  SHARDS: ${{ inputs.shards || '8' }}

jobs:
  # All shards need the same program.
  build:
    runs-on: ubuntu-latest
    outputs:
      shards: ${{ steps.shards.outputs.list }}
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-go@v6
        with: {go-version-file: go.mod}
      - run: deploy/build-program.sh out/sim "" sim
      - uses: actions/upload-artifact@v7
        with: {name: sim, path: out/sim, overwrite: true}
      - id: shards
        run: echo "list=[$(seq -s , 0 $((SHARDS - 1)))]" >>"$GITHUB_OUTPUT"

  shard:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 350 # GitHub ends a job after six hours and then saves no files
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.build.outputs.shards) }}
    env:
      SHARD: ${{ matrix.shard }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: sim
          # With a token, the files of earlier attempts can be read, too.
          github-token: ${{ github.token }}
          run-id: ${{ github.run_id }}
      # "Re-run failed jobs" continues from the report of the earlier attempt.
      - uses: actions/download-artifact@v8
        if: github.run_attempt > 1
        continue-on-error: true # the shard may have no report yet
        with:
          name: shard-${{ matrix.shard }}
          path: out
          github-token: ${{ github.token }}
          run-id: ${{ github.run_id }}
      # Required probes are checked in the merged report, because one shard may be too small to reach them.
      - run: |
          chmod +x sim
          last=$((GITHUB_RUN_NUMBER * NEW_SEEDS))
          seeds=${SEEDS:-$((last - NEW_SEEDS + 1))..$last}
          exec ./sim sweep --seeds "$seeds" --scenario "$SCENARIO" --shard "$SHARD/$SHARDS" --probes off \
            --report "out/shard-$SHARD.json" --resume --artefacts out/artefacts --allow-minor
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: out
          overwrite: true

  # This job succeeds if the whole sweep has passed. Its summary is the report.
  report:
    needs: [build, shard]
    if: always() && needs.build.result == 'success'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: sim
          github-token: ${{ github.token }}
          run-id: ${{ github.run_id }}
      - uses: actions/download-artifact@v8
        with:
          pattern: shard-*
          merge-multiple: true
          path: out
          github-token: ${{ github.token }}
          run-id: ${{ github.run_id }}
      - run: |
          chmod +x sim
          exec ./sim merge out/shard-*.json --shards "$SHARDS" --output out/sweep.json --allow-minor \
            --html out/sweep.html --junit out/sweep.xml --markdown "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        if: always()
        with: {name: sweep, path: out, overwrite: true}
