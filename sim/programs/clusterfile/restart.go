package clusterfile

import (
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/sim/programs/rules"
)

// restart reads a restart policy, which has the words of Compose.
func (r *reader) restart(n *yaml.Node) rules.Restart {
	if n == nil {
		return rules.Restart{}
	}
	word := r.word(n, "restart")
	count, limited := strings.CutPrefix(word, "on-failure:")
	most, err := strconv.Atoi(count)
	switch {
	case word == "always" || word == "unless-stopped":
	case word == "no":
		return rules.Restart{Never: true}
	case word == "on-failure":
		return rules.Restart{OnFailure: true}
	case limited && err == nil && most >= 0:
		return rules.Restart{OnFailure: true, Most: most}
	default:
		r.fail(n, "restart cannot be %q; write always, no, on-failure, or a limit as in on-failure:3", word)
	}
	return rules.Restart{}
}
