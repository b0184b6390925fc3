package main

import (
	"regexp"
	"slices"
)

// exception names tests that the step "test" does not run for each change.
type exception struct {
	dir   string
	names string // a regular expression for the whole name
	step  string // the step of .ci/run in which they must pass, or one of the constants below
	long  bool   // the step runs them only with --long
	// maySkip is for tests that need a feature of the kernel which many containers lack. The step must still start them.
	maySkip bool
}

const (
	// child is for a test that only another test runs, in a process of its own. Most of these fail on purpose.
	child = "child"
	// byHand is for a test that the machines of CI cannot run.
	byHand = "by hand"
)

// elsewhere lists the exceptions. The first one that matches a test applies.
var elsewhere = []exception{
	{dir: "adapter", names: "TestConsole", step: "page"},
	{dir: "cmd/adapter", names: "TestEndToEnd.*", step: "end-to-end"},
	{dir: "cmd/adapter", names: "TestFullFileSystemsAgainAndAgain", step: "end-to-end", long: true},
	{dir: "cmd/adapter", names: "TestReleased.*", step: "upgrades"},
	{dir: "sim/programs/clusterfile", names: "TestRealRunners", step: "suites"},
	{
		dir:   "sim/programs/binaries",
		names: "TestMappedMemoryIsLimited|TestADiskHasALimit|TestAHangIsNamedWithItsStack",
		step:  "program-test", long: true,
	},
	{dir: "sim/cli", names: "TestGitBisectFindsTheCommit", step: "bisect"},
	{dir: "simtest", names: "TestProgramsRunInAUsersModule", step: "test", long: true},
	{dir: "test/chaos", names: "TestOverload", step: byHand}, // it needs 50 GB of the disk
	{dir: "test/clients", names: ".*(Killed|Restart|Features|Suite|Tool|DoesNotExist).*", step: "clients"},
	{dir: "test/deploy", names: "TestSweepOfPrograms.*|TestInstallFromAClone", step: "deploy", long: true},
	{dir: "test/deploy", names: ".*", step: "deploy"},
	{dir: "test/differential", names: ".*OfApacheKafka", step: "differential"},
	{dir: "test/previous", names: "TestPreviousRelease", step: "promises"},
	{dir: "test/rivals", names: "TestCommandsOfThePage", step: "performance"},
	{dir: "test/tutorial", names: "TestComposePage", step: "suites"},
	{dir: "test/tutorial", names: "TestPostgresTutorial", step: "any-program"},
	{dir: "test/tutorial", names: "TestReadmeStory", step: "whole", long: true},
	{dir: "test/tutorial", names: "TestSavedFailuresOutliveChanges", step: "languages"},

	{dir: "simtest", names: "TestFlawed|TestObserver|TestWorkers", step: child},
	{dir: "simtest/programs", names: "TestChance|TestFlawedPrograms|TestLonelyClient|TestMockInACleanup|TestPlanted|TestSilent|TestTable", step: child},
	{dir: "simtest/whole", names: "TestElsewhere|TestForgets|TestKept|TestWarned|TestWrongAddress", step: child},
	{dir: "test/expect", names: "TestKitStory|TestProgramsStory|TestWholeStory", step: child},
	{dir: "test/internal/faults", names: "TestProbesAsGoroutines", step: child},

	{
		dir: "sim/programs/binaries", names: "TestFrequentCallsAreRedirected", step: "program-test",
		maySkip: true, // no seccomp filter
	},
	{dir: "simtest/programs", names: "TestRealMachineIsAsOnLinux", step: "program-test", maySkip: true}, // IPv6
	{dir: "examples/journal", names: ".*", step: "program-test"},
	{dir: "examples/register", names: ".*", step: "program-test"},
	{dir: "sim/programs/clusterfile", names: ".*", step: "program-test"},
	{dir: "sim/programs/compose", names: ".*", step: "program-test"},
	{dir: "sim/programs/binaries", names: ".*", step: "program-test"},
	{dir: "simtest/programs", names: ".*", step: "program-test"},
	{dir: "simtest/whole", names: ".*", step: "program-test"},
	{dir: "test/internal/faults", names: ".*", step: "program-test"},

	// These are modules of their own.
	{dir: "examples/hashicorpraft", names: ".*", step: "examples"},
	{dir: "files/aferofs", names: ".*", step: "programs"},
	{dir: "files/pebblefs", names: ".*", step: "programs"},
	{dir: "simtest/expect", names: ".*", step: "programs"},
	{dir: "simtest/workloads/kafka", names: ".*", step: "workloads"},
	{dir: "simtest/workloads/transactions", names: ".*", step: "workloads"},
	{dir: "test/expect", names: "TestTheSDKsOfOtherLanguages", step: "languages"},
	{dir: "test/expect", names: ".*", step: "programs"},
	{dir: "test/monitoring", names: ".*", step: "monitoring"},
	{dir: "test/whole/gaps/table", names: ".*", step: "own-programs"},
}

// placeOf returns the exception for a test, or one that names the step "test".
func placeOf(table []exception, t test) exception {
	i := slices.IndexFunc(table, func(e exception) bool {
		return e.dir == t.dir && regexp.MustCompile("^(?:"+e.names+")$").MatchString(t.name)
	})
	if i < 0 {
		return exception{step: "test"}
	}
	return table[i]
}
