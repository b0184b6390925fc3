package cluster

import (
	"reflect"
	"testing"

	"github.com/lockstep-log/lockstep/sim/runs"
)

// fill gives a value something other than its zero value.
func fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		fill(v.Field(0))
	case reflect.Func:
		v.Set(reflect.MakeFunc(v.Type(), nil))
	case reflect.Bool:
		v.SetBool(true)
	default:
		v.SetInt(1)
	}
}

func TestEveryOptionOfAToolIsConverted(t *testing.T) {
	for field := range reflect.TypeFor[runs.Options]().Fields() {
		if field.Name == "Stop" || field.Name == "ForComparison" || field.Name == "Nearby" { // these are for whole programs, which cluster.Options cannot describe
			continue
		}
		var given runs.Options
		fill(reflect.ValueOf(&given).Elem().FieldByIndex(field.Index))
		o := Options{NewWorkload: NewLogLoad}.observedBy(given)
		if reflect.ValueOf(o.Observation()).FieldByIndex(field.Index).IsZero() || o.NewWorkload == nil {
			t.Errorf("%s or the workload is lost", field.Name)
		}
	}
}
