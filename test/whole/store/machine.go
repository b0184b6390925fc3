//go:build ignore

// This file lets other machines reach examples/store, whose servers listen only at 127.0.0.1. run.sh copies it beside that program.

package main

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter"
)

// init serves at port 80. Without arguments, main runs all three nodes as usual, and the requests are passed on to one
// of them. With the arguments NUMBER ADDRESS,ADDRESS,..., the process runs only that node of a cluster, and main is
// never called. When the node starts again, it takes the other nodes' addresses from a second list, if there is one.
func init() {
	if len(os.Args) == 1 {
		proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: "127.0.0.1:800" + r.In.FormValue("node")})
		}}
		go func() { log.Fatal(http.ListenAndServe(":80", proxy)) }()
		return
	}
	number, err := strconv.Atoi(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	config := lockstep.Config{Dir: "/var/lib/store", Node: number, Nodes: strings.Split(os.Args[2], ",")}
	if _, err := os.Stat(config.Dir); err == nil && len(os.Args) > 3 {
		own := config.Nodes[number-1] // a node cannot listen at the address of another machine
		config.Nodes = strings.Split(os.Args[3], ",")
		config.Nodes[number-1] = own
	}
	// This file is also built with the previous release, which lacks the field.
	if err := json.Unmarshal([]byte(`{"TrustNetwork": true}`), &config); err != nil {
		log.Fatal(err)
	}
	// Runs with larger files and more heartbeats take much longer.
	config.Tuning.MaxBatchBytes, config.Tuning.JournalFileBytes, config.Tuning.CheckpointBytes = 256<<10, 512<<10, 1<<10
	config.Tuning.Tick, config.Tuning.ElectionTicks = adapter.Duration(150*time.Millisecond), 4
	node, err := lockstep.Start(context.Background(), config, newStore)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.ListenAndServe(":80", serve(node)))
}
