// Proxy stands in front of the machine "broker", and gives its answers the flaw that the argument names.
package main

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"hash/crc32"
	"io"
	"log"
	"net"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var flaw = os.Args[1]

func main() {
	listener, err := net.Listen("tcp", ":9092")
	check(err)
	for {
		client, err := listener.Accept()
		check(err)
		go func() {
			defer client.Close()
			broker, err := net.Dial("tcp", "broker:9092")
			if err != nil {
				return
			}
			defer broker.Close()
			for err == nil {
				err = relay(client, broker)
			}
		}()
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// relay passes on one request and its answer.
func relay(client, broker net.Conn) error {
	request, err := receive(client)
	if err != nil {
		return err
	}
	if flaw == "keeps-topics" && int16(binary.BigEndian.Uint16(request)) == kmsg.DeleteTopics.Int16() {
		request = bytes.ReplaceAll(request, []byte("scratch"), []byte("missing"))
	}
	if err := send(broker, request); err != nil {
		return err
	}
	answer, err := receive(broker)
	if err != nil {
		return err
	}
	response := kmsg.ResponseForKey(int16(binary.BigEndian.Uint16(request)))
	if response.Key() == kmsg.ApiVersions.Int16() {
		return send(client, answer)
	}
	response.SetVersion(int16(binary.BigEndian.Uint16(request[2:])))
	header := 4
	if response.IsFlexible() {
		header++
	}
	check(response.ReadFrom(answer[header:]))
	change(response)
	return send(client, response.AppendTo(slices.Clone(answer[:header])))
}

func receive(from net.Conn) ([]byte, error) {
	var size uint32
	if err := binary.Read(from, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	frame := make([]byte, size)
	_, err := io.ReadFull(from, frame)
	return frame, err
}

func send(to net.Conn, frame []byte) error {
	_, err := to.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...))
	return err
}

func change(response kmsg.Response) {
	switch r := response.(type) {
	case *kmsg.MetadataResponse:
		for i := range r.Brokers {
			r.Brokers[i].Host = "proxy"
		}
	case *kmsg.FindCoordinatorResponse:
		for i := range r.Coordinators {
			r.Coordinators[i].Host = "proxy"
		}
	case *kmsg.ProduceResponse:
		r.Brokers = nil
		for _, t := range r.Topics {
			for i := range t.Partitions {
				changeProduced(&t.Partitions[i])
			}
		}
	case *kmsg.FetchResponse:
		r.Brokers = nil
		for _, t := range r.Topics {
			for i := range t.Partitions {
				changeFetched(&t.Partitions[i])
			}
		}
	case *kmsg.OffsetFetchResponse:
		for _, t := range r.Groups[0].Topics {
			for i := range t.Partitions {
				changeCommitted(&t.Partitions[i])
			}
		}
	case *kmsg.DeleteTopicsResponse:
		if flaw == "keeps-topics" {
			r.Topics[0].ErrorCode = 0
		}
	case *kmsg.EndTxnResponse:
		if flaw == "never-fences" && (r.ErrorCode == kerr.ProducerFenced.Code || r.ErrorCode == kerr.InvalidProducerEpoch.Code) {
			r.ErrorCode = 0
		}
	}
}

func changeProduced(p *kmsg.ProduceResponseTopicPartition) {
	switch flaw {
	case "shifts-offsets":
		p.BaseOffset = max(p.BaseOffset-1, 0)
	case "never-acknowledges":
		p.ErrorCode = kerr.RequestTimedOut.Code
	}
}

func changeCommitted(p *kmsg.OffsetFetchResponseGroupTopicPartition) {
	switch flaw {
	case "invents-commits":
		p.Offset = max(p.Offset, 1)
	case "forgets-commits":
		p.Offset = -1
	}
}

func changeFetched(p *kmsg.FetchResponseTopicPartition) {
	if flaw == "shows-aborted" {
		p.AbortedTransactions = nil
	}
	if flaw == "never-delivers" {
		time.Sleep(100 * time.Millisecond) // the reader asks again at once
	}
	const control = 0x20
	rest := p.RecordBatches
	p.RecordBatches = []byte{}
	for len(rest) > 0 && flaw != "never-delivers" {
		var batch kmsg.RecordBatch
		check(batch.ReadFrom(rest))
		raw := rest[:12+batch.Length]
		rest = rest[len(raw):]
		if batch.Attributes&control == 0 {
			raw = encode(batch, changeRecords(decode(batch), batch.FirstOffset, time.Since(time.UnixMilli(batch.MaxTimestamp))))
		}
		p.RecordBatches = append(p.RecordBatches, raw...)
	}
}

// changeRecords returns what readers get of a batch.
func changeRecords(records []kmsg.Record, offset int64, age time.Duration) []kmsg.Record {
	first := &records[0]
	if first.Key == nil { // without its seals, the workload would not get to the other checks
		return records
	}
	switch flaw {
	case "truncates":
		first.Value = first.Value[:len(first.Value)-1]
	case "changes-keys":
		first.Key = []byte("other")
	case "drops-headers":
		first.Headers = nil
	case "doubles":
		records[len(records)-1] = *first
	case "reorders", "reverses-offsets":
		slices.Reverse(records)
	case "skips":
		if offset%2 == 0 && age < time.Second/2 {
			return nil
		}
	case "forgets":
		if offset%2 == 0 && age > time.Second/2 {
			return nil
		}
	}
	return records
}

// gzipped is the attribute of a batch with the only compression that the workload uses.
const gzipped = 1

func decode(batch kmsg.RecordBatch) []kmsg.Record {
	raw := batch.Records
	if batch.Attributes&gzipped != 0 {
		reader, err := gzip.NewReader(bytes.NewReader(raw))
		check(err)
		raw, err = io.ReadAll(reader)
		check(err)
	}
	records := make([]kmsg.Record, batch.NumRecords)
	for i := range records {
		check(records[i].ReadFrom(raw))
		size, n := binary.Varint(raw)
		raw = raw[n+int(size):]
	}
	return records
}

func encode(batch kmsg.RecordBatch, records []kmsg.Record) []byte {
	batch.Attributes &^= gzipped
	batch.NumRecords = int32(len(records))
	batch.Records = nil
	for i, r := range records {
		r.OffsetDelta = int32(i)
		if flaw == "reverses-offsets" {
			r.OffsetDelta = int32(len(records) - 1 - i)
		}
		r.Length = 0 // which takes one byte
		r.Length = int32(len(r.AppendTo(nil)) - 1)
		batch.Records = r.AppendTo(batch.Records)
	}
	raw := batch.AppendTo(nil)
	batch.Length = int32(len(raw) - 12)
	batch.CRC = int32(crc32.Checksum(raw[21:], crc32.MakeTable(crc32.Castagnoli)))
	return batch.AppendTo(nil)
}
