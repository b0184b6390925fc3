package protocols

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/net/http2/hpack"
)

func be32(n int) string { return string(binary.BigEndian.AppendUint32(nil, uint32(n))) }
func le32(n int) string { return string(binary.LittleEndian.AppendUint32(nil, uint32(n))) }

func h2(kind, flags byte, stream int, payload string) string {
	return be32(len(payload))[1:] + string([]byte{kind, flags}) + be32(stream) + payload
}

func http2Dialogues() map[string][]write {
	var buffer bytes.Buffer
	encoder := hpack.NewEncoder(&buffer)
	headers := func(path, contentType string) string {
		buffer.Reset()
		for _, field := range []hpack.HeaderField{{Name: ":method", Value: "POST"}, {Name: ":path", Value: path}, {Name: "content-type", Value: contentType}} {
			_ = encoder.WriteField(field)
		}
		return buffer.String()
	}
	put := headers("/etcdserverpb.KV/Put", "application/grpc+proto")
	indexed := headers("/etcdserverpb.KV/Put", "application/grpc+proto")
	order := headers("/orders/7?x=1", "text/plain")
	return map[string][]write{"streams": {
		server(h2(4, 0, 0, "")),
		client(http2Preface+h2(4, 0, 0, "")+h2(frameHeaders, 0, 1, put[:5])+h2(frameContinuation, flagEndHeaders, 1, put[5:])+h2(frameData, 0, 1, "a"), "KV/Put"),
		client(h2(frameHeaders, flagEndHeaders|flagPadded|flagPriority, 3, "\x02prior"+indexed+"\x00\x00")+h2(frameHeaders, flagEndHeaders, 5, order), "KV/Put", "POST /orders/*"),
		server(h2(8, 0, 1, be32(1))+h2(frameHeaders, 5, 5, "\x88")+h2(frameHeaders, 4, 1, "\x88")+h2(frameData, 0, 1, "a"), "=POST /orders/*", "=KV/Put"),
		client(h2(frameData, 0, 1, "b")+h2(frameHeaders, 5, 1, ""), "KV/Put (more)"),
		server(h2(frameData, 0, 1, "b")+h2(frameHeaders, 5, 1, "")+h2(frameReset, 0, 3, be32(7))+h2(frameGoAway, 0, 0, ""), "=KV/Put (more)", "=KV/Put", "GOAWAY"),
	}}
}

// pg frames messages whose first byte is their type.
func pg(messages ...string) string {
	var all strings.Builder
	for _, m := range messages {
		all.WriteString(m[:1] + be32(len(m)+3) + m[1:])
	}
	return all.String()
}

func pgSession(writes ...write) []write {
	return append([]write{
		client(be32(8)+be32(postgresSSL), "SSLRequest"), server("N", "=SSLRequest"),
		client(be32(17)+be32(3<<16)+"user\x00me\x00\x00", "login"), server(pg("R"), "=login"),
		client(pg("psecret"), "login"), server(pg("R", "S", "K", "ZI"), "=login"),
	}, writes...)
}

var postgresDialogues = map[string][]write{
	"prepared statements": pgSession(
		client(pg("Ps\x00update orders set a=$1\x00", "DSs\x00", "H"), "PREPARE UPDATE orders"),
		server(pg("1", "t", "n"), "=PREPARE UPDATE orders"),
		client(pg("P\x00begin\x00", "B\x00\x00", "E\x00", "B\x00s\x00", "DP\x00", "E\x00", "S"), "BEGIN", "UPDATE orders"),
		server(pg("N")),
		server(pg("1", "2", "C", "2", "n", "C", "ZT"), "=BEGIN", "=UPDATE orders"),
		client(pg("B\x00s\x00", "E\x00", "B\x00\x00", "E\x00", "S", "Qrollback\x00"), "UPDATE orders", "BEGIN", "ROLLBACK"),
		server(pg("2", "ESERROR", "ZE", "C", "ZI"), "=UPDATE orders", "=ROLLBACK"),
		server(pg("Ajobs", "ESFATAL"), "notification", "FATAL"),
	),
	"copy": pgSession(
		client(pg("P\x00copy t from stdin\x00", "B\x00\x00", "E\x00", "S"), "COPY t"), server(pg("1", "2", "G"), "=COPY t"),
		client(pg("d1", "d2", "c", "S"), "COPY t (more)", "COPY t (end)"), server(pg("C", "ZI"), "=COPY t (end)"),
		client(pg("Qcopy u from stdin\x00", "d1", "c"), "COPY u", "COPY u (end)"), server(pg("G", "C", "ZI"), "=COPY u", "=COPY u (end)"),
		client(pg("Qcommit\x00"), "COMMIT"), server(pg("C", "ZI"), "=COMMIT"),
	),
	"standby": pgSession(
		client(pg("QSTART_REPLICATION 0/3000000\x00"), "START_REPLICATION"),
		server(pg("W", "dw", "dk"), "=START_REPLICATION", "WAL data", "keepalive"),
		client(pg("dr"), "standby status"),
	),
	"SSLRequest": {client(be32(8)+be32(postgresSSL), "SSLRequest"), server("S", "=SSLRequest"), client("\x16\x03", "?"), server("\x16\x03", "?")},
}

func my(sequence int, body string) string { return le32(len(body)|sequence<<24) + body }

func mySession(capabilities int, writes ...write) []write {
	return append([]write{
		server(my(0, "\x0a8.4.0\x00"+strings.Repeat("\xff", 40)), "greeting"),
		client(my(1, le32(capabilities)+"root"), "login"),
	}, writes...)
}

