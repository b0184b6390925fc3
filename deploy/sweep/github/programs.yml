# Sweeps a cluster file on many runners, and verifies its saved failures. Copy this file to .github/workflows
# in your repository, and set the first four variables of env.
name: Simulate
on:
  workflow_dispatch:
    inputs:
      seeds: {description: "The seeds A..B; by default new ones"}
      shards: {description: "The number of runners, at most 256", default: "8"}
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read
  actions: read # to read the reports of an earlier attempt

env:
  SIM_ARCHIVE: "" # the URL of lockstep_VERSION_linux_amd64.tar.gz
  CLUSTER: cluster.yaml
  INSTALL: "" # runs in each job, as in: apt-get update && apt-get install -y redis-server
  BUILD: "" # runs once, after INSTALL, as in: make dist
  SEEDS: ${{ inputs.seeds }}
  NEW_SEEDS: 2000 # without SEEDS, each run takes the next ones, and its further attempts the same
  SHARDS: ${{ inputs.shards || '8' }}

defaults:
  run: {shell: bash}

jobs:
  # All shards need the same sim and the same project. Two builds differ, because jars and the like contain the time.
  build:
    runs-on: ubuntu-latest
    # All shards need the same installed programs, and the runners' own may differ. Only "build" needs Go.
    container: &image golang:1.26-bookworm
    outputs:
      shards: ${{ steps.shards.outputs.list }}
    steps:
      # The reports stay outside of the project, because they would change the digest of a mounted folder.
      - &checkout
        uses: actions/checkout@v6
        with: {path: project, persist-credentials: false}
      - run: |
          mkdir out
          curl -fsSL "${SIM_ARCHIVE:?set it in the workflow}" | tar -xz -C out --strip-components 1
          (cd project && eval "$INSTALL")
          (cd project && eval "$BUILD")
          rm -rf project/.git # it differs in each attempt
          tar -cf out/project.tar project # an artifact would lose modes and links
      - uses: actions/upload-artifact@v7
        with: {name: sim, path: out/sim, overwrite: true}
      - uses: actions/upload-artifact@v7
        with: {name: project, path: out/project.tar, overwrite: true}
      - id: shards
        run: echo "list=[$(seq -s , 0 $((SHARDS - 1)))]" >>"$GITHUB_OUTPUT"

  shard:
    needs: build
    runs-on: ubuntu-latest
    container: *image
    timeout-minutes: 350 # GitHub ends a job after six hours and then saves no files
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.build.outputs.shards) }}
    env:
      SHARD: ${{ matrix.shard }}
    steps:
      - &download-project
        uses: actions/download-artifact@v8
        with:
          name: project
          github-token: ${{ github.token }}
          run-id: ${{ github.run_id }}
      - *checkout
      - &install
        run: |
          (cd project && eval "$INSTALL")
          rm -rf project # what INSTALL has made there is replaced by the one build
          tar -xf project.tar
      - &download-sim
        uses: actions/download-artifact@v8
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
      - run: |
          chmod +x sim
          last=$((GITHUB_RUN_NUMBER * NEW_SEEDS))
          seeds=${SEEDS:-$((last - NEW_SEEDS + 1))..$last}
          exec ./sim sweep "project/$CLUSTER" --seeds "$seeds" --shard "$SHARD/$SHARDS" \
            --report "out/shard-$SHARD.json" --resume --artefacts out/artefacts
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: out
          overwrite: true

  # This job fails if a bug that "sim keep" has saved is back.
  verify:
    needs: build
    runs-on: ubuntu-latest
    container: *image
    steps:
      - *download-project
      - *checkout
      - *install
      - *download-sim
      - run: |
          chmod +x sim
          if [ -d "project/${CLUSTER%.*}.failures" ]; then
            exec ./sim verify "project/$CLUSTER" --junit out/verify.xml --artefacts out/artefacts
          fi
          echo "$CLUSTER has no saved failures"
      - uses: actions/upload-artifact@v7
        if: always()
        with: {name: verify, path: out, overwrite: true, if-no-files-found: ignore}

  # This job succeeds if the whole sweep has passed. Its summary is the report.
  report:
    needs: [build, shard]
    if: always() && needs.build.result == 'success'
    runs-on: ubuntu-latest
    steps:
      - *checkout
      - *download-sim
      - uses: actions/download-artifact@v8
        with:
          pattern: shard-*
          merge-multiple: true
          path: out
          github-token: ${{ github.token }}
          run-id: ${{ github.run_id }}
      - run: |
          chmod +x sim
          exec ./sim merge "project/$CLUSTER" out/shard-*.json --shards "$SHARDS" --output out/sweep.json \
            --html out/sweep.html --junit out/sweep.xml --markdown "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        if: always()
        with: {name: sweep, path: out, overwrite: true}
