package schedule

import (
	"reflect"
	"regexp"
	"strings"
	"testing"
)

var keysOfTheEngine = regexp.MustCompile(`partitions|replication|minISR|"engine"|PerMinute|valueBytes`)

func TestAScheduleOfProgramsHasNoFieldsOfTheEngine(t *testing.T) {
	for seed := range uint64(50) {
		want := Draw(seed, 3, int(seed%3), 0, UsualKinds())
		if key := keysOfTheEngine.Find(want.JSON()); key != nil {
			t.Fatalf("%s is in\n%s", key, want.JSON())
		}
		got, err := Parse(want.JSON())
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("read back with error %v\n%+v\nwant\n%+v", err, got, want)
		}
	}
}

func TestForProgramsKeepsWhatTheWorldUses(t *testing.T) {
	s := Defaults(1)
	s.Engine.RestartNs, s.Engine.TurnNs, s.Workload.Clients, s.MaxEvents = 5, 6, 7, 8
	got, err := Parse(s.ForPrograms().JSON())
	if err != nil {
		t.Fatal(err)
	}
	if got.Engine != (Engine{RestartNs: 5, TurnNs: 6}) || got.Workload != (WorkloadSpec{Clients: 7}) || got.MaxEvents != 8 {
		t.Errorf("got\n%s", got.JSON())
	}

	usual := Defaults(1).ForPrograms()
	if err := Prepare(&usual, true); err != nil || usual.Engine.RestartNs != Defaults(1).Engine.RestartNs {
		t.Errorf("restartNs is %d, error %v", usual.Engine.RestartNs, err)
	}
}

func TestTheEngineNeedsItsFields(t *testing.T) {
	s := Defaults(1).ForPrograms()
	if err := Prepare(&s, false); err == nil || !strings.Contains(err.Error(), "the engine cannot run a schedule of programs") {
		t.Errorf("with the mark: %v", err)
	}
	s = Defaults(1).ForPrograms()
	s.Programs = false
	if _, err := Parse(s.JSON()); err == nil || !strings.Contains(err.Error(), "partitions: 0 is not within") {
		t.Errorf("without the mark: %v", err)
	}
}
