package schedule

import "testing"

func TestAFilePatternMatchesTheEndOfAPath(t *testing.T) {
	for pattern, want := range map[string]bool{
		"7.log": true, "*.log": true, "wal/*.log": true, "/data/wal/7.log": true, "./wal/7.log": true,
		"log": false, "wal": false, "al/7.log": false, "data/*.log": false,
	} {
		f := Fault{File: pattern}
		if got := f.FileMatcher()("data/wal/7.log"); got != want {
			t.Errorf("%q matches: %v", pattern, got)
		}
	}
}

func TestAFileNeedsAChosenModeAndAValidPattern(t *testing.T) {
	for fields, valid := range map[[2]string]bool{{"bytes", "*.log"}: true, {"all", "*.log"}: false, {"bytes", "[a"}: false} {
		var c fieldCheck
		c.loss("fault", &Fault{Mode: fields[0], File: fields[1]})
		if (c.err == nil) != valid {
			t.Errorf("%q: %v", fields, c.err)
		}
	}
}
