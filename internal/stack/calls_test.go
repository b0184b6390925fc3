package stack

import (
	"slices"
	"testing"
)

func TestCalls(t *testing.T) {
	for name, c := range map[string]struct {
		text string
		want []string
	}{
		"a panic of Go": {
			"panic: runtime error: nil\n[signal SIGSEGV]\n\ngoroutine 7 [running]:\npanic({0x1, 0x2})\n\truntime/panic.go:8 +0x1\n" +
				"sync.(*Mutex).Lock(...)\n\tsync/mutex.go:46\nexample.com/db/store.(*DB).Get(0x0, {0x1, 0x2})\n\texample.com/db/store/db.go:12 +0x1d\n" +
				"net/http.HandlerFunc.ServeHTTP(0x0)\n\tnet/http/server.go:22 +0x29\ncreated by main.main in goroutine 1\n\tmain.go:3 +0x5\n",
			[]string{"store.(*DB).Get db.go:12", "http.HandlerFunc.ServeHTTP server.go:22"},
		},
		"a stack of this package": {text([]frame{{"main.apply", "/a/main.go", 3}, {"main.apply", "/a/main.go", 3}}), []string{"main.apply main.go:3"}},
		"threads": {
			"Its last lines:\nbye\nthread 1 of db, in futex:\n\twait+0x1 in db\nthread 2 of db, in tgkill:\n\tabort+0x2 in libc.so.6\n\tcheck+0x3 in db\n",
			[]string{"check+0x3 in db", "wait+0x1 in db"},
		},
		"no stack": {"Its last lines:\nmain.go:12: bye (for now)\n", nil},
	} {
		if got := Calls(c.text); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
