// Steps is a bank that saves its count of charges without a sync, and a buyer that prints what it is told.
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

func main() {
	if os.Args[1] == "bank" {
		bank()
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
