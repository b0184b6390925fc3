package commands

import (
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// shardCountVariable is the environment variable with the number of shards. It is for Kubernetes
// jobs, which tell each task its index (JOB_COMPLETION_INDEX) but not the number of tasks.
const shardCountVariable = "SIM_SHARD_COUNT"

// findShard returns the shard to run. The parameter `option` is the value of --shard, which names
// the shard. If `option` is empty, the result is the shard of this task in a job array, or all
// seeds if there is no job array. The parameter `count` is the value of --shard-count, which
// replaces the size of the job array. If --shard-count is not given, `count` is 0.
func findShard(option string, count uint64, getenv func(string) string) (sweep.Shard, error) {
	if option != "" {
		shard, err := parseShard(option)
		if err == nil && count > 0 && count != max(shard.Of, 1) {
			err = BadInputf("--shard %s and --shard-count %d contradict each other; leave one of the two out", option, count)
		}
		return shard, err
	}
	e := environment{getenv: getenv}
	var index, of uint64
	var array string // name of the environment variable with the number of this task in its job array
	switch {
	case getenv("BUILDKITE_PARALLEL_JOB") != "":
		array = "BUILDKITE_PARALLEL_JOB"
		index, of = e.number(array, ""), count
		if count == 0 {
			of = e.number("BUILDKITE_PARALLEL_JOB_COUNT", "")
		}
	case getenv("SLURM_ARRAY_TASK_ID") != "":
		array = "SLURM_ARRAY_TASK_ID"
		var err error
		if index, of, err = e.slurm(array, count); err != nil {
			return sweep.Shard{}, err
		}
	case getenv("JOB_COMPLETION_INDEX") != "":
		array = "JOB_COMPLETION_INDEX"
		index, of = e.number(array, ""), count
		if count == 0 && getenv(shardCountVariable) == "" {
			return sweep.Shard{}, BadInputf("%s is set, but not the number of shards: give it with --shard-count N or in %s, or give --shard 0/1 for all seeds", array, shardCountVariable)
		}
		if count == 0 {
			of = e.number(shardCountVariable, "")
		}
	case count > 0:
		return sweep.Shard{}, BadInputf("--shard-count %d: this is not a job array: JOB_COMPLETION_INDEX is not set, nor are the variables of Buildkite or Slurm; give --shard I/%d", count, count)
	default:
		return sweep.Shard{}, nil
	}
	shard := sweep.Shard{Index: index, Of: of}
	if e.bad != "" {
		return shard, BadInputf("%s=%q is not a number; give --shard I/N", e.bad, getenv(e.bad))
	}
	if shard == (sweep.Shard{Of: 1}) {
		return sweep.Shard{}, nil
	}
	if of == 0 || shard.Valid() != nil {
		return shard, BadInputf("%s=%s would make this shard %d of %d, counted from 0, which does not exist; give --shard I/N", array, getenv(array), index, of)
	}
	return shard, nil
}

// slurm returns the shard of a task in a Slurm array, and the number of shards. In a regular array,
// such as 0-9 or 1-10:2, the shard is the position of the task, counted from 0. With --shard-count,
// the shard is the task's own number (SLURM_ARRAY_TASK_ID), so a task that is repeated alone runs
// the same seeds again.
//
// Without --shard-count, the shard is unknown in two cases. If the array is irregular, Slurm does
// not say which numbers it has. If a task is repeated alone, Slurm does not say to which array it
// belonged at first. In both cases the result is an error, because a wrong guess could leave out
// seeds.
func (e *environment) slurm(array string, count uint64) (index, of uint64, err error) {
	id, least, step := e.number(array, ""), e.number("SLURM_ARRAY_TASK_MIN", "0"), max(e.number("SLURM_ARRAY_TASK_STEP", "1"), 1)
	tasks := count
	if count == 0 {
		tasks = e.number("SLURM_ARRAY_TASK_COUNT", "")
	}
	if e.bad != "" {
		return 0, 0, nil // the caller reports the variable that is not a number
	}
	whole := strconv.FormatUint(least+(max(tasks, 1)-1)*step, 10)
	most := e.number("SLURM_ARRAY_TASK_MAX", whole)
	switch {
	case e.bad != "":
		return 0, 0, nil
	case count > 0 && max(id, most) >= count && e.getenv("SLURM_ARRAY_TASK_MAX") != "":
		return 0, 0, BadInputf("--shard-count %d needs tasks with the numbers 0 to %d, but this array has task %d; use --array=0-%d, or give --shard I/%d",
			count, count-1, most, count-1, count)
	case count > 0:
		return id, count, nil
	case tasks == 1:
		return 0, 0, BadInputf("%s=%d is the only task of its array. If it repeats a task of a larger array, give the shard that it had there, such as --shard 2/10; for all seeds give --shard 0/1", array, id)
	case strconv.FormatUint(most, 10) != whole || id < least || (id-least)%step != 0:
		return 0, 0, BadInputf("the Slurm array has %d tasks between %d and %d with irregular gaps, so the shard of %s=%d is unknown; use --array=0-%d, or give --shard I/N",
			tasks, least, most, array, id, tasks-1)
	}
	return (id - least) / step, tasks, nil
}

// parseShard reads "I/N".
func parseShard(s string) (sweep.Shard, error) {
	first, second, _ := strings.Cut(s, "/")
	index, errIndex := strconv.ParseUint(first, 10, 64)
	of, errOf := strconv.ParseUint(second, 10, 64)
	shard := sweep.Shard{Index: index, Of: of}
	if errIndex != nil || errOf != nil || of == 0 || shard.Valid() != nil {
		return shard, BadInputf("--shard %q: give I/N, with I from 0 to N-1 and N at most %d", s, sweep.MaxShards)
	}
	if of == 1 {
		return sweep.Shard{}, nil
	}
	return shard, nil
}

// environment reads numbers from environment variables. The field `bad` is the name of the first
// variable that does not contain a number.
type environment struct {
	getenv func(string) string
	bad    string
}

// number returns the number in an environment variable. If the variable is not set, it returns the
// number in the parameter `absent`.
func (e *environment) number(name, absent string) uint64 {
	text := e.getenv(name)
	if text == "" {
		text = absent
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil && e.bad == "" {
		e.bad = name
	}
	return n
}

// parseShare reads a percentage such as "2%" and returns it in millionths.
func parseShare(s string) (uint64, error) {
	percent, err := strconv.ParseFloat(strings.TrimSuffix(s, "%"), 64)
	if err != nil || !strings.HasSuffix(s, "%") || !(percent >= 0 && percent <= 100) {
		return 0, BadInputf("--audit %q: give a share from 0%% to 100%%, such as 2%%", s)
	}
	return uint64(percent * (sweep.AuditAll / 100)), nil
}
