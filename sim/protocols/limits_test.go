package protocols

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func allDialogues() (all [][]write) {
	for _, some := range []map[string][]write{http1Dialogues, http2Dialogues(), postgresDialogues, mysqlDialogues, redisDialogues, kafkaDialogues, unknownDialogues} {
		for _, name := range slices.Sorted(maps.Keys(some)) {
			all = append(all, some[name])
		}
	}
	return all
}

// readDamaged reads a dialogue with noise in some of its writes, and checks what holds for any bytes.
func readDamaged(t *testing.T, dialogues [][]write, seed uint64, noise []byte) {
	random := rand.New(rand.NewPCG(seed, 0))
	writes := dialogues[random.IntN(len(dialogues))]
	var c Conversation
	for _, w := range writes {
		if random.IntN(2*len(writes)) == 0 {
			w = writes[random.IntN(len(writes))]
		}
		data := []byte(w.data)
		if random.IntN(len(writes)) == 0 {
			at := random.IntN(len(data))
			data = slices.Replace(data, at, min(len(data), at+len(noise)*random.IntN(3)), noise...)
		}
		for piece := range slices.Chunk(data, 1<<random.IntN(10)) {
			offset := 0
			for _, m := range c.Read(w.fromClient, piece) {
				printable := span(m.Name, func(c byte) bool { return ' ' <= c && c <= '~' })
				if m.Offset < offset || m.Offset >= len(piece) || len(m.Name) > min(printable, maxNameBytes) {
					t.Fatalf("seed %d: %q has the message %+v", seed, piece, m)
				}
				offset = m.Offset
			}
		}
	}
}

func TestDamagedDialogues(t *testing.T) {
	dialogues := allDialogues()
	for seed := range uint64(20000) {
		readDamaged(t, dialogues, seed, []byte{byte(seed)})
	}
}

func FuzzRead(f *testing.F) {
	dialogues := allDialogues()
	for i, writes := range dialogues {
		f.Add(uint64(i), []byte(writes[len(writes)/2].data))
	}
	f.Fuzz(func(t *testing.T, seed uint64, noise []byte) {
		readDamaged(t, dialogues, seed, noise)
		readDamaged(t, [][]write{pgSession(client(pg("Q" + string(noise)))), mySession(0, client(my(0, "\x03"+string(noise))))}, seed, nil)
	})
}

func after(writes []write) *Conversation {
	c := new(Conversation)
	for _, w := range writes {
		c.Read(w.fromClient, []byte(w.data))
	}
	return c
}

func TestOffsets(t *testing.T) {
	c := after(pgSession())
	begin := pg("Qbegin\x00")
	c.Read(true, []byte(begin[:3]))
	got := c.Read(true, []byte(begin[3:]+pg("P\x00commit\x00", "B\x00\x00", "E\x00", "S")))
	if want := []Message{{Name: "BEGIN"}, {Name: "COMMIT", Offset: len(begin) - 3}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestMemoryIsBounded(t *testing.T) {
	long := strings.Repeat("x", 1<<20)
	c := after([]write{client("PUT / HTTP/1.1\r\nContent-Le"), client("ngth: 2000000\r\n\r\n" + long)})
	if c.opaque || cap(c.client.held) > 256 {
		t.Errorf("a body takes %d bytes; opaque: %v", cap(c.client.held), c.opaque)
	}
	for _, endless := range []string{"GET /" + long, strings.Repeat(resp("ping"), maxEntries+1)} {
		if c := after([]write{client(endless[:5]), client(endless[5:])}); c.reader != nil || c.client.held != nil {
			t.Errorf("%q... is kept", endless[:10])
		}
	}
}

// BenchmarkRead reports the time for each write of a connection's whole dialogue.
func BenchmarkRead(b *testing.B) {
	for name, writes := range map[string][]write{
		"http1": http1Dialogues["chunks, 100 and 408"], "http2": http2Dialogues()["streams"], "postgres": postgresDialogues["prepared statements"],
		"mysql": mysqlDialogues["statements"], "redis": redisDialogues["pipeline"], "kafka": kafkaDialogues["acks=0"], "unknown": unknownDialogues["TLS"],
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				after(writes)
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*len(writes)), "ns/write")
		})
	}
}
