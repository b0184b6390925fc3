# Names for plain go commands; everything works without just.

golangci := "github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0"

# List the recipes.
default:
    @just --list

# The quick tests, the seed corpora of the fuzz tests included. "just ci test" adds the expensive ones.
test *ARGS='./...':
    go test {{ARGS}}

# Linters and formatters, as CI runs them.
lint *ARGS:
    go run {{golangci}} run {{ if ARGS == "" { "$(scripts/packages.sh)" } else { ARGS } }}
    go run ./test/plain

# Format all files as the linters want them.
format:
    go run {{golangci}} fmt

# The packages with goroutines under the race detector, or the given ones: just race ./adapter/rpc
race *ARGS:
    {{ if ARGS == "" { ".ci/run race" } else { "go test -race -short " + ARGS } }}

# Fuzz one target: just fuzz ./engine/wire FuzzDecode 1m
fuzz PACKAGE TARGET TIME='30s':
    go test -run '^$' -fuzz '^{{TARGET}}$' -fuzztime {{TIME}} {{PACKAGE}}

# A live cluster whose leader is killed in the middle of a long text.
end-to-end:
    LOCKSTEP_E2E=1 go test -count=1 -v -run EndToEnd ./cmd/adapter

# The answers to Kafka clients, compared with those of Apache Kafka: just differential 3 -sequences 50
differential *ARGS:
    test/differential/run.sh {{ARGS}}

# Kafka clients in several languages, while leaders are killed.
clients CLIENTS='all':
    LOCKSTEP_CLIENTS={{CLIENTS}} go test -count=1 -v -run Killed ./test/clients

# The simulator: just sim run --seed 42
sim *ARGS:
    go run ./cmd/sim {{ARGS}}

# Run a range of seeds.
sweep SEEDS='1..2000' *ARGS:
    go run ./cmd/sim sweep --seeds {{SEEDS}} {{ARGS}}

# Make a failing seed or schedule small: just shrink --seed 42 -o small.json
shrink *ARGS:
    go run ./cmd/sim shrink {{ARGS}}

# Plant known bugs and see that the simulator finds them.
mutants *ARGS:
    go run ./cmd/sim mutants {{ARGS}}

# The same seeds on arm64, under qemu's user emulation: the same hashes.
arm64 *SEEDS:
    scripts/arm64.sh {{SEEDS}}

# Benchmarks of the packages, then of the simulator.
bench *ARGS='$(scripts/packages.sh)':
    go test -run '^$' -bench . -benchmem {{ARGS}}
    go run ./cmd/sim bench

# What CI runs for a change: just ci. Some steps: just ci lint race. Everything: just ci --long
ci *STEPS:
    .ci/run {{STEPS}}
