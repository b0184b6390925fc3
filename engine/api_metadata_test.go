package engine_test

import (
	"fmt"
	"testing"
)

func TestMetadataDescribesEachNamedTopicOnce(t *testing.T) {
	w := newWorld(t, 1, nil)
	w.formatAndStart()
	for want, topics := range map[string][]string{"[]": {}, "[x/-1]": {"x"}, "[t/0 y/-1 x/-1]": {"y", "t", "x", "y", "t"}} {
		var got []string
		for _, p := range w.nodes[0].node.Metadata(topics).Partitions {
			got = append(got, fmt.Sprint(p.Topic, "/", p.Partition))
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%v gives %v, want %s", topics, got, want)
		}
	}
}

// BenchmarkMetadataOfManyTopics shows whether the time for each name grows with the number of names. One request can
// name tens of thousands, and the event loop does nothing else meanwhile.
func BenchmarkMetadataOfManyTopics(b *testing.B) {
	w := newWorld(b, 1, nil)
	w.formatAndStart()
	for _, count := range []int{3000, 30000} {
		topics := make([]string, count)
		for i := range topics {
			topics[i] = fmt.Sprintf("topic-%05d", i)
		}
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			for b.Loop() {
				w.nodes[0].node.Metadata(topics)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*count), "ns/name")
		})
	}
}
