//go:build linux && (amd64 || arm64)

package linux

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

const (
	// ttlSeconds is far shorter than Docker's, so that a program which honours it learns a new address within a run.
	ttlSeconds = 5
	// answerBytes is the longest answer in a datagram. The resolver has no EDNS, so longer ones need TCP.
	answerBytes = 512
	// reverseZone has the names for addresses.
	reverseZone = ".in-addr.arpa"
)

// resolver answers the DNS queries of a machine.
type resolver struct{ m *Machine }

// answerQuery returns the resolver's reply to a message, or nil if there is none.
func (r resolver) answerQuery(raw []byte, inDatagram bool) []byte {
	var parser dnsmessage.Parser
	query, err := parser.Start(raw)
	if err != nil || query.Response {
		return nil
	}
	reply := dnsmessage.Message{Header: dnsmessage.Header{
		ID: query.ID, OpCode: query.OpCode, Response: true, RecursionDesired: query.RecursionDesired, RecursionAvailable: true,
	}}
	questions, err := parser.AllQuestions()
	switch {
	case query.OpCode != 0:
		reply.RCode = dnsmessage.RCodeNotImplemented
	case err != nil || len(questions) != 1:
		reply.RCode = dnsmessage.RCodeFormatError
	case !r.answerQuestion(questions[0], &reply):
		return nil
	}
	packed, _ := reply.Pack() // nil for a name that DNS cannot carry
	for inDatagram && len(packed) > answerBytes {
		reply.Truncated = true
		reply.Answers = reply.Answers[:len(reply.Answers)/2] // musl before 1.2.4 has no TCP, and uses these
		packed, _ = reply.Pack()
	}
	return packed
}

// answerQuestion completes a reply, and reports whether it is to be sent.
func (r resolver) answerQuestion(q dnsmessage.Question, reply *dnsmessage.Message) bool {
	reply.Questions = []dnsmessage.Question{q}
	name := strings.ToLower(strings.TrimSuffix(q.Name.String(), "."))
	hosts := r.hostsCalled(name)
	var owners []netmodel.Addr
	for _, h := range hosts {
		owners = append(owners, h.Addr)
	}
	switch fault := r.m.LooksUp(name, owners); {
	case fault == schedule.AnswerNone:
		return false
	case fault == schedule.AnswerServfail:
		reply.RCode = dnsmessage.RCodeServerFailure
	case fault == schedule.AnswerNXDomain || len(hosts) == 0:
		reply.RCode = dnsmessage.RCodeNameError
	default:
		reply.Answers = r.records(q, hosts, strings.HasSuffix(name, reverseZone))
	}
	return true
}

// records returns the records of the type that a question wants, in a random order.
func (r resolver) records(q dnsmessage.Question, hosts []Host, reverse bool) (all []dnsmessage.Resource) {
	header := dnsmessage.ResourceHeader{Name: q.Name, Class: dnsmessage.ClassINET, TTL: ttlSeconds}
	for _, h := range hosts {
		switch {
		case reverse && q.Type == dnsmessage.TypePTR:
			if name, err := dnsmessage.NewName(h.Name + "."); err == nil {
				all = append(all, dnsmessage.Resource{Header: header, Body: &dnsmessage.PTRResource{PTR: name}})
			}
		case !reverse && (q.Type == dnsmessage.TypeA || q.Type == dnsmessage.TypeALL):
			all = append(all, dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: h.IP.As4()}})
		}
	}
	if len(all) > 1 {
		scheduler := r.m.Scheduler
		draw := sim.NewRand(scheduler.Seed(), "linux.resolver", sim.Mix(uint64(r.m.Addr), uint64(scheduler.Now())))
		draw.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	}
	return all
}

// hostsCalled returns the machines with a name in lower case. A machine's own name hides an alias, and both hide a group.
func (r resolver) hostsCalled(name string) (group []Host) {
	if name == "localhost" {
		return []Host{{Name: name, IP: loopback4, Addr: r.m.Addr}}
	}
	same := func(other string) bool { return other != "" && strings.EqualFold(name, other) }
	reverse := strings.HasSuffix(name, reverseZone)
	for _, h := range r.m.Hosts {
		if same(h.Name) || (reverse && name == h.reverseName()) {
			return []Host{h}
		}
	}
	for _, h := range r.m.Hosts {
		if slices.ContainsFunc(h.Aliases, same) {
			return []Host{h}
		}
		if same(h.Group) {
			group = append(group, h)
		}
	}
	return group
}

func (h *Host) reverseName() string {
	ip := h.IP.As4()
	return fmt.Sprintf("%d.%d.%d.%d%s", ip[3], ip[2], ip[1], ip[0], reverseZone)
}

// hostsFile returns the text of /etc/hosts.
func (m *Machine) hostsFile() string {
	var text strings.Builder
	text.WriteString("127.0.0.1 localhost\n")
	taken := map[string]bool{} // resolvers differ in what they make of several lines with one name
	add := func(h Host, name string) {
		if !taken[strings.ToLower(name)] && (!h.Unlisted || h.Addr == m.Addr) {
			fmt.Fprintln(&text, h.IP, name)
		}
		taken[strings.ToLower(name)] = true
	}
	for _, h := range m.Hosts {
		add(h, h.Name)
	}
	for _, h := range m.Hosts {
		for _, alias := range h.Aliases {
			add(h, alias)
		}
	}
	return text.String()
}
