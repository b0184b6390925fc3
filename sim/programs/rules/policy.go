package rules

import (
	"fmt"

	"github.com/lockstep-log/lockstep/checker/userprograms"
)

// Restart says after which exits of its own a server starts again, as in Compose. The zero value means after all.
type Restart struct {
	Never     bool `json:",omitzero"`
	OnFailure bool `json:",omitzero"` // not after the exit code 0
	Most      int  `json:",omitzero"` // with OnFailure, how often in a run; 0 for no limit
}

func (r Restart) String() string {
	switch {
	case r.Never:
		return "no"
	case r.Most > 0:
		return fmt.Sprint("on-failure:", r.Most)
	case r.OnFailure:
		return "on-failure"
	}
	return "always"
}

// StaysDown applies a server's policy to an end, and fails the run if that leaves the server dead. It must be called
// between Judge and Exit. The policy does not apply if a fault has struck the machine itself, such as a full disk:
// whoever repairs that also starts the server, as after an injected crash.
func (m *Machine) StaysDown(e End, policy Restart) bool {
	if policy == (Restart{}) || !m.GivesUp(e) || m.DiskIsBad() {
		return false
	}
	m.ends.own++
	if policy.OnFailure && e.Kind != Succeeded && (policy.Most == 0 || m.ends.own <= policy.Most) {
		return false
	}
	if e.IsExit() { // any other end has failed the run already
		m.violate(userprograms.Exit, fmt.Sprintf("stays down (restart: %v): it %s", policy, e.How), e)
	}
	m.restarts.held = true
	m.run.stuck = true
	m.Server.Hold() // only healing starts it again
	return true
}
