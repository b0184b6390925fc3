// Server keeps notes, and has six planted bugs. With the argument "seventh", it has one more.
package main

import (
	"bufio"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

type meter struct{ n int }

var (
	mutex            sync.Mutex
	notes            = map[string]bool{}
	batch            []string
	journal, archive *os.File
	color, cached    string
	stops, errs, cut *meter
)

func has(option string) bool { return slices.Contains(os.Args, option) }

func open(name string) *os.File {
	text, _ := os.ReadFile(name)
	for _, note := range strings.Fields(string(text)) {
		notes[note] = true
	}
	f, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		log.Fatal(err)
	}
	return f
}

//go:noinline
func countStop() { stops.n++ } // bug: a nil pointer at a clean stop

//go:noinline
func countCut() { cut.n++ } // the seventh bug: a nil pointer after a pause

//go:noinline
func countError() { errs.n++ } // bug: a nil pointer if a sync fails

func flush() error {
	_, err := fmt.Fprintln(journal, "", strings.Join(batch, " "))
	if batch = nil; err == nil {
		err = journal.Sync()
	}
	return err
}

func answer(verb, word string) string {
	mutex.Lock()
	defer mutex.Unlock()
	switch verb {
	case "note":
		notes[word], batch = true, append(batch, word)
		if has("batch=on") && len(batch) < 4 { // bug: the note is only in memory
			return "ok"
		}
		if flush() != nil {
			countError()
		}
	case "archive":
		notes[word] = true
		fmt.Fprintln(archive, "", word) // bug: no sync
	case "has":
		return fmt.Sprint(notes[word])
	case "paint":
		if color = word; cached == "" || has("cache=off") { // bug: the cache is never updated
			cached = color
		}
		return cached
	case "echo":
		return word[:min(len(word), 64)] // bug: long words are cut
	}
	return "ok"
}

func main() {
	if err := os.MkdirAll("/data", 0o700); err != nil {
		log.Fatal(err)
	}
	journal, archive = open("/data/journal"), open("/data/archive")
	syncDir("/")
	syncDir("/data")
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	go func() {
		<-signals
		mutex.Lock()
		_ = flush()
		countStop()
	}()
	go func() {
		for last := time.Now(); has("seventh"); last = time.Now() {
			if time.Sleep(100 * time.Millisecond); time.Since(last) > 300*time.Millisecond {
				countCut()
			}
		}
	}()
	l, err := net.Listen("tcp", ":80")
	if err != nil {
		log.Fatal(err)
	}
	for {
		c, err := l.Accept()
		if err != nil {
			log.Fatal(err)
		}
		go func() {
			for in := bufio.NewScanner(c); in.Scan(); {
				verb, word, _ := strings.Cut(in.Text(), " ")
				fmt.Fprintln(c, answer(verb, word))
			}
		}()
	}
}

func syncDir(name string) {
	dir, err := os.Open(name)
	if err == nil {
		err = dir.Sync()
	}
	if err != nil {
		log.Fatal(err)
	}
}
