// Steps is a bank that saves its count of charges without a sync, and a buyer that prints what it is told.
// A diary only writes.
package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

func main() {
	if os.Args[1] == "bank" {
		bank()
	}
	for os.Args[1] == "diary" {
		fmt.Println(os.WriteFile("/diary", []byte("today"), 0o600))
		time.Sleep(time.Second)
	}
	if os.Args[1] == "pipeline" {
		pipeline()
		return
	}
	client := http.Client{Timeout: 300 * time.Millisecond}
	for order := range 8 {
		time.Sleep(200 * time.Millisecond)
		answer, err := client.Post(fmt.Sprint("http://server/charge/", order), "", nil)
		var body []byte
		if err == nil {
			body, err = io.ReadAll(answer.Body)
		}
		fmt.Printf("order %d: %s, %v\n", order, body, err)
	}
}

// pipeline sends eight kinds of requests with one write.
func pipeline() {
	time.Sleep(100 * time.Millisecond)
	conn, err := net.Dial("tcp", "server:80")
	if err != nil {
		log.Fatal(err)
	}
	var requests []byte
	for _, name := range []string{"users", "orders", "items", "carts", "prices", "stock", "bills", "notes"} {
		requests = fmt.Appendf(requests, "GET /%s HTTP/1.1\r\nHost: server\r\n\r\n", name)
	}
	fmt.Println(conn.Write(requests))
	time.Sleep(time.Second)
}

func bank() {
	charges, err := os.ReadFile("/count")
	if err == nil && len(charges) == 0 {
		fmt.Println("the count is empty")
	}
	log.Fatal(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		charges = append(charges, '|')
		name := fmt.Sprintf("/count-%d.new", len(charges))
		err := os.WriteFile(name, charges, 0o600)
		if err == nil {
			err = os.Rename(name, "/count")
		}
		if err != nil {
			fmt.Fprint(w, err)
			return
		}
		fmt.Fprint(w, len(charges), " charged")
	})))
}
