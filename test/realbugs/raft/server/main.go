// Server replicates a map with hashicorp/raft, and offers the library's interface with net/rpc.
package main

import (
	"context"
	"errors"
	"flag"
	"log"
	"net"
	"net/rpc"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

var (
	id            = flag.String("id", "", "`name` of this server")
	servers       = flag.String("servers", "", "all servers, as `name=ip:port,...`")
	listen        = flag.String("listen", "localhost:8080", "`address` for clients")
	dir           = flag.String("dir", "data", "`directory` for the log and the snapshots")
	timeout       = flag.Duration("timeout", time.Second, "HeartbeatTimeout and ElectionTimeout")
	commitTimeout = flag.Duration("commit-timeout", 50*time.Millisecond, "CommitTimeout")
	leasePercent  = flag.Int("lease-percent", 50, "LeaderLeaseTimeout, as a part of the timeout")
	preVote       = flag.Bool("pre-vote", true, "ask the others before an election")
	maxAppend     = flag.Int("max-append-entries", 64, "MaxAppendEntries")
	batchApply    = flag.Bool("batch-apply", false, "BatchApplyCh")
	threshold     = flag.Uint64("snapshot-threshold", 8192, "SnapshotThreshold")
	trailingLogs  = flag.Uint64("trailing-logs", 10240, "TrailingLogs")
	monotonic     = flag.Bool("monotonic", false, "the log store wants no gaps")
	rpcsInFlight  = flag.Int("rpcs-in-flight", 2, "MaxRPCsInFlight of the transport")
	rpcTimeout    = flag.Duration("rpc-timeout", 10*time.Second, "Timeout of the transport")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, exit := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer exit()
	s := &Service{machine: &machine{}, addresses: map[string]raft.ServerAddress{}, exit: exit}
	var all raft.Configuration
	for server := range strings.SplitSeq(*servers, ",") {
		name, address, _ := strings.Cut(server, "=")
		s.addresses[name] = raft.ServerAddress(address)
		all.Servers = append(all.Servers, raft.Server{ID: raft.ServerID(name), Address: s.addresses[name]})
	}
	var err error
	if s.raft, err = start(s.machine, string(s.addresses[*id]), all); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", *listen)
	if err != nil {
		return err
	}
	if err := rpc.Register(s); err != nil {
		return err
	}
	go rpc.Accept(listener)
	<-ctx.Done()
	return s.raft.Shutdown().Error()
}

// start opens the stores and starts Raft. A new server begins with the configuration all.
func start(m *machine, address string, all raft.Configuration) (*raft.Raft, error) {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(*id)
	c.Logger = hclog.New(&hclog.LoggerOptions{Level: hclog.Debug, DisableTime: true})
	c.HeartbeatTimeout, c.ElectionTimeout, c.CommitTimeout = *timeout, *timeout, *commitTimeout
	c.LeaderLeaseTimeout = *timeout * time.Duration(*leasePercent) / 100
	c.PreVoteDisabled = !*preVote
	c.MaxAppendEntries, c.BatchApplyCh = *maxAppend, *batchApply
	c.SnapshotInterval, c.SnapshotThreshold, c.TrailingLogs = time.Second, *threshold, *trailingLogs
	c.ShutdownOnRemove = false // it may be added again

	if err := os.MkdirAll(*dir, 0o700); err != nil {
		return nil, err
	}
	store, err := openStore(*dir, *monotonic)
	if err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(*dir, 2, c.Logger)
	if err != nil {
		return nil, err
	}
	if err := syncFolders(*dir); err != nil {
		return nil, err
	}
	transport, err := raft.NewTCPTransportWithConfig(address, nil, &raft.NetworkTransportConfig{
		Logger: c.Logger, MaxPool: 3, MaxRPCsInFlight: *rpcsInFlight, Timeout: *rpcTimeout,
	})
	if err != nil {
		return nil, err
	}
	err = raft.BootstrapCluster(c, store, store, snapshots, transport, all)
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return nil, err
	}
	return raft.NewRaft(c, m, store, store, snapshots, transport)
}

// syncFolders makes the names in a folder durable, and those that lead to it.
func syncFolders(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	if err := errors.Join(folder.Sync(), folder.Close()); err != nil || filepath.Dir(path) == path {
		return err
	}
	return syncFolders(filepath.Dir(path))
}
