// Member joins a cluster of hashicorp/memberlist, which gossips over UDP and TCP with its own transport. GET /members
// returns the names of the members that it takes for alive. It knows nothing of the simulator.
package main

import (
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
)

func main() {
	config := memberlist.DefaultLocalConfig()
	flag.StringVar(&config.Name, "name", config.Name, "`name` of this member")
	flag.StringVar(&config.BindAddr, "bind", "127.0.0.1", "IP `address` to gossip at")
	listen := flag.String("listen", "localhost:8080", "`address` to serve HTTP at")
	join := flag.String("join", "localhost", "`hosts` of the members to join, separated by commas")
	flag.Parse()

	list, err := memberlist.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	go stayJoined(list, strings.Split(*join, ","))
	http.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) {
		var names []string
		for _, member := range list.Members() {
			names = append(names, member.Name)
		}
		slices.Sort(names)
		_ = json.NewEncoder(w).Encode(names) // this only fails if the client has gone
	})
	log.Fatal(http.ListenAndServe(*listen, nil))
}

// stayJoined joins again whenever members are missing. The library stops talking to a member some time after it has
// declared it dead, so it does not heal a long partition by itself.
func stayJoined(list *memberlist.Memberlist, hosts []string) {
	for ; ; time.Sleep(5 * time.Second) {
		if list.NumMembers() >= len(hosts) {
			continue
		}
		if _, err := list.Join(hosts); err != nil {
			log.Printf("join: %v", err)
		}
	}
}
