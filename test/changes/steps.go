package main

import (
	"path"
	"slices"
	"strings"
)

// step is a step of .ci/run that only runs if a change touches certain files. A pattern that ends with a slash
// matches all files below that folder but Markdown, and the others are patterns of path.Match.
type step struct {
	name string
	own  []string // the step's own tests and data
	code []string // code that is likely to break it; tests among these files do not count
	// additions makes the pattern go.mod match if the file has only gained requirements. Other steps list go.mod
	// because an upgraded library may break them.
	additions bool
}

// belowPrograms is the code on which the simulation of users' programs rests. The engine is no part of it.
var belowPrograms = []string{
	"checker/*.go", "checker/excuse/", "checker/models/", "checker/userprograms/",
	"diskmodel/", "engine/env/*.go", "files/", "netmodel/",
	"internal/input/", "internal/processes/", "internal/shell/", "internal/shorttest/", "internal/stack/",
	"internal/version/", "sim/*.go", "sim/eventloop/", "sim/known/", "sim/linux/", "sim/protocols/", "sim/runs/",
	"sim/schedule/", "sim/steps/", "sim/timeline/", "sim/tools/", "sim/world/", "simtest/expect/", "test/simulated/",
}

// steps lists what is most likely to break each step, and not all that it depends on, which is nearly everything.
// .ci/run --long finds the rest.
var steps = []step{
	{
		name:      "tidy",
		own:       []string{"go.mod"},
		additions: true,
	},
	{
		name: "program-test", // a test checks that these patterns match all that its packages import
		own: []string{
			"examples/journal/", "examples/register/", "sim/programs/", "simtest/programs/", "simtest/whole/",
			"test/internal/faults/", "go.mod",
		},
		code: belowPrograms,
	},
	{
		name: "whole",
		own:  []string{"examples/bbolt/", "go.mod"},
		code: slices.Concat(belowPrograms, []string{
			"sim/programs/", "simtest/workloads/", "cmd/sim/", "sim/cli/", "sim/explore/",
		}),
	},
	{
		name: "race",
		own: []string{
			"adapter/", "engine/env/", "engine/record/", "sim/*.go", "checker/*.go", "go.mod",
			"*.go", "internal/input/waiting/", "internal/embedded/", "internal/live/", "internal/memory/",
			"test/lockstep/",
		},
	},
	{
		name: "clients",
		own:  []string{"test/clients/", "docs/kafka/clients.md", "go.mod"},
		code: []string{"adapter/kafka/", "engine/kafka/"},
	},
	{
		name: "performance",
		own:  []string{"test/rivals/", "test/embedding/", "go.mod"},
		code: []string{"adapter/bench/", "cmd/adapter/bench*.go"},
	},
	{
		name: "deploy",
		own: []string{
			"test/deploy/", "deploy/*.sh", "deploy/compose/", "deploy/container/", "deploy/kubernetes/", "deploy/package/", "deploy/sweep/", "deploy/systemd/",
			"docs/kafka/listeners.md", "cmd/adapter/await_config.go",
			"scripts/release.sh", "sim/programs/workloads/binaries.go", "sim/programs/workloads/compile/",
		},
	},
	{
		name: "monitoring",
		own:  []string{"test/monitoring/", "deploy/monitoring/", "go.mod"},
		code: []string{"adapter/metrics*.go"},
	},
	{
		name: "examples",
		own:  []string{"examples/hashicorpraft/", "examples/journal/", "examples/register/", "go.mod"},
		code: []string{
			"simtest/programs/", "sim/tools/harness/", "sim/programs/rules/", "sim/programs/bubble/",
			"sim/programs/buildcache/", "sim/world/",
		},
	},
	{
		name: "any-program",
		own:  []string{"examples/shop/", "docs/simulate/tutorial-postgres.md", "test/tutorial/", "simtest/workloads/", "docs/simulate/checks.md"},
		code: []string{"sim/linux/*.go", "sim/linux/driver/ptrace/"},
	},
	{
		name: "suites",
		own:  []string{"examples/compose/", "docs/simulate/compose.md", "test/tutorial/compose_test.go"},
		code: []string{"sim/programs/testreport/", "sim/programs/binaries/suite*.go"},
	},
	{
		name: "linux",
		own:  []string{"test/linux/"},
	},
	{
		name: "workloads",
		own:  []string{"simtest/workloads/"},
		code: []string{"simtest/expect/"},
	},
	{
		name: "own-programs",
		own:  []string{"test/whole/", "go.mod"},
		code: []string{"simtest/expect/"},
	},
	{
		name: "realbugs",
		own:  []string{"test/realbugs/"},
		code: []string{"simtest/expect/"},
	},
	{
		name: "programs",
		own:  []string{"files/", "simtest/expect/", "test/expect/", "go.mod"},
		code: []string{
			"simtest/programs/file*.go", "diskmodel/", "simtest/programs/expect.go", "sim/programs/expected/",
			"checker/models/linearizable/", "sim/tools/sweep/probes.go",
		},
	},
	{
		name: "newest-go",
		own:  []string{"sim/programs/bubble/", "sim/linux/driver/native/", "sim/linux/driver/overlay/", "go.mod"},
		code: []string{"sim/tools/harness/build*.go"},
	},
	{
		name: "upgrades",
		own:  []string{"cmd/adapter/released*", "cmd/adapter/testdata/", "scripts/released.sh", "go.mod"},
		code: []string{"*.go", "adapter/", "engine/", "proto/", "internal/embedded/", "internal/replicated/", "internal/stable/"},
	},
	{
		name: "bisect",
		own:  []string{"sim/*/bisect*.go"},
	},
	{
		name: "arm64",
		own:  []string{"scripts/arm64.sh", "go.mod"},
		code: []string{"sim/*.go"},
	},
	{
		name: "page",
		own:  []string{"sim/tools/page/", "adapter/console*", "internal/browser/"},
		code: []string{"adapter/overview.go", "adapter/problems.go", "sim/tools/story/"},
	},
}

// neededBy reports whether the step has to run for a change, and why or why not.
func (s step) neededBy(c change) (needed bool, reason string) {
	if c.unknown {
		return true, "the change is not known"
	}
	for _, file := range c.files {
		if file == "go.mod" && c.onlyAdditions && !s.additions {
			continue
		}
		if matches(s.own, file) || matches(s.code, file) && !strings.HasSuffix(file, "_test.go") {
			return true, "the change touches " + file
		}
	}
	reason = "the change does not touch " + strings.Join(slices.Concat(s.own, s.code), " ")
	if c.onlyAdditions && slices.Contains(s.own, "go.mod") {
		reason += ", except for new requirements in go.mod"
	}
	return false, reason
}

func matches(patterns []string, file string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matched, _ := path.Match(pattern, file) // a test checks that each pattern matches a file
		inFolder := strings.HasSuffix(pattern, "/") && strings.HasPrefix(file, pattern)
		return matched || inFolder && !isMarkdown(file)
	})
}
