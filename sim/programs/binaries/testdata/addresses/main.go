// Addresses prints the addresses that Linux would choose at random.
package main

import (
	"os"
	"unsafe"
)

func main() {
	println(unsafe.StringData(os.Args[0]), &os.Args[0], new(int))
}
