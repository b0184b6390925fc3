package sweep

import (
	"bytes"
	"context"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

func htmlOf(t *testing.T, r *Report) string {
	t.Helper()
	var page bytes.Buffer
	if err := r.WriteHTML(&page); err != nil {
		t.Fatal(err)
	}
	return page.String()
}

// shown returns a report with counts of faults by protocol phase, and with a failure whose message
// looks like HTML.
func shown() *Report {
	r := handMade()
	r.To = 6
	r.add(Job{"mixed", 6}, failing(6), failureOf(finished{job: Job{"mixed", 6}, out: failing(6)}, "dir"))
	r.elapsed(int64(time.Second))
	r.Conclude()
	r.Explored = r.explore()
	return r
}

func TestPageShowsWhatTheReportHas(t *testing.T) {
	page := htmlOf(t, shown())
	for _, want := range []string{
		"<h1 class=\"failed\">1 of 6 runs failed</h1>",
		"value &lt;a&gt; &amp; &#34;b&#34;",
		"sim run --seed 6 --scenario mixed",
		`<td class="h1" data-hint="crash in phase electing: in 1 of 6 runs, 3 times; first in seed 3 of mixed">1</td>`,
		`data-hint="crash in phase steady: never"`,
		"crash in phase electing <span>seed 3</span>",
		"steps = [[1,2],[3,4],[5,5]]",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
	for _, outside := range []string{"http:", "https:", "//cdn", "@import", "src="} {
		if strings.Contains(page, outside) {
			t.Errorf("the page refers to another file or to the network: %s", outside)
		}
	}
}

func TestLevelsAndTicks(t *testing.T) {
	for runs, want := range map[uint64]int{0: 0, 1: 1, 2: 2, 9: 2, 10: 3, 99: 3, 100: 4, 999: 4, 1000: 5, 123_456: 5} {
		if got := heatOf(runs); got != want {
			t.Errorf("%d runs have level %d, want %d", runs, got, want)
		}
	}
	for limit, want := range map[uint64][]uint64{
		1: {0, 1}, 5: {0, 1, 2, 3, 4, 5}, 6: {0, 2, 4, 6}, 266: {0, 50, 100, 150, 200, 250}, 10_000: {0, 2000, 4000, 6000, 8000, 10_000},
	} {
		if got := ticks(limit); !reflect.DeepEqual(got, want) {
			t.Errorf("ticks up to %d: %v, want %v", limit, got, want)
		}
	}
}

// TestPageWorksInABrowser opens the page of a sweep in a browser. It moves the pointer over a cell of
// a table, and then over the curve. Each time, the page must describe what is at the pointer.
func TestPageWorksInABrowser(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	browser, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("chromium is not installed")
	}
	script := `<script>
const said = [];
for (const part of ["[data-hint]", "#curve"]) {
	const at = document.querySelector(part), box = at.getBoundingClientRect();
	at.dispatchEvent(new PointerEvent("pointermove", {bubbles: true, clientX: box.right - 1, clientY: box.bottom - 1}));
	said.push(hint.textContent);
}
document.title = said.join(" | ");
</script>`
	file := filepath.Join(t.TempDir(), "page.html")
	if err := os.WriteFile(file, []byte(strings.Replace(htmlOf(t, shown()), "</html>", script, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	address := url.URL{Scheme: "file", Path: file}
	cmd := exec.CommandContext(ctx, browser, "--headless", "--no-sandbox", "--disable-gpu", "--user-data-dir="+t.TempDir(), "--dump-dom", address.String())
	dom, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", browser, err)
	}
	if want := "<title>crash in phase steady: never | 5 behaviours after 6 runs</title>"; !strings.Contains(string(dom), want) {
		_, title, _ := strings.Cut(string(dom), "<title>")
		t.Errorf("the page says %.200q, want %s", title, want)
	}
}
