package metadata

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
)

// Given is a setting of a topic as somebody has given it: its name and its value in Kafka.
type Given struct{ Name, Value string }

// These are the limits of what a topic can store.
const (
	maxGiven     = 64 // settings
	maxGivenText = MaxText
)

// KafkasRetentionMs is Kafka's default for retention.ms, a week. A topic has this value if a Kafka
// client has created it without another one. Nobody has given it then, so it counts as a default,
// unless Topic.Given has it.
const KafkasRetentionMs = 7 * dayMs

// kafkasMaxMessage is Kafka's default for max.message.bytes: 1 MiB and 12 bytes. By default, nodes
// accept only 1 MiB, which is enough for clients with default settings. But tools that copy topics
// give Kafka's default. They must not fail because of 12 bytes, so the engine uses 1 MiB instead.
const kafkasMaxMessage = 1<<20 + 12

// Chosen is a setting that somebody chooses for a topic.
type Chosen struct {
	Given Given // in the form in which Kafka describes it
	// Setting is the value that the engine uses. It may be smaller than the given one. Its key is 0 if
	// Configs has no such setting.
	Setting Setting
}

// Choose reads a setting of a topic. It accepts every value that Kafka accepts, unless the value
// would promise something that the engine does not do. The error is an *Error with the code
// InvalidConfig.
func Choose(name, value string) (Chosen, error) {
	info := InfoOf(name)
	if info == nil {
		return Chosen{}, reject(InvalidConfig, "topics have no setting %q: the settings are %s", name, infoNames())
	}
	text, number, bad := info.read(value)
	if bad != nil {
		return Chosen{}, bad
	}
	c := Chosen{Given: Given{name, text}}
	switch info.Key {
	case 0:
		return c, nil
	case MinDirtyRatio:
	case CleanupPolicy:
		if text == "" {
			text = policyText(PolicyDelete) // Given keeps the empty text, see State.ConfigsOf
		}
		if number, bad = parsePolicy(text); bad != nil {
			return Chosen{}, bad
		}
	default:
		number = info.Key.nearest(number)
	}
	c.Setting = Setting{info.Key, number}
	if bad := c.Setting.check(maxBytes); bad != nil {
		return Chosen{}, bad
	}
	return c, nil
}

func infoNames() string {
	var names []string
	for i := range infos {
		if infos[i].HasEffect() {
			names = append(names, infos[i].Name)
		}
	}
	return strings.Join(names, ", ")
}

// nearest returns the value that the engine uses instead of a number that Kafka accepts. For
// example, the largest number of 64 bits stands for ever.
func (k Key) nearest(n int64) int64 {
	switch r := configRules[k]; {
	case r.forever && n < 0:
		return Forever
	case k == MaxMessageBytes && n == kafkasMaxMessage:
		return defaultMessage
	case k == MaxMessageBytes:
		return max(n, r.least) // larger batches than allowed must not be promised
	default:
		return min(max(n, r.least), r.most)
	}
}

// evident reports whether the value in Configs shows what was given, so that it need not be stored as
// a text.
func (c Chosen) evident() bool {
	return c.Setting.Key != 0 && c.Setting.Text() == c.Given.Value && c.Setting != Setting{RetentionMs, KafkasRetentionMs}
}

// Split returns the parts of a CreateTopic or AlterTopic command that choose these settings. It
// leaves out the text of a setting whose value shows what was given.
func Split(all []Chosen) (settings []Setting, given []Given) {
	for _, c := range all {
		if c.Setting.Key != 0 {
			settings = append(settings, c.Setting)
		}
		if !c.evident() {
			given = append(given, c.Given)
		}
	}
	slices.SortStableFunc(given, func(a, b Given) int { return cmp.Compare(a.Name, b.Name) })
	return settings, given
}

// AsGiven completes a command of a client that gives settings as numbers only. The numbers may be larger
// or smaller than those in Configs, as in Choose.
func AsGiven(c Command) Command {
	switch c := c.(type) {
	case CreateTopic:
		c.Configs, c.Given = asGiven(c.Configs, c.Given)
		return c
	case AlterTopic:
		c.Set, c.Given = asGiven(c.Set, c.Given)
		return c
	default:
		return c
	}
}

func asGiven(list []Setting, given []Given) ([]Setting, []Given) {
	list, given = slices.Clone(list), slices.Clone(given)
	for i, s := range list {
		name := s.Key.String()
		if s.Key == CleanupPolicy || s.Key == MinDirtyRatio || slices.ContainsFunc(given, func(g Given) bool { return g.Name == name }) {
			continue
		}
		if one, err := Choose(name, s.Text()); err == nil {
			list[i] = one.Setting
			if !one.evident() {
				given = append(given, one.Given)
			}
		}
	}
	slices.SortStableFunc(given, func(a, b Given) int { return cmp.Compare(a.Name, b.Name) })
	return list, given
}

