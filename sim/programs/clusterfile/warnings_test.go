package clusterfile

import (
	"fmt"
	"strings"
	"testing"
)

func TestSlipsGetAWarningWithTheirLine(t *testing.T) {
	const comma = ": warning: inside [ ] and { }, a comma ends a value"
	const comment, path = ": warning: # begins no comment", ": warning: the file gets the text"
	for text, want := range map[string]string{
		"args: >\n  --a\n  # --b\n  --c":                   "6" + comment,
		"args: |-\n  --a\n\n  #--b":                        "7" + comment,
		"args: >\n  --a 1 # why\n  --c":                    "5" + comment,
		"args: \"--a\n  # --b\n  --c\"":                    "5" + comment,
		"args: '--a\n  # --b'":                             "5" + comment,
		"args:\n- >\n  a\n  # b":                           "7" + comment,
		"ldflags: >\n  -s\n  # -w":                         "6" + comment,
		"tags: |\n  a\n  # b":                              "6" + comment,
		"env:\n  A: >\n    a\n    # b":                     "7" + comment,
		"env:\n- >\n  A=a\n  # b":                          "7" + comment,
		"files:\n  /a: >\n    # a\n    b":                  "6" + comment,
		"args: &a >\n  # a\nversions: {x: {args: *a}, y:}": "5" + comment,
		"args:\n- --a 1":                                   "5: warning: each item of a list is one argument",
		"files: {/a: ./db.conf}":                           "4" + path,
		"files: {/a: db.conf}":                             "4" + path,
		"files:\n  /a: '../missing.conf'":                  "5" + path,
		"files: {/a: certs}":                               "4" + path,
		"args: [--peers=a,b]":                              "4" + comma,
		"args: [--peers, a:1,b:2,c:3]":                     "4" + comma,
		"env: {PEERS: a:1,b:2}":                            "4" + comma,
		"env: {PORT:80}":                                   `4: warning: "PORT:80" becomes the name`,

		"args: [--a,1,--b=2,--c]":    "",
		"args: [--a, '1,2', b]":      "",
		"env: {A: 1,B: 2, C}":        "",
		"env: {A: '#'}\n# a comment": "",
		"files: {/role: talk}":       "",
		"args: >\n  --a '1 # 2' --room #general\n# a comment\ncount: 1": "",
		"args: '--a # b'\n# a comment":                                  "",
		"args: --a # b\n# c":                                            "",
		"args: ['--a 1', --b=1 2]":                                      "",
		"files:\n  /a: |\n    # a\n    b":                               "",
		"files:\n  /a: |-\n    ./db.conf":                               "",
		"files: {/a: other.conf, /b: /tmp, /c: ''}":                     "",
	} {
		f, err := parse(sample, []byte(least+"    "+strings.ReplaceAll(text, "\n", "\n    ")))
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if got := f.warnings; want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.HasPrefix(got[0], sample+":"+want)) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestAFileWithWarningsKeepsItsMeaning(t *testing.T) {
	f, err := parse(sample, []byte(least+"    args: >\n      # a\n      b\n    files: {/a: ./db.conf}"))
	if err != nil {
		t.Fatal(err)
	}
	m := f.Trial.Cluster.Servers[0]
	if got := fmt.Sprintf("%q %s", m.Versions[0].Args, m.Files[0].Data); got != `["db" "#" "a" "b"] ./db.conf` || len(f.warnings) != 2 {
		t.Error(got, f.warnings)
	}
}
