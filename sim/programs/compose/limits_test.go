package compose

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestFilesBeyondTheLimitsAreRefused(t *testing.T) {
	const service = "services: {a: {image: a, %s}}\n"
	aliases := "x-0: &a0 [x, x]\n"
	for i := range 40 {
		aliases += fmt.Sprintf("x-%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
	}
	const tooLarge = "it has more than 4 MiB"
	for _, c := range []struct{ text, large, want string }{
		{"", "compose.yaml", tooLarge},
		{"", ".env", tooLarge},
		{"include: [sub/large]", "sub/large", tooLarge},
		{"include: [sub/inner.yaml]", "sub/.env", tooLarge},
		{"include: [sub/inner.yaml]", "sub/named.env", tooLarge},
		{"include: [{path: [sub/inner.yaml], env_file: large}]", "large", tooLarge},
		{"include: [{path: sub/inner.yaml, project_directory: .}]", "named.env", tooLarge},
		{fmt.Sprintf(service, `env_file: [{path: "${LOCKSTEP_UNSET:-large}"}]`), "large", tooLarge},
		{fmt.Sprintf(service, "label_file: large"), "large", tooLarge},
		{fmt.Sprintf(service, "extends: {file: sub/inner.yaml, service: b}"), "sub/named.env", tooLarge},
		{"include: [{path: [sub/inner.yaml, compose.yaml]}]", "", "includes itself"},
		{aliases, "", "more than 100000 values"},
		{"x-a: &a [*a]", "", "nested more than 100 levels"},
		{"x-a: " + strings.Repeat("[", 200) + strings.Repeat("]", 200), "", "nested more than 100 levels"},
	} {
		t.Chdir(t.TempDir())
		write(t, "compose.yaml", c.text)
		write(t, "sub/inner.yaml", "services: {b: {image: b, env_file: [{path: named.env, required: false}]}}\n")
		if c.large != "" {
			write(t, c.large, "")
			if err := os.Truncate(c.large, 5<<20); err != nil {
				t.Fatal(err)
			}
			c.want = c.large + ": " + c.want
		}
		if _, err := simInit(t, "compose.yaml"); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.80s: got %.200v, want %q", c.text, err, c.want)
		}
	}
}

func TestAComposeFileMayComeFromStandardInput(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "piped", "name: shop\nservices: {db: {image: postgres}}\n")
	piped, err := os.Open("piped")
	if err != nil {
		t.Fatal(err)
	}
	defer func(before *os.File) {
		os.Stdin = before
		_ = piped.Close()
	}(os.Stdin)
	os.Stdin = piped
	if _, err := simInit(t, "-"); err != nil || !strings.Contains(read(t, "cluster.yaml"), "postgres") {
		t.Errorf("got %v", err)
	}
}
