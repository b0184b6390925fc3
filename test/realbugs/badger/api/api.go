// Package api has the messages that the client and the server exchange with net/rpc.
package api

import "time"

// Pair is a key and its value. An empty value is a missing key, so writing it deletes the key.
type Pair struct{ Key, Value string }

// Transaction reads some keys, and then writes some.
type Transaction struct {
	Reads  []string
	Writes []Pair
	TTL    time.Duration // of what is written, unless it is 0
}

// Transfer moves an amount between two accounts. The value of an account is its balance, a space, and padding.
type Transfer struct {
	From, To string
	Amount   int
	Padding  string
}

// Scan iterates over the keys with a prefix.
type Scan struct {
	Prefix   string
	Reverse  bool
	Prefetch int // how many values are fetched ahead
}

// Answer is the result of a request.
type Answer struct {
	Refused string // why the request certainly had no effect
	Pairs   []Pair
}
