//go:build !linux

package main

import "errors"

func evictFile(string) error {
	return errors.New("only on Linux can files be dropped from the page cache")
}
