//go:build linux

// Files uses files in the way that its first argument names, and prints what it sees.
package main

import (
	"fmt"
	"os"
)

func main() {
	switch os.Args[1] {
	case "conformance":
		check(os.Chdir(os.Args[2]))
		conformance()
	case "special":
		special()
	case "osync":
		syncedWrites()
	case "faults":
		faults()
	case "fill":
		fill()
	case "remove":
		remove(os.Args[2])
	case "durability":
		durability()
	case "survives":
		survives(os.Args[2])
	case "failed-sync":
		failedSync()
	case "failed-write":
		failedWrite()
	case "reserved":
		reserved()
	case "starts":
		starts()
	case "order":
		order()
	default:
		panic("no such case: " + os.Args[1])
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func show(values ...any) { fmt.Println(values...) }

func text(name string) string {
	data, err := os.ReadFile(name)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%q", data)
}