var mysqlDialogues = map[string][]write{
	"statements": mySession(capabilityAttributes,
		server(my(2, "\x01\x03")+my(3, "\x00"), "=login"),
		client(my(0, "\x03\x00\x01select * from `orders`"), "SELECT orders"), server(my(1, "\x01")+my(2, "def")+my(3, "\xfe"), "=SELECT orders"),
		client(my(0, "\x16delete from t")+my(0, "\x17"+le32(-1)), "PREPARE DELETE t", "DELETE t"),
		server(my(1, "\x00"+le32(7))+my(1, "\x00"), "=PREPARE DELETE t", "=DELETE t"),
		client(my(0, "\x19"+le32(6))+my(0, "\x17"+le32(7)), "DEALLOCATE", "DELETE t"), server(my(1, "\xff"), "=DELETE t"),
		client(my(0, "\x03\x00\x01load data local"), "LOAD"), server(my(1, "\xfbfile"), "=LOAD"),
		client(my(255, "a")+my(0, "\x01")+my(1, ""), "LOAD (end)"), server(my(2, "\x00"), "=LOAD (end)"),
		server(my(0, "\xffidle"), "ERROR"),
	),
	"binlog": mySession(0, server(my(2, "\x00"), "=login"), client(my(0, "\x12"), "BINLOG DUMP"),
		server(my(1, "\x00a")+my(2, "\x00b"), "=BINLOG DUMP", "binlog event"), client(my(0, "\xef"), "binlog ack")),
	"compression": mySession(capabilityCompression, server(my(2, "\x00"), "=login"), client(my(0, "\x0e"), "?")),
	"encryption":  mySession(capabilitySSL, client("\x16\x03\x01", "?")),
}

// resp encodes the words of each command as an array.
func resp(commands ...string) string {
	var all strings.Builder
	for _, command := range commands {
		words := strings.Fields(command)
		fmt.Fprintf(&all, "*%d\r\n", len(words))
		for _, word := range words {
			fmt.Fprintf(&all, "$%d\r\n%s\r\n", len(word), word)
		}
	}
	return all.String()
}

var redisDialogues = map[string][]write{
	"pipeline": {
		client(resp("auth secret", "config get dir", "get key", "lrange key 0 1"), "AUTH", "CONFIG GET", "GET", "LRANGE"),
		server("+OK\r\n|1\r\n+a\r\n+b\r\n%1\r\n+a\r\n*1\r\n_\r\n>"+resp("invalidate key")[1:]+"$-1\r\n"+resp("message x"), "=AUTH", "=CONFIG GET", "invalidate", "=GET", "=LRANGE"),
		client(resp("client reply skip", "incr a", "ping"), "CLIENT REPLY SKIP", "INCR", "PING"), server("+PONG\r\n", "=PING"),
	},
	"subscription": {
		client(resp("subscribe a b", "ping"), "SUBSCRIBE", "PING"),
		server(strings.Repeat("*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n", 2)+resp("message a x", "pong"), "=SUBSCRIBE", "message", "=PING"),
	},
	"replica": {
		client(resp("psync ? -1"), "PSYNC"),
		server("\n+FULLRESYNC a 0\r\n\n$5\r\nREDIS"+resp("set a b"), "=PSYNC", "snapshot", "SET"),
		client("\n"+resp("replconf ack 1"), "REPLCONF ACK"), server(resp("ping"), "PING"),
	},
	"diskless replica": {
		client(resp("sync"), "SYNC"),
		server("$EOF:"+strings.Repeat("a", 40)+"\r\n"+strings.Repeat("REDIS", 50)+strings.Repeat("a", 40)+resp("del a"), "snapshot", "DEL"),
	},
}

func kafkaFrame(request kmsg.Request, correlation int32) string {
	return string(kmsg.NewRequestFormatter(kmsg.FormatterClientID("shop")).AppendRequest(nil, request, correlation))
}

var kafkaDialogues = map[string][]write{"acks=0": {
	client(kafkaFrame(new(kmsg.MetadataRequest), 1)+kafkaFrame(new(kmsg.ProduceRequest), 2)+kafkaFrame(&kmsg.FetchRequest{Version: 13}, 3), "Metadata", "Produce", "Fetch"),
	server(be32(6)+be32(1)+"ab"+be32(4)+be32(3), "=Metadata", "=Fetch"),
}}

var unknownDialogues = map[string][]write{
	"TLS":        {client("\x16\x03\x01", "?"), server("\x16", "?")},
	"lines":      {client("GET key\n", "?"), server("value\n", "?")},
	"words":      {client("PING", "?"), server("PONG", "?")},
	"NATS":       {server("INFO {}\r\n", "?"), client("CONNECT {}\r\n", "?")},
	"ZooKeeper":  {client(be32(44)+strings.Repeat("\x00", 44), "?")},
	"tiny frame": {client(be32(2)+"hi", "?"), server(be32(0), "?")},
	"undecided":  {client("\x00"), server("\x00", "?"), client("\x00", "?")},
}

func TestHTTP2(t *testing.T)    { checkDialogues(t, http2Dialogues()) }
func TestPostgres(t *testing.T) { checkDialogues(t, postgresDialogues) }
func TestMySQL(t *testing.T)    { checkDialogues(t, mysqlDialogues) }
func TestRedis(t *testing.T)    { checkDialogues(t, redisDialogues) }
func TestKafka(t *testing.T)    { checkDialogues(t, kafkaDialogues) }
func TestUnknown(t *testing.T)  { checkDialogues(t, unknownDialogues) }

func TestKafkaAPIs(t *testing.T) {
	for key, name := range kafkaAPIs {
		if want := kmsg.NameForKey(int16(key)); !strings.EqualFold(name, want) {
			t.Errorf("key %d is %s, want %s", key, name, want)
		}
	}
}
