package schedule

import (
	"fmt"
	"maps"
	"slices"
)

// TopicSetting is a setting of topics, as Kafka's clients write it, that a schedule can give to the topics of the load.
type TopicSetting struct {
	Name   string
	Values []string
}

// topicSettings are sorted by name. Clients whose records have the true time must not notice any of them.
var topicSettings = []TopicSetting{
	{"message.timestamp.after.max.ms", []string{"3600000", "9223372036854775807"}},
	{"message.timestamp.before.max.ms", []string{"9223372036854775807"}},
	{"message.timestamp.type", []string{"CreateTime", "LogAppendTime"}},
	{"min.compaction.lag.ms", []string{"1000", "5000"}},
}

// TopicSettings returns the settings that Schedule.TopicSettings can have, with all their values.
func TopicSettings() []TopicSetting { return slices.Clone(topicSettings) }

func (s *Schedule) checkTopicSettings(c *fieldCheck) {
	for _, name := range slices.Sorted(maps.Keys(s.TopicSettings)) {
		i := slices.IndexFunc(topicSettings, func(t TopicSetting) bool { return t.Name == name })
		switch {
		case c.err != nil:
			return
		case !s.Managed:
			c.err = &fieldError{"topicSettings", "only the topics of a managed cluster have such settings"}
		case i < 0:
			c.err = &fieldError{"topicSettings", fmt.Sprintf("there is no setting %q", name)}
		default:
			c.oneOf("topicSettings."+name, s.TopicSettings[name], topicSettings[i].Values...)
		}
	}
}
