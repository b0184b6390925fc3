// Command teller tells a story as a whole program. Its arguments are "server" or "client", and the story.
package main

import (
	"log"
	"net"
	"os"

	"github.com/lockstep-log/lockstep/test/expect"
)

func main() {
	// Before v0.8.0, the SDK drops all assertions if it cannot do this.
	f, err := os.OpenFile(os.Getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), os.O_RDWR|os.O_CREATE, 0o644)
	if err == nil {
		err = f.Truncate(0)
	}
	if err != nil {
		log.Fatal(err)
	}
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
