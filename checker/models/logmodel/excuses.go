package logmodel

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
)

// The names of the oracles that compare replicas and answers with the model.
const (
	logState   = "log-state"
	logAnswers = "log-answers"
)

var (
	oldSegments = excuse.Declare(excuse.Excuse{
		Name: "old-segments", Oracles: []string{logAnswers},
		When: "a replica answers with a record that compaction has removed on others", Until: "it has written the compacted segments",
	})
	partialCompaction = excuse.Declare(excuse.Excuse{
		Name: "partial-compaction", Oracles: []string{logState, logAnswers, checker.Compaction},
		When:        "a compaction may have kept replaced records, because it has several plans",
		Until:       "a complete compaction has ended",
		EngineLimit: true,
	})
	untimedRecords = excuse.Declare(excuse.Excuse{
		Name: "untimed-records", Oracles: []string{logState, checker.Compaction},
		When: "a segment has records without a timestamp, so its largest one is not known", Until: "they are removed",
	})
)
