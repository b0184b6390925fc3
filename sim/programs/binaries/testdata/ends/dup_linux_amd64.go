package main

import (
	"fmt"
	"syscall"
)

func init() {
	cases["dup2"] = func() {
		fmt.Println(syscall.Dup2(1, 7), syscall.Dup2(7, 7), syscall.Dup2(8, 8))
		_, _ = syscall.Write(7, []byte("seven\n"))
	}
}
