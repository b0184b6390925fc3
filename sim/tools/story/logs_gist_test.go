package story

import (
	"strings"
	"testing"
)

func TestTheLastErrorOfALog(t *testing.T) {
	// The line that is wanted begins with ">".
	for _, log := range []string{
		"starting\n>cannot open data/log",
		"Traceback (most recent call last):\nFile \"a.py\", line 1, in <module>\n>KeyError: 'id'",
		"throw er;\n^\n>Error: connect ECONNREFUSED 10.0.0.1:80\nat TCPConnectWrap.afterConnect [as oncomplete] (node:net:1611:16) {\nerrno: -111,\ncode: 'ECONNREFUSED'\n}\nNode.js v20.20.2",
		">[node] AssertionError [ERR_ASSERTION]: Expected equal values:\n[node] 1 !== 2\n[node] at Context.<anonymous> (a.js:2:9)\n[node] Node.js v22.1.0\nnpm error code 1",
		"Exception in thread \"main\" java.lang.IllegalStateException: no start\nat a.B.c(B.java:3)\n>Caused by: java.io.EOFException\nat a.B.d(B.java:9)\n... 4 more",
		">panic: closed twice\ngoroutine 1 [running]:\nmain.main()\n/src/main.go:5 +0x1d\ngoroutine 7 [sleep]:\ntime.Sleep(0x1)\n/go/time.go:9 +0x2\ncreated by main.main in goroutine 1\n/src/main.go:4 +0x1\nexit status 2",
		"thread 'main' panicked at src/main.rs:2:5:\n>no such key\nnote: run with `RUST_BACKTRACE=1` environment variable to display a backtrace",
		"at a.B.c(B.java:3)\n>Node.js v20.20.2",
		"Error: old\nat f (a.js:1:1)\n>lost the database\nat g (a.js:2:1)",
	} {
		lines := strings.Split(log, "\n")
		want := strings.Count(log[:strings.Index(log, "\n>")+1], "\n")
		lines[want] = strings.TrimPrefix(lines[want], ">")
		if got := LastError(lines); got != want {
			t.Errorf("got %q, want %q", lines[got], lines[want])
		}
	}
	if got := LastError(nil); got != -1 {
		t.Errorf("an empty log has the error %d", got)
	}
}
