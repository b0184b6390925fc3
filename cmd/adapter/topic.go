package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func topicCommand() *cobra.Command {
	return group("topic", "Create, show and change topics",
		topicCreateCommand(), topicListCommand(), topicDescribeCommand(), topicAlterCommand(), topicDeleteCommand(), topicAddPartitionsCommand())
}

func topicCreateCommand() *cobra.Command {
	var partitions, replicas int32
	var unreplicated bool
	var settings, place []string
	cmd := administer("create NAME", "Create a topic", `Create a topic.

The cluster chooses the nodes of the replicas and spreads them over racks, unless
--place names them.

With --unreplicated, each partition has a single copy and no raft group. It is
faster, but it cannot move to another node, and its records are lost if the disk
of that node is lost.

Settings that are not given have the cluster's defaults. The settings are:

`+settingList(), cobra.ExactArgs(1),
		func(ctx context.Context, a *administration, args []string) error {
			if a.given("partitions") && partitions < 1 || a.given("replicas") && replicas < 1 {
				return usage{fmt.Errorf("topic create: --partitions and --replicas must be at least 1; leave them out for the defaults")}
			}
			c := metadata.CreateTopic{Name: args[0], Partitions: partitions, Factor: replicas, Unreplicated: unreplicated}
			chosen, err := parseEach(settings, parseSetting)
			if err != nil {
				return err
			}
			c.Configs, c.Given = metadata.Split(chosen)
			if c.Placement, err = parsePlacement(place); err != nil {
				return err
			}
			switch {
			case len(place) > 0 && (partitions != 0 || replicas != 0):
				return usage{fmt.Errorf("topic create: --place determines the number of partitions and replicas; leave out --partitions and --replicas")}
			case len(place) == 0:
				c.Partitions = max(c.Partitions, 1)
			}
			if err := a.CreateTopic(ctx, c); err != nil {
				return err
			}
			return a.reportSize(ctx, args[0])
		})
	f := cmd.Flags()
	f.Int32VarP(&partitions, "partitions", "p", 0, "number of `partitions` (default 1)")
	f.Int32VarP(&replicas, "replicas", "r", 0, "number of `replicas` of each partition (default: 3, or the number of nodes if there are fewer)")
	f.BoolVar(&unreplicated, "unreplicated", false, "keep a single copy of each partition, without raft")
	f.StringArrayVar(&settings, "set", nil, "set a topic setting, `KEY=VALUE`, as in retention.ms=7d; may be repeated")
	f.StringArrayVar(&place, "place", nil, "`nodes` of a partition, as in 2,3,1, the preferred leader first; repeat it for each partition")
	return cmd
}

// reportSize prints how many partitions and replicas a topic has.
func (a *administration) reportSize(ctx context.Context, name string) error {
	s, t, err := a.topic(ctx, name)
	if err != nil {
		return err
	}
	info := adapter.DescribeTopic(s, t)
	return a.report(info, "topic %s has %s", t.Name, describeSize(&info))
}

func describeSize(t *adapter.TopicInfo) string {
	partitions := plural(t.Partitions, "partition")
	switch {
	case t.Unreplicated:
		return partitions + ", unreplicated"
	case t.MostReplicas > 0:
		return fmt.Sprintf("%s, %d to %d replicas each", partitions, t.Replicas, t.MostReplicas)
	default:
		return fmt.Sprintf("%s, %s each", partitions, plural(t.Replicas, "replica"))
	}
}

func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

func topicListCommand() *cobra.Command {
	return administer("list", "List the topics", "", cobra.NoArgs,
		func(ctx context.Context, a *administration, _ []string) error {
			s, err := a.Cluster(ctx)
			if err != nil {
				return err
			}
			all := []adapter.TopicInfo{}
			for t := range s.Topics() {
				all = append(all, adapter.DescribeTopic(s, t))
			}
			slices.SortStableFunc(all, func(a, b adapter.TopicInfo) int { return strings.Compare(a.Name, b.Name) })
			return a.print(all, func(w io.Writer) {
				fmt.Fprintln(w, "TOPIC\tPARTITIONS\tREPLICAS\tSETTINGS")
				for i := range all {
					note := ""
					if all[i].Deleting {
						note = " (being deleted)"
					}
					copies := strconv.Itoa(all[i].Replicas)
					if most := all[i].MostReplicas; most > 0 {
						copies += "-" + strconv.Itoa(most)
					}
					if all[i].Unreplicated {
						copies += " (unreplicated)"
					}
					fmt.Fprintf(w, "%s\t%d\t%s\t%s\n", all[i].Name+note, all[i].Partitions, copies, ownSettings(&all[i]))
				}
			})
		})
}

// ownSettings formats the topic's own settings (see metadata.Described).
func ownSettings(t *adapter.TopicInfo) string {
	var pairs []string
	for _, name := range t.Set {
		pairs = append(pairs, name+"="+strings.ReplaceAll(showSetting(name, t.Values[name]), " ", ""))
	}
	return strings.Join(pairs, " ")
}

