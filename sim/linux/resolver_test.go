//go:build linux && (amd64 || arm64)

package linux

import (
	"net/netip"
	"slices"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/lockstep-log/lockstep/netmodel"
)

func TestADamagedQueryGetsAValidReplyOrNone(t *testing.T) {
	m := &Machine{Config: Config{
		Hosts:   []Host{{Name: "db", IP: netip.MustParseAddr("10.0.0.1"), Addr: 1}},
		LooksUp: func(string, []netmodel.Addr) string { return "" },
	}}
	question := dnsmessage.Question{Name: dnsmessage.MustNewName("dB."), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}
	query, err := (&dnsmessage.Message{Questions: []dnsmessage.Question{question}}).Pack()
	if err != nil {
		t.Fatal(err)
	}
	var reply dnsmessage.Message
	if err := reply.Unpack((resolver{m: m}).answerQuery(query, true)); err != nil || len(reply.Answers) != 1 || reply.Questions[0] != question {
		t.Fatalf("the whole query gets %v, %v", reply, err)
	}
	for i := range query {
		all := [][]byte{query[:i]}
		for b := range 256 {
			all = append(all, slices.Concat(query[:i], []byte{byte(b)}, query[i+1:]))
		}
		for _, damaged := range all {
			if raw := (resolver{m: m}).answerQuery(damaged, true); raw != nil && (reply.Unpack(raw) != nil || !reply.Response) {
				t.Fatalf("%x gets %x", damaged, raw)
			}
		}
	}
}
