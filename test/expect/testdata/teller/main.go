// Command teller tells a story as a whole program. Its arguments are "server" or "client", and the story.
package main

import (
	"log"
	"net"
	"os"

	"github.com/lockstep-log/lockstep/test/expect"
)

func main() {
	if os.Args[1] == "client" {
		expect.Visit(net.Dial, os.Args[2])
		return
	}
	l, err := net.Listen("tcp", ":80")
	if err == nil {
		err = expect.Serve(l, os.Args[2])
	}
	log.Fatal(err)
}
