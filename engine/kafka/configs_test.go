package kafka_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func settingsOf(t *testing.T, n *metadataNode, topic string) []kmsg.DescribeConfigsResponseResourceConfig {
	t.Helper()
	r := kmsg.NewPtrDescribeConfigsRequest()
	r.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic},
	}
	return ask[*kmsg.DescribeConfigsResponse](t, n, r).Resources[0].Configs
}

// TestACopyOfATopicHasAllItsSettings does what MirrorMaker does to a topic that no Kafka client has created.
func TestACopyOfATopicHasAllItsSettings(t *testing.T) {
	n := newMetadataNode(t)
	original := settingsOf(t, n, "a")
	create := creation("copy")
	for _, c := range original {
		if c.Source != kmsg.ConfigSourceDefaultConfig {
			own := kmsg.CreateTopicsRequestTopicConfig{Name: c.Name, Value: c.Value}
			create.Topics[0].Configs = append(create.Topics[0].Configs, own)
		}
	}
	if made := ask[*kmsg.CreateTopicsResponse](t, n, create).Topics[0]; made.ErrorCode != 0 {
		t.Fatal(*made.ErrorMessage)
	}
	for i, c := range settingsOf(t, n, "copy") {
		if *c.Value != *original[i].Value {
			t.Errorf("%s is %s in the copy, and %s in the original", c.Name, *c.Value, *original[i].Value)
		}
	}
}

func TestATopicKeepsItsRecordsForEverUntilTheSettingIsDeleted(t *testing.T) {
	n := newMetadataNode(t)
	expect := func(value string, source kmsg.ConfigSource) {
		t.Helper()
		for _, c := range settingsOf(t, n, "a") {
			if c.Name == "retention.ms" && (*c.Value != value || c.Source != source) {
				t.Errorf("retention.ms is %s from %v, want %s from %v", *c.Value, c.Source, value, source)
			}
		}
	}
	replace := kmsg.NewPtrAlterConfigsRequest()
	replace.Resources = []kmsg.AlterConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "a"},
	}
	ask[*kmsg.AlterConfigsResponse](t, n, replace)
	expect("-1", kmsg.ConfigSourceDynamicTopicConfig)
	ask[*kmsg.IncrementalAlterConfigsResponse](t, n, removal("a", "retention.ms"))
	expect("604800000", kmsg.ConfigSourceDefaultConfig)
}

// removal returns a request that deletes settings of a topic.
func removal(topic string, names ...string) *kmsg.IncrementalAlterConfigsRequest {
	one := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}
	for _, name := range names {
		c := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Op: kmsg.IncrementalAlterConfigOpDelete}
		one.Configs = append(one.Configs, c)
	}
	return &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{one}}
}
