package adapter

import (
	"context"
	"time"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
)

// Fetch reads the committed records of one partition, beginning at an offset. record.RecordsFrom returns
// the records of the batches, and the next fetch begins at their record.End.
//
// As for Kafka's read_committed, the log seems to end before its first open transaction, also in the
// result's HighWatermark. The batches of aborted transactions have no records. Nodes of 0.8.0 cannot
// answer in this way: if a fetch from one of them reaches a transaction, the error matches ErrInput.
//
// The field r.ReadCommitted has no effect. Use Uncommitted to read all records.
func (c *Client) Fetch(
	ctx context.Context, r engine.FetchRequest, timeout time.Duration,
) (client.FetchResult, error) {
	return Reader{client: c}.Fetch(ctx, r, timeout)
}

// ListOffsets requests an offset of a partition. For the timestamp engine.Earliest, the result is the
// first offset. For engine.Latest, the result is the end of the log. For any other timestamp, the result
// is the offset of the first record with at least that timestamp, or -1 if there is no such record.
// As for Fetch, the log seems to end before its first open transaction.
func (c *Client) ListOffsets(
	ctx context.Context, topic string, partition int32, timestamp int64, timeout time.Duration,
) (client.ListOffsetsResult, error) {
	return Reader{client: c}.ListOffsets(ctx, topic, partition, timestamp, timeout)
}

// Reader reads partitions at one isolation level.
type Reader struct {
	client      *Client
	uncommitted bool
}

// Committed returns a reader that sees what the client's own methods see.
func (c *Client) Committed() Reader { return Reader{client: c} }

// Uncommitted returns a reader that also sees the records of open and aborted transactions.
func (c *Client) Uncommitted() Reader { return Reader{client: c, uncommitted: true} }

// Fetch is like Client.Fetch, at the reader's isolation level.
func (r Reader) Fetch(
	ctx context.Context, request engine.FetchRequest, timeout time.Duration,
) (client.FetchResult, error) {
	request.ReadCommitted = !r.uncommitted
	result, err := run(ctx, r.client, func(done func(client.FetchResult)) {
		r.client.client.Fetch(request, timeout, done)
	})
	if err == nil && result.Err == rpc.CannotReadCommitted {
		err = inputf("%s/%d has a transaction at offset %d, and node %d is too old to tell whether it is committed; "+
			"upgrade the node, or read aborted records, too, with --uncommitted (in Go: Client.Uncommitted)",
			request.Topic, request.Partition, request.Offset, result.Node)
	}
	return result, requestError(request.Topic, request.Partition, result.Outcome, err)
}

// ListOffsets is like Client.ListOffsets, at the reader's isolation level.
func (r Reader) ListOffsets(
	ctx context.Context, topic string, partition int32, timestamp int64, timeout time.Duration,
) (client.ListOffsetsResult, error) {
	request := engine.ListOffsetsRequest{
		Topic: topic, Partition: partition, Timestamp: timestamp, ReadCommitted: !r.uncommitted,
	}
	result, err := run(ctx, r.client, func(done func(client.ListOffsetsResult)) {
		r.client.client.AskOffset(request, timeout, done)
	})
	return result, requestError(topic, partition, result.Outcome, err)
}
