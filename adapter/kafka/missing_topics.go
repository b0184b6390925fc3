package kafka

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Clients ask for a missing topic several times a second, and may ask for any number of names. So the log
// has each name at most once in missingPeriod, and at most missingNames names.
const (
	missingPeriod = time.Minute
	missingNames  = 10
)

// missingTopics logs the topics that clients ask for in vain. It must only be used on the event loop.
type missingTopics struct {
	log *slog.Logger
	now func() time.Duration
	// Clients that only look whether a topic exists have a limit of their own, so that they cannot crowd
	// out the warnings.
	wanted, lookedFor loggedNames
}

type loggedNames struct {
	until   time.Duration // end of the present period
	names   []string      // logged in this period
	omitted int           // requests for other names since the last line
}

func (l *missingTopics) add(m kafka.MissingTopic) {
	logged, level := &l.lookedFor, slog.LevelInfo
	if m.Wanted {
		logged, level = &l.wanted, slog.LevelWarn
	}
	if now := l.now(); now >= logged.until {
		logged.until, logged.names = now+missingPeriod, nil
	}
	switch name := shortened(m.Name); {
	case slices.Contains(logged.names, name):
	case len(logged.names) == missingNames:
		logged.omitted++
	default:
		logged.names = append(logged.names, strings.Clone(name))
		details := []any{"topic", name, "reason", m.Reason, "client", m.Host, "clientID", shortened(m.Client)}
		if m.Principal != "" {
			details = append(details, "user", shortened(m.Principal))
		}
		if logged.omitted > 0 {
			details = append(details, "othersSinceTheLastMessage", logged.omitted)
		}
		logged.omitted = 0
		l.log.Log(context.Background(), level, "a Kafka client has asked for a topic that does not exist and is not created", details...)
	}
}

// shortened cuts off a client's text after the length of the longest valid name of a topic.
func shortened(text string) string {
	if len(text) <= metadata.MaxTopicName {
		return text
	}
	return strings.ToValidUTF8(text[:metadata.MaxTopicName], "") + "..."
}
