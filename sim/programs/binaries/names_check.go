package binaries

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// dottedNumbers matches an IPv4 address, or all of something longer that contains one.
var dottedNumbers = regexp.MustCompile(`\d+(\.\d+){3,}`)

// CheckAddresses returns an error if seeds may give a server a new address, but its first one is written where no
// program could learn the new one. The failures would be the fault of the cluster file.
func (t *Trial) CheckAddresses() error {
	if !slices.Contains(t.Faults, schedule.NewAddress) {
		return nil
	}
	moving := map[string]string{} // the names by the addresses
	for i, m := range t.Cluster.Servers {
		if m.allows(schedule.NewAddress) {
			moving[ServerIP(i+1).String()] = m.Name
		}
	}
	for _, m := range slices.Concat(t.Cluster.Servers, t.Cluster.Clients) {
		texts := slices.Clone(m.Prepare)
		for _, f := range m.Files {
			texts = append(texts, string(f.Data))
		}
		onDisk := len(texts) // in the further texts, a machine's own address is kept up to date
		texts = append(texts, m.Ready...)
		if m.Suite != nil {
			texts = append(texts, m.Suite.Reset...)
		}
		for _, v := range m.Versions {
			texts = slices.Concat(texts, v.Args, v.Env)
		}
		for i, text := range texts {
			for _, ip := range dottedNumbers.FindAllString(text, -1) {
				if owner := moving[ip]; owner != "" && (owner != m.Name || i < onDisk) {
					return fmt.Errorf("%s would keep %s after %s has moved %s; write ${name} in place of the address, "+
						"or give that server's group faults without this kind", m.Name, ip, schedule.NewAddress, owner)
				}
			}
		}
	}
	return nil
}
