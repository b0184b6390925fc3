package expect_test

import (
	"fmt"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

var acknowledged = expect.Sometimes("a write is acknowledged")

// A client writes while faults strike, and reads at the end. Outside of a simulation there are no faults, and nothing
// is checked.
func Example() {
	store := map[string]string{} // in place of a server
	put := func(key, value string) error { store[key] = value; return nil }

	for i := 0; i == 0 || expect.DuringFaults().Err() == nil; i++ {
		op := expect.Put("key", fmt.Sprint(i))
		err := put("key", fmt.Sprint(i))
		op.Done(err)
		acknowledged(err == nil)
	}
	op := expect.Get("key")
	op.OK(store["key"])
	expect.Always(len(store) == 1, "there is one key", len(store))
	fmt.Println(store)
	// Output: map[key:0]
}
