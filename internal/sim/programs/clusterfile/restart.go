package clusterfile

import (
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/sim/programs"
)

// restart reads a restart policy, which has the words of Compose.
func (r *reader) restart(n *yaml.Node) programs.Restart {
	if n == nil {
		return programs.Restart{}
	}
	word := r.word(n, "restart")
	count, limited := strings.CutPrefix(word, "on-failure:")
	most, err := strconv.Atoi(count)
	switch {
	case word == "always" || word == "unless-stopped":
	case word == "no":
		return programs.Restart{Never: true}
	case word == "on-failure":
		return programs.Restart{OnFailure: true}
	case limited && err == nil && most >= 0:
		return programs.Restart{OnFailure: true, Most: most}
	default:
		r.fail(n, "restart cannot be %q; write always, no, on-failure, or a limit as in on-failure:3", word)
	}
	return programs.Restart{}
}
