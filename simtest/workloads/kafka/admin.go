package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// admin sends the requests that change topics. It repeats none, so an acknowledged request has no copy still under way.
type admin struct {
	client  *kgo.Client
	refused map[string]bool
}

// refusals are the errors that say that a broker does not offer an operation.
var refusals = []error{
	kerr.UnsupportedVersion, kerr.InvalidRequest, kerr.InvalidConfig, kerr.PolicyViolation, kerr.TopicDeletionDisabled,
	kerr.TopicAuthorizationFailed, kerr.ClusterAuthorizationFailed,
}

// try carries out an operation unless it was refused before, and reports whether it has succeeded.
func (a *admin) try(operation string, do func(context.Context) error) bool {
	if a.refused[operation] {
		return false
	}
	err := load.Try(do)
	if i := slices.IndexFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) }); i >= 0 {
		a.refused[operation] = true
		expect.Skipped(operation, refusals[i].Error())
	}
	return !failed(operation, err)
}

// send tries a request. The detail tells it from others of its kind that a broker may treat differently.
func (a *admin) send(request kmsg.Request, detail string) bool {
	return a.try(kmsg.NameForKey(request.Key())+detail, func(ctx context.Context) error {
		versions, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, a.client)
		if err != nil {
			return err
		}
		offered := slices.ContainsFunc(versions.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == request.Key() })
		if versions.ErrorCode == 0 && !offered {
			return kerr.UnsupportedVersion
		}
		response, err := a.client.Request(ctx, request)
		if err != nil {
			return err
		}
		return errorOf(response)
	})
}

// errorOf returns the error in the answer to a request for one topic.
func errorOf(response kmsg.Response) error {
	code := kerr.UnknownServerError.Code
	switch r := response.(type) {
	case *kmsg.DeleteTopicsResponse:
		for _, t := range r.Topics {
			code = t.ErrorCode
		}
	case *kmsg.CreatePartitionsResponse:
		for _, t := range r.Topics {
			code = t.ErrorCode
		}
	case *kmsg.IncrementalAlterConfigsResponse:
		for _, t := range r.Resources {
			code = t.ErrorCode
		}
	case *kmsg.DeleteRecordsResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				code = p.ErrorCode
			}
		}
	case *kmsg.ElectLeadersResponse:
		code = r.ErrorCode
	}
	return kerr.ErrorForCode(code)
}

func (a *admin) deleteTopic(name string) bool {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.TopicNames = []string{name}
	request.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}
	return a.send(request, "")
}

func (a *admin) grow(name string, partitions int) bool {
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: name, Count: int32(partitions)}}
	return a.send(request, "")
}

func (a *admin) configure(name, key, value string) {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: &value}},
	}}
	a.send(request, " of "+key)
}

func (a *admin) deleteRecords(name string, partition int32, before int64) {
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{
		Topic: name, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: partition, Offset: before}},
	}}
	a.send(request, "")
}

// lacks returns an error if a broker lists one of the topics.
func (a *admin) lacks(ctx context.Context, names []string) error {
	response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, a.client)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		if t.Topic != nil && slices.Contains(names, *t.Topic) {
			return fmt.Errorf("the topic %s exists", *t.Topic)
		}
	}
	return nil
}
