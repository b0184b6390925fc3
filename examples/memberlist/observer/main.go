// Observer checks what memberlist promises: all members agree in the end, and no member is ever invented.
//
// Usage: observer NAME,NAME,...
package main

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

var (
	client    = http.Client{Timeout: time.Second}
	disturbed = expect.Sometimes("a fault makes a complete list incomplete")
)

func main() {
	members := strings.Split(os.Args[1], ",")
	slices.Sort(members)

	complete := map[string]bool{} // whose last answer had all members
	for ; expect.DuringFaults().Err() == nil; time.Sleep(500 * time.Millisecond) {
		for _, member := range members {
			alive, err := ask(member)
			if err != nil {
				continue
			}
			for _, name := range alive {
				expect.Always(slices.Contains(members, name), "only real members are listed", member, name)
			}
			disturbed(complete[member] && len(alive) < len(members))
			complete[member] = len(alive) == len(members)
		}
	}

	err := agree(members)
	for deadline := time.Now().Add(time.Minute); err != nil && time.Now().Before(deadline); err = agree(members) {
		time.Sleep(time.Second)
	}
	expect.Always(err == nil, "all members know each other within a minute after the faults", err)
}

// agree returns an error unless each of the members lists all of them.
func agree(members []string) error {
	for _, member := range members {
		alive, err := ask(member)
		if err != nil {
			return err
		}
		if !slices.Equal(alive, members) {
			return errors.New(member + " only lists " + strings.Join(alive, ", "))
		}
	}
	return nil
}

func ask(member string) (alive []string, err error) {
	response, err := client.Get("http://" + member + ":8080/members")
	if err != nil {
		return nil, err
	}
	err = json.NewDecoder(response.Body).Decode(&alive)
	return alive, errors.Join(err, response.Body.Close())
}