// description is the JSON output of "topic describe".
type description struct {
	adapter.TopicInfo
	Placement []adapter.PlacementInfo `json:"placement"`
	// Notes says for some settings why their value does not apply.
	Notes map[string]string `json:"notes,omitempty"`
}

func topicDescribeCommand() *cobra.Command {
	return administer("describe NAME", "Show a topic's settings and partitions", "", cobra.ExactArgs(1),
		func(ctx context.Context, a *administration, args []string) error {
			s, t, err := a.topic(ctx, args[0])
			if err != nil {
				return err
			}
			live := a.Status(ctx)
			d := description{TopicInfo: adapter.DescribeTopic(s, t), Placement: adapter.DescribePartitions(s, t, &live)}
			d.Notes = limitsOfSettings(t, &d.TopicInfo, live.MaxBatchBytes)
			return a.print(&d, func(w io.Writer) {
				fmt.Fprintf(w, "%s: %s\n\nSETTING\tVALUE\t\n", t.Name, describeSize(&d.TopicInfo))
				for _, name := range slices.Sorted(maps.Keys(d.Values)) {
					note := d.Notes[name]
					if note == "" && !slices.Contains(d.Set, name) {
						note = "default"
					}
					fmt.Fprintf(w, "%s\t%s\t%s\n", name, showSetting(name, d.Values[name]), note)
				}
				fmt.Fprintln(w)
				printPlacement(w, s, d.Placement)
			})
		})
}

func topicAlterCommand() *cobra.Command {
	var set, unset []string
	cmd := administer("alter NAME", "Change a topic's settings", `Change a topic's settings. Examples of values are 64MiB, 7d and forever.

The settings are:

`+settingList(), cobra.ExactArgs(1),
		func(ctx context.Context, a *administration, args []string) error {
			c := metadata.AlterTopic{Name: args[0]}
			chosen, err := parseEach(set, parseSetting)
			if err != nil {
				return err
			}
			c.Set, c.Given = metadata.Split(chosen)
			for _, name := range unset {
				info := metadata.InfoOf(name)
				switch {
				case info == nil:
					return usage{fmt.Errorf("--unset %s: the keys are %s", name, settingNames())}
				case info.Key != 0:
					c.Unset = append(c.Unset, info.Key)
				default:
					c.Forget = append(c.Forget, name)
				}
			}
			if len(set)+len(unset) == 0 {
				return usage{fmt.Errorf("topic alter: use --set KEY=VALUE or --unset KEY; the keys are %s", settingNames())}
			}
			if _, err := a.Do(ctx, c); err != nil {
				return err
			}
			s, t, err := a.topic(ctx, args[0])
			if err != nil {
				return err
			}
			info := adapter.DescribeTopic(s, t)
			own := ownSettings(&info)
			if own == "" {
				own = "the cluster's defaults"
			}
			return a.report(info, "topic %s has %s", t.Name, own)
		})
	cmd.Flags().StringArrayVar(&set, "set", nil, "change a setting, `KEY=VALUE`; may be repeated")
	cmd.Flags().StringArrayVar(&unset, "unset", nil, "return the setting `KEY` to the cluster's default; may be repeated")
	return cmd
}

func topicDeleteCommand() *cobra.Command {
	return administer("delete NAME", "Delete a topic and all its records", "", cobra.ExactArgs(1),
		func(ctx context.Context, a *administration, args []string) error {
			s, t, err := a.topic(ctx, args[0])
			if err != nil {
				return err
			}
			if _, err := a.Do(ctx, metadata.DeleteTopic{Name: t.Name, ID: t.ID}); err != nil {
				return err
			}
			info := adapter.DescribeTopic(s, t)
			info.Deleting = true
			return a.report(info, "topic %s is deleted; its nodes remove the files", t.Name)
		})
}

func topicAddPartitionsCommand() *cobra.Command {
	var place []string
	cmd := administer("add-partitions NAME TOTAL", "Add partitions to a topic", `Add partitions to a topic, so that it has TOTAL partitions. They get as many
replicas as partition 0.

Records with the same key may go to another partition afterwards, because the
partition of a key depends on the number of partitions.`, cobra.ExactArgs(2),
		func(ctx context.Context, a *administration, args []string) error {
			total, err := strconv.ParseInt(args[1], 10, 32)
			if err != nil || total < 1 {
				return usage{fmt.Errorf("TOTAL %q is not a number of partitions", args[1])}
			}
			c := metadata.AddPartitions{Name: args[0], Total: int32(total)}
			if c.Placement, err = parsePlacement(place); err != nil {
				return err
			}
			if err := a.AddPartitions(ctx, c); err != nil {
				return err
			}
			return a.reportSize(ctx, args[0])
		})
	cmd.Flags().StringArrayVar(&place, "place", nil, "`nodes` of a new partition, as in 2,3,1; repeat it for each new partition")
	return cmd
}
