package commands

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func TestShardsOfJobArrays(t *testing.T) {
	tests := []struct {
		option string
		count  uint64
		env    string
		want   sweep.Shard
		says   string // text that the error must contain
	}{
		{"", 0, "", sweep.Shard{}, ""},
		{"2/5", 0, "", sweep.Shard{Index: 2, Of: 5}, ""},
		{"0/1", 0, "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_COUNT=4", sweep.Shard{}, ""},
		{"", 0, "BUILDKITE_PARALLEL_JOB=0 BUILDKITE_PARALLEL_JOB_COUNT=3", sweep.Shard{Of: 3}, ""},
		{"", 0, "BUILDKITE_PARALLEL_JOB=0 BUILDKITE_PARALLEL_JOB_COUNT=1", sweep.Shard{}, ""},
		{"", 0, "BUILDKITE_PARALLEL_JOB=1", sweep.Shard{}, "BUILDKITE_PARALLEL_JOB_COUNT"},
		{"", 0, "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_COUNT=4 SLURM_ARRAY_TASK_MIN=1", sweep.Shard{Index: 2, Of: 4}, ""},
		{"", 0, "SLURM_ARRAY_TASK_ID=14 SLURM_ARRAY_TASK_COUNT=3 SLURM_ARRAY_TASK_MIN=10 SLURM_ARRAY_TASK_STEP=2", sweep.Shard{Index: 2, Of: 3}, ""},
		{"", 0, "SLURM_ARRAY_TASK_ID=9 SLURM_ARRAY_TASK_COUNT=4 SLURM_ARRAY_TASK_MIN=1", sweep.Shard{}, "shard 8 of 4"},
		{"", 0, "SLURM_ARRAY_TASK_ID=x SLURM_ARRAY_TASK_COUNT=4", sweep.Shard{}, `SLURM_ARRAY_TASK_ID="x"`},
		// Two irregular arrays: task 3 of --array=0,3,7, and task 8 of --array=0-3,8-9.
		{"", 0, "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_COUNT=3 SLURM_ARRAY_TASK_MIN=0 SLURM_ARRAY_TASK_MAX=7 SLURM_ARRAY_TASK_STEP=1", sweep.Shard{}, "use --array=0-2, or give --shard I/N"},
		{"", 0, "SLURM_ARRAY_TASK_ID=8 SLURM_ARRAY_TASK_COUNT=6 SLURM_ARRAY_TASK_MIN=0 SLURM_ARRAY_TASK_MAX=9", sweep.Shard{}, "use --array=0-5"},
		// Task 2 of --array=1-5:2,2,9. Only this task can notice that the array is irregular. The
		// other tasks get the same variables as those of --array=1-9:2.
		{"", 0, "SLURM_ARRAY_TASK_ID=2 SLURM_ARRAY_TASK_COUNT=5 SLURM_ARRAY_TASK_MIN=1 SLURM_ARRAY_TASK_MAX=9 SLURM_ARRAY_TASK_STEP=2", sweep.Shard{}, "use --array=0-4"},
		// The last task of --array=1-10:2.
		{"", 0, "SLURM_ARRAY_TASK_ID=9 SLURM_ARRAY_TASK_COUNT=5 SLURM_ARRAY_TASK_MIN=1 SLURM_ARRAY_TASK_MAX=9 SLURM_ARRAY_TASK_STEP=2", sweep.Shard{Index: 4, Of: 5}, ""},
		// Task 3 of --array=0-9, which was repeated alone with --array=3.
		{"", 0, "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_COUNT=1 SLURM_ARRAY_TASK_MIN=3 SLURM_ARRAY_TASK_MAX=3", sweep.Shard{}, "the shard that it had there"},
		{"", 10, "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_COUNT=1 SLURM_ARRAY_TASK_MIN=3 SLURM_ARRAY_TASK_MAX=3", sweep.Shard{Index: 3, Of: 10}, ""},
		{"", 10, "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_COUNT=10 SLURM_ARRAY_TASK_MIN=0 SLURM_ARRAY_TASK_MAX=9", sweep.Shard{Index: 3, Of: 10}, ""},
		{"", 10, "SLURM_ARRAY_TASK_ID=7 SLURM_ARRAY_TASK_COUNT=2 SLURM_ARRAY_TASK_MIN=3 SLURM_ARRAY_TASK_MAX=7", sweep.Shard{Index: 7, Of: 10}, ""},
		{"", 10, "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_COUNT=10 SLURM_ARRAY_TASK_MIN=1 SLURM_ARRAY_TASK_MAX=10", sweep.Shard{}, "use --array=0-9"},
		{"", 8, "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_COUNT=4", sweep.Shard{Index: 3, Of: 8}, ""},
		{"", 2, "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_COUNT=4", sweep.Shard{}, "shard 3 of 2"},
		{"", 6, "BUILDKITE_PARALLEL_JOB=2 BUILDKITE_PARALLEL_JOB_COUNT=3", sweep.Shard{Index: 2, Of: 6}, ""},
		{"2/5", 5, "", sweep.Shard{Index: 2, Of: 5}, ""},
		{"2/5", 6, "", sweep.Shard{}, "contradict each other"},
		{"", 5, "", sweep.Shard{}, "JOB_COMPLETION_INDEX is not set"},
		{"", 9, "JOB_COMPLETION_INDEX=7 SIM_SHARD_COUNT=8", sweep.Shard{Index: 7, Of: 9}, ""},
		{"", 8, "JOB_COMPLETION_INDEX=7", sweep.Shard{Index: 7, Of: 8}, ""},
		{"", 0, "JOB_COMPLETION_INDEX=7 SIM_SHARD_COUNT=9", sweep.Shard{Index: 7, Of: 9}, ""},
		{"", 0, "JOB_COMPLETION_INDEX=7", sweep.Shard{}, "--shard-count N"},
		{"", 7, "JOB_COMPLETION_INDEX=7", sweep.Shard{}, "shard 7 of 7"},
	}
	for _, test := range tests {
		env := map[string]string{}
		for word := range strings.FieldsSeq(test.env) {
			name, value, _ := strings.Cut(word, "=")
			env[name] = value
		}
		got, err := findShard(test.option, test.count, func(name string) string { return env[name] })
		switch {
		case test.says != "" && (err == nil || !strings.Contains(err.Error(), test.says)):
			t.Errorf("%+v: error %v", test, err)
		case test.says == "" && (err != nil || got != test.want):
			t.Errorf("%+v: got %v, %v", test, got, err)
		}
	}
}
