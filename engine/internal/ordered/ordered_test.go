package ordered

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestQueueAgreesWithAMap(t *testing.T) {
	var q Queue
	model, draw := map[string]int64{}, rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		name, ms := fmt.Sprint(draw.IntN(40)), draw.Int64N(30)
		switch was, has := model[name]; draw.IntN(5) {
		case 0, 1:
			q.Set(name, ms)
			model[name] = ms
		case 2:
			if q.Lower(name, ms); !has || ms < was {
				model[name] = ms
			}
		case 3:
			q.Remove(name)
			delete(model, name)
		default:
			due := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(name string) bool { return model[name] >= ms })
			slices.SortStableFunc(due, func(a, b string) int { return cmp.Compare(model[a], model[b]) })
			count := q.CountBefore(ms)
			got, found := q.TakeBefore(ms)
			if count != len(due) || found != (len(due) > 0) || found && got != due[0] {
				t.Fatalf("before %d: took %q of %d, want the first of %q", ms, got, count, due)
			}
			delete(model, got)
		}
		if q.Len() != len(model) {
			t.Fatalf("%d names, want %d", q.Len(), len(model))
		}
	}
}

func TestSetAgreesWithAMap(t *testing.T) {
	var s Set
	var list, copied []string
	model, draw := map[string]bool{}, rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		if name := fmt.Sprint(draw.IntN(12)); model[name] {
			s.Remove(name)
			delete(model, name)
		} else {
			s.Add(name)
			model[name] = true
		}
		if !slices.Equal(list, copied) {
			t.Fatalf("the list %q has become %q", copied, list)
		}
		if draw.IntN(4) == 0 {
			if list, copied = s.All(), slices.Sorted(maps.Keys(model)); !slices.Equal(list, copied) {
				t.Fatalf("%q, want %q", list, copied)
			}
		}
	}
}
