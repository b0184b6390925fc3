// Server offers the interface of Badger with net/rpc. It makes one check of its own, because no client can see its
// result: Open must succeed, however the last process has ended.
package main

import (
	"context"
	"flag"
	"log"
	"net"
	"net/rpc"
	"os/signal"
	"syscall"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/lockstep-log/lockstep/simtest/expect"
)

func main() {
	o := badger.DefaultOptions("")
	listen := flag.String("listen", "localhost:8080", "`address` for clients")
	flag.StringVar(&o.Dir, "dir", "data", "`directory` of the store")
	flag.Int64Var(&o.MemTableSize, "memtable", o.MemTableSize, "MemTableSize")
	flag.Int64Var(&o.BaseTableSize, "table", o.BaseTableSize, "BaseTableSize, and half of BaseLevelSize")
	flag.IntVar(&o.NumLevelZeroTables, "level-zero-tables", o.NumLevelZeroTables, "NumLevelZeroTables")
	flag.Int64Var(&o.ValueThreshold, "value-threshold", o.ValueThreshold, "ValueThreshold")
	flag.IntVar(&o.NumVersionsToKeep, "versions", o.NumVersionsToKeep, "NumVersionsToKeep")
	flag.BoolVar(&o.CompactL0OnClose, "compact-on-close", false, "CompactL0OnClose")
	entries := flag.Uint("value-log-entries", uint(o.ValueLogMaxEntries), "ValueLogMaxEntries")
	compress := flag.Bool("compress", true, "compress tables with Snappy")
	encrypt := flag.Bool("encrypt", false, "encrypt the files, with a key of zeros")
	flag.Parse()

	o.ValueDir, o.SyncWrites, o.NumCompactors = o.Dir, true, 2
	o.BaseLevelSize, o.ValueLogFileSize, o.ValueLogMaxEntries = 2*o.BaseTableSize, 1<<20, uint32(*entries)
	o.BlockCacheSize, o.IndexCacheSize = 1<<20, 1<<20
	if !*compress {
		o.Compression = options.None
	}
	if *encrypt {
		o.EncryptionKey = make([]byte, 16)
	}
	if err := run(*listen, o); err != nil {
		log.Fatal(err)
	}
}

func run(address string, o badger.Options) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	s := &Service{options: o, db: open(o)}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	if err := rpc.Register(s); err != nil {
		return err
	}
	go rpc.Accept(listener)
	<-ctx.Done()
	s.using.Lock()
	return s.db.Close()
}

func open(o badger.Options) *badger.DB {
	db, err := badger.Open(o)
	expect.Always(err == nil, "the store opens", err)
	if err != nil {
		log.Fatal(err)
	}
	return db
}