// checkGiven checks the texts of a command or a topic. It does not check whether a setting exists,
// because programs of different versions must accept the same commands.
func checkGiven(list []Given) *Error {
	if len(list) > maxGiven {
		return reject(PolicyViolation, "%d settings, at most %d are allowed: leave some out", len(list), maxGiven)
	}
	for i, g := range list {
		switch {
		case i > 0 && g.Name <= list[i-1].Name:
			return reject(InvalidRequest, "%s is given twice: give it once", g.Name)
		case g.Name == "" || len(g.Name) > maxGivenText || len(g.Value) > maxGivenText:
			return reject(InvalidConfig, "the name %.20q or its value is empty or longer than %d bytes", g.Name, maxGivenText)
		}
	}
	return nil
}

// givenAfter returns the texts of a topic after a command has changed its settings.
func (t *Topic) givenAfter(c AlterTopic) []Given {
	gone := slices.Clone(c.Forget)
	for _, s := range c.Set {
		gone = append(gone, s.Key.String())
	}
	for _, k := range c.Unset {
		gone = append(gone, k.String())
	}
	for _, g := range c.Given {
		gone = append(gone, g.Name)
	}
	var next []Given
	for _, g := range t.Given {
		if !slices.Contains(gone, g.Name) {
			next = append(next, g)
		}
	}
	next = append(next, c.Given...)
	slices.SortFunc(next, func(a, b Given) int { return cmp.Compare(a.Name, b.Name) })
	return next
}

// text returns the text that was given for a setting, if the topic has stored one.
func (t *Topic) text(name string) (value string, ok bool) {
	i, ok := slices.BinarySearchFunc(t.Given, name, func(g Given, name string) int { return cmp.Compare(g.Name, name) })
	if !ok {
		return "", false
	}
	return t.Given[i].Value, true
}

// Described is a setting of a topic as clients see it.
type Described struct {
	*Info
	Value string
	Own   bool // somebody has given the topic this value, or a topic of a Kafka client would get another one
	// Standard is the value that the topic has if a Kafka client removes the setting.
	Standard string
}

// Describe returns all settings of a topic, ordered by name.
func (s *State) Describe(t *Topic) []Described {
	out := make([]Described, len(infos))
	for i := range infos {
		out[i] = s.settingOf(t, &infos[i])
	}
	return out
}

func (s *State) settingOf(t *Topic, info *Info) Described {
	d := Described{Info: info, Standard: info.Default}
	value, has := int64(0), false
	if info.Key != 0 {
		d.Standard = s.Default(info.Key).Text()
		value, has = t.Configs.Get(info.Key)
	}
	if info.Key == RetentionMs {
		// Tools copy only a topic's own settings, and the copy gets Kafka's default. So any other value is the
		// topic's own, also if it is the cluster's default.
		if !has {
			value = s.Default(RetentionMs).Value
			has = true
		}
		d.Standard = Setting{RetentionMs, KafkasRetentionMs}.Text()
	}
	d.Value = d.Standard
	if text, ok := t.text(info.Name); ok {
		d.Value, d.Own = text, true
	} else if has && (info.Key != RetentionMs || value != KafkasRetentionMs) {
		d.Value, d.Own = Setting{info.Key, value}.Text(), true
	}
	return d
}

// HasGiven reports whether a topic has stored a text.
func (s *State) HasGiven() bool {
	for t := range s.Topics() {
		if len(t.Given) > 0 {
			return true
		}
	}
	return false
}

// Timestamps says which timestamps the records of a topic have.
type Timestamps struct {
	// AppendTime means that records get the time at which the leader appends them.
	AppendTime bool
	// BeforeMs and AfterMs limit how far the producer's timestamps may be in the past and in the
	// future. They are -1 if the topic does not set them.
	BeforeMs, AfterMs int64
}

// Timestamps returns the topic's settings for timestamps.
func (t *Topic) Timestamps() Timestamps {
	kind, _ := t.text(timestampType)
	return Timestamps{kind == appendTime, t.number(timestampsBefore), t.number(timestampsAfter)}
}

// number returns the number that was given for a setting, or -1 if there is none.
func (t *Topic) number(name string) int64 {
	if text, ok := t.text(name); ok {
		if n, bad := InfoOf(name).number(text); bad == nil {
			return n
		}
	}
	return -1
}

func appendGiven(dst []byte, list []Given) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(list)))
	for _, g := range list {
		dst = appendText(appendText(dst, g.Name), g.Value)
	}
	return dst
}

func (r *reader) given() []Given {
	return list(r, maxList, func() Given { return Given{r.Text(maxText), r.Text(maxText)} })
}

// appendAllGiven encodes the texts of all topics that have some.
func appendAllGiven(s *State, dst []byte) []byte {
	var topics []*Topic
	for t := range s.Topics() {
		if len(t.Given) > 0 {
			topics = append(topics, t)
		}
	}
	dst = binary.AppendUvarint(dst, uint64(len(topics)))
	for _, t := range topics {
		dst = appendGiven(binary.AppendUvarint(dst, uint64(t.ID)), t.Given)
	}
	return dst
}

func (d *decoder) allGiven() {
	last := TopicID(0)
	for range d.Count(MaxPartitions) {
		id, given := TopicID(d.Uvarint()), d.given()
		t := d.t.TopicByID(id)
		d.need(t != nil && id > last && len(given) > 0, "the settings of topic %d follow those of topic %d", id, last)
		d.must(checkGiven(given))
		if d.Bad {
			return
		}
		next := *t
		next.Given, last = given, id
		d.t.putTopic(&next)
	}
}
