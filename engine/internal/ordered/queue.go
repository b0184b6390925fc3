package ordered

import "container/heap"

// Queue has a time for each of its names, and finds the earliest. The zero value is ready to use.
type Queue struct {
	byName map[string]*item
	slots  slots
}

type item struct {
	name  string
	place int // index in Queue.slots
}

type slot struct {
	ms   int64
	item *item
}

// Len returns the number of names.
func (q *Queue) Len() int { return len(q.slots) }

// Set adds a name, or changes its time.
func (q *Queue) Set(name string, ms int64) {
	if one := q.byName[name]; one != nil {
		q.slots[one.place].ms = ms
		heap.Fix(&q.slots, one.place)
		return
	}
	if q.byName == nil {
		q.byName = map[string]*item{}
	}
	one := &item{name, len(q.slots)}
	q.byName[name] = one
	heap.Push(&q.slots, slot{ms, one})
}

// Lower is like Set, but keeps an earlier time.
func (q *Queue) Lower(name string, ms int64) {
	if one := q.byName[name]; one == nil || ms < q.slots[one.place].ms {
		q.Set(name, ms)
	}
}

// Remove removes a name, if the queue has it.
func (q *Queue) Remove(name string) {
	if one := q.byName[name]; one != nil {
		delete(q.byName, name)
		heap.Remove(&q.slots, one.place)
	}
}

// HasBefore reports whether a name has a time before ms.
func (q *Queue) HasBefore(ms int64) bool { return len(q.slots) > 0 && q.slots[0].ms < ms }

// TakeBefore removes and returns the name with the earliest time, if that is before ms. Of equal times, it takes
// the name that is first in the alphabet.
func (q *Queue) TakeBefore(ms int64) (name string, found bool) {
	if !q.HasBefore(ms) {
		return "", false
	}
	name = q.slots[0].item.name
	q.Remove(name)
	return name, true
}

// CountBefore returns how many names have a time before ms. It reads all times, which takes about a nanosecond each.
func (q *Queue) CountBefore(ms int64) (n int) {
	for _, s := range q.slots {
		if s.ms < ms {
			n++
		}
	}
	return n
}

// slots implements heap.Interface.
type slots []slot

func (s *slots) Len() int   { return len(*s) }
func (s *slots) Push(x any) { *s = append(*s, x.(slot)) }

func (s *slots) Less(i, j int) bool {
	a, b := (*s)[i], (*s)[j]
	return a.ms < b.ms || a.ms == b.ms && a.item.name < b.item.name
}

func (s *slots) Swap(i, j int) {
	all := *s
	all[i], all[j] = all[j], all[i]
	all[i].item.place, all[j].item.place = i, j
}

func (s *slots) Pop() any {
	last := len(*s) - 1
	(*s)[last], *s = slot{}, (*s)[:last]
	return nil
}
