// Client checks the promises of the server beside it. Its argument is the length of the word that it lets the server echo.
package main

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

var conn net.Conn

// ask repeats a request until it is answered.
func ask(verb, word string) string {
	for ; ; time.Sleep(200 * time.Millisecond) {
		if conn == nil {
			if conn, _ = net.DialTimeout("tcp", "db:80", time.Second); conn == nil {
				continue
			}
		}
		_ = conn.SetDeadline(time.Now().Add(time.Second))
		fmt.Fprintln(conn, verb, word)
		if line, err := bufio.NewReader(conn).ReadString('\n'); err == nil {
			return strings.TrimSpace(line)
		}
		_ = conn.Close()
		conn = nil
	}
}

func main() {
	length, _ := strconv.Atoi(os.Args[1])
	word := strings.Repeat("x", length)
	expect.Always(ask("echo", word) == word, "an echo is complete")
	ask("paint", "red")
	expect.Always(ask("paint", "blue") == "blue", "the newest color is returned")
	var saved []string
	for i := 0; expect.DuringFaults().Err() == nil; i++ {
		note := fmt.Sprint("n", i)
		ask([]string{"note", "archive"}[i%2], note)
		saved = append(saved, note)
		time.Sleep(200 * time.Millisecond)
	}
	for _, note := range saved {
		expect.Always(ask("has", note) == "true", "a saved note stays", note, "is gone")
	}
}
