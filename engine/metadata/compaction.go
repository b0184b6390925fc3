package metadata

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// These are the values of the setting CleanupPolicy. If a topic has both policies, the value is
// their sum.
const (
	PolicyDelete  int64 = 1 // records are deleted when they are old, or when the log is large
	PolicyCompact int64 = 2 // only the newest record of each key stays
)

// wholeRatio is the ratio 1, in the unit of MinDirtyRatio.
const wholeRatio = 1_000_000

// Compaction has the settings that decide when a log is compacted and when its active segment ends.
// If the topic does not set a value, the field has Kafka's default.
type Compaction struct {
	Compact bool // cleanup.policy contains "compact"
	Delete  bool // cleanup.policy contains "delete", so retention.ms and retention.bytes apply
	// MinDirtyRatio is a fraction of the log's size, in millionths. The log is compacted again when
	// at least this fraction has not been compacted yet.
	MinDirtyRatio     int64
	DeleteRetentionMs int64 // how long a tombstone stays if it is the last record of its key
	MinLagMs          int64 // minimum age of the records that may be compacted
	SegmentMs         int64 // time after which a segment ends even if it is not full
}

// Compaction returns the settings of compaction.
func (c Configs) Compaction() Compaction {
	get := func(k Key) int64 {
		if v, ok := c.Get(k); ok {
			return v
		}
		return k.Default().Value
	}
	policy := get(CleanupPolicy)
	return Compaction{
		Compact: policy&PolicyCompact != 0, Delete: policy&PolicyDelete != 0, MinDirtyRatio: get(MinDirtyRatio),
		DeleteRetentionMs: get(DeleteRetentionMs), MinLagMs: get(MinCompactionLagMs), SegmentMs: get(SegmentMs),
	}
}

// checkUnreplicated returns an error if the topic has settings that only work for replicated topics.
func (t *Topic) checkUnreplicated() *Error {
	_, ends := t.Configs.Get(SegmentMs)
	switch {
	case !t.Unreplicated:
		return nil
	case t.Configs.Compaction().Compact:
		return reject(InvalidConfig, "topic %s: %s is %s, but logs of unreplicated topics cannot be compacted: choose delete, or create the topic with replication", t.Name, CleanupPolicy, policyText(t.Configs.values[CleanupPolicy]))
	case ends:
		return reject(InvalidConfig, "topic %s: segments of unreplicated topics end by size or after 7 days: "+
			"leave out %s, or create the topic with replication", t.Name, SegmentMs)
	}
	return nil
}

// anyLater reports whether a command sets or unsets a setting that the first release does not know.
func anyLater(set []Setting, unset []Key) bool {
	return slices.ContainsFunc(set, func(s Setting) bool { return s.Key.later() }) || slices.ContainsFunc(unset, Key.later)
}

// parsePolicy reads a list of policies. Their order, letter case and spaces do not matter.
func parsePolicy(text string) (policy int64, bad *Error) {
	for name := range strings.SplitSeq(text, ",") {
		switch strings.ToLower(strings.TrimSpace(name)) {
		case "delete":
			policy |= PolicyDelete
		case "compact":
			policy |= PolicyCompact
		default:
			return 0, reject(InvalidConfig, "%s is %q: give delete, compact or compact,delete", CleanupPolicy, text)
		}
	}
	return policy, nil
}

func policyText(policy int64) string {
	switch policy {
	case PolicyDelete:
		return "delete"
	case PolicyCompact:
		return "compact"
	default:
		return "compact,delete"
	}
}

// parseRatio reads a decimal fraction from 0 to 1, and returns it in millionths. It ignores all
// digits after the sixth decimal place.
func parseRatio(text string) (int64, *Error) {
	whole, fraction, _ := strings.Cut(text, ".")
	digits := whole + fraction
	whole, rest := strings.TrimLeft(whole, "0"), strings.TrimRight(fraction, "0")
	switch {
	case digits == "" || strings.Trim(digits, "0123456789") != "", whole != "" && (whole != "1" || rest != ""):
		return 0, reject(InvalidConfig, "%s is %q: give a number from 0 to 1, such as 0.5", MinDirtyRatio, text)
	case whole == "1":
		return wholeRatio, nil
	}
	millionths, _ := strconv.ParseInt((fraction + "000000")[:6], 10, 64) // six digits are always a number
	return millionths, nil
}

// readRatio reads a fraction from 0 to 1 and returns it in two forms: as Kafka describes it, and in
// millionths. Java writes small fractions with an exponent, such as 5.0E-4.
func readRatio(text string) (canonical string, millionths int64, bad *Error) {
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		exponent, err := strconv.ParseInt(text[i+1:], 10, 64)
		if err != nil || exponent < -maxExponent || exponent > maxExponent {
			return "", 0, reject(InvalidConfig, "%s is %q: give a number from 0 to 1, such as 0.5", MinDirtyRatio, text)
		}
		millionths, bad = parseRatio(movePoint(text[:i], int(exponent)))
		return text, millionths, bad
	}
	if millionths, bad = parseRatio(text); bad != nil {
		return "", 0, bad
	}
	whole, fraction, _ := strings.Cut(text, ".")
	return cmp.Or(strings.TrimLeft(whole, "0"), "0") + "." + cmp.Or(strings.TrimRight(fraction, "0"), "0"), millionths, nil
}

// maxExponent is the largest power of ten in a number that readRatio reads.
const maxExponent = 400

// movePoint multiplies a decimal number by a power of ten.
func movePoint(number string, exponent int) string {
	whole, fraction, _ := strings.Cut(number, ".")
	if exponent < 0 {
		whole = strings.Repeat("0", -exponent) + whole
	} else {
		fraction += strings.Repeat("0", exponent)
	}
	digits, point := whole+fraction, len(whole)+exponent
	return digits[:point] + "." + digits[point:]
}

// ratioText returns a ratio with at least one decimal, as Kafka does.
func ratioText(millionths int64) string {
	text := strings.TrimRight(fmt.Sprintf("%d.%06d", millionths/wholeRatio, millionths%wholeRatio), "0")
	if strings.HasSuffix(text, ".") {
		text += "0"
	}
	return text
}
