package main

import (
	"testing"
	"testing/fstest"
)

func TestOnlyLinksThatLeadNowhereChange(t *testing.T) {
	files := fstest.MapFS{"docs/a.md": {}, "README.md": {}}
	const kept = "[a](a.md#x) [b](../README.md) [c](https://example.com/c) [d](#own) [e](.)\n```\nf[T](x)\n```\n"
	got := repaired(files, "docs/a.md", kept+"[g](../engine/doc.go) [h](../test/README.md#ci)", "URL")
	if want := kept + "[g](URL/engine/doc.go) [h](URL/test/README.md#ci)"; got != want {
		t.Errorf("got\n%s", got)
	}
}
