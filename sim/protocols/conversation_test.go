package protocols

import (
	"slices"
	"strings"
	"testing"
)

// A write is what one side sends at once, with the messages in it as describe prints them.
type write struct {
	fromClient bool
	data       string
	want       []string
}

func client(data string, want ...string) write {
	return write{fromClient: true, data: data, want: want}
}

func server(data string, want ...string) write { return write{data: data, want: want} }

// describe returns the names, with "=" before an answer and "?" for a message without a name.
func describe(messages []Message) []string {
	var names []string
	for _, m := range messages {
		switch {
		case m.Name == "":
			names = append(names, "?")
		case m.Answer:
			names = append(names, "="+m.Name)
		default:
			names = append(names, m.Name)
		}
	}
	return names
}

// withoutWrites leaves out the messages that stand for a write, and so depend on the splitting.
func withoutWrites(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "?" || strings.HasSuffix(name, "(more)") })
}

// checkDialogues reads each dialogue as it is written, and in pieces of several sizes.
func checkDialogues(t *testing.T, dialogues map[string][]write) {
	for name, writes := range dialogues {
		t.Run(name, func(t *testing.T) {
			var whole Conversation
			for i, w := range writes {
				if got := describe(whole.Read(w.fromClient, []byte(w.data))); !slices.Equal(got, w.want) {
					t.Fatalf("write %d: got %q, want %q", i, got, w.want)
				}
			}
			for _, size := range []int{1, 2, 3, 7, 100} {
				var split Conversation
				for i, w := range writes {
					var got []string
					for piece := range slices.Chunk([]byte(w.data), size) {
						got = append(got, describe(split.Read(w.fromClient, piece))...)
						clear(piece) // The caller may reuse its buffer.
					}
					if !slices.Equal(withoutWrites(got), withoutWrites(w.want)) {
						t.Fatalf("write %d in pieces of %d: got %q, want %q", i, size, got, w.want)
					}
				}
			}
		})
	}
}
