package page

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep-log/lockstep/internal/browser"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/cluster/enginestory"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// failedRun returns the story of a run that fails: the leader's clock is suspended, which leases do
// not permit. The scenario expects this violation, but cluster.Run does not know that.
var failedRun = sync.OnceValue(func() *story.Story {
	all := scenarios.All()
	s := all[slices.IndexFunc(all, func(s scenarios.Scenario) bool { return s.Name == "suspended-leader-leases" })]
	r := story.Recorder{Frame: enginestory.DescribeFrame, Narrator: enginestory.Narrator{}}
	result, err := cluster.Options{}.Run(s.Schedule(1), r.Observe(runs.Options{}))
	if err != nil {
		panic(err)
	}
	return r.Story(result)
})

func pageOf(t *testing.T, p *Page, most int) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := write(&b, p, most); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

var screenshots = flag.String("screenshots", "", "save screenshots of the page in this `FOLDER`")

// TestBrowser opens the page of a failed run in a browser and uses it as a person would do.
func TestBrowser(t *testing.T) {
	shorttest.Skip(t)
	browser.Find(t)
	p := &Page{Title: "suspended-leader-leases, seed 1", Story: failedRun()}
	b := openTab(t)
	b.Resize(1280, 800, "light")
	b.show(pageOf(t, p, mostBytes))
	b.shoot("violation")
	if b.Eval("app.view.from < app.main.at && app.main.at < app.view.to") != "true" {
		t.Error("the page does not open at the violation")
	}
	b.WaitFor(selectedInView)

	// A click on an event lists the causes of the event, and shows the states at that time.
	b.Eval(`(() => {
		window.wanted = app.order.findLast((i) => app.run.kind(i) === "commit" && app.run.times[i] < app.main.at && app.run.causesOf(i).length > 0);
		app.view.show(app.run.times[wanted] - 2000, app.run.times[wanted] + 2000);
		app.paint();
	})()`)
	b.shoot("close")
	b.click(`(() => {
		const part = partOf(app.lanes, app.run, wanted), placed = place(app.run, app.view, app.run.strip(part.lane, part.group));
		const box = app.canvas.getBoundingClientRect();
		return [box.left + placed.x[placed.events.indexOf(wanted)], box.top + part.marks - app.view.scroll];
	})()`)
	b.shoot("selected")
	want := b.Eval("app.run.text(wanted)")
	if got := b.Eval("document.getElementById('storyTitle').textContent"); !strings.HasSuffix(got, want) {
		t.Errorf("after the click the list is about %q, want %q", got, want)
	}
	if n := b.Eval("document.querySelectorAll('#history button').length"); n == "0" || n == "1" {
		t.Errorf("the list has %s causes", n)
	}
	if n := b.Eval("document.querySelectorAll('#replicas tbody tr').length"); n != "3" {
		t.Errorf("the table has %s replicas, want 3", n)
	}

	// The page's address contains the selection and the view.
	b.WaitFor("location.hash === app.view.write()")
	address := b.Eval("location.href")
	b.open("about:blank")
	b.open(address)
	if got := b.Eval("location.hash === app.view.write() && app.run.text(app.view.root)"); got != want {
		t.Errorf("the link shows %q, want %q", got, want)
	}

	width := b.Eval("app.view.to - app.view.from")
	b.Call("Input.dispatchMouseEvent", map[string]any{"type": "mouseWheel", "x": 700, "y": 350, "deltaX": 0, "deltaY": -100}, nil)
	b.WaitFor("app.view.to - app.view.from < " + width)
	b.Eval("document.getElementById('query').focus()")
	b.Call("Input.insertText", map[string]any{"text": "becomes the leader"}, nil)
	if n := b.Eval("app.found.length"); n == "0" {
		t.Error("the search finds no leader")
	}
	b.Eval("document.getElementById('all').click()")
	b.shoot("whole")
	b.Eval("app.toViolation()")
	b.Resize(1280, 800, "dark")
	b.shoot("dark")
	b.Eval("document.querySelector('#legend summary').click()")
	b.shoot("legend")
	b.Eval("document.querySelector('#legend summary').click()")
	b.Resize(800, 1100, "light")
	b.shoot("narrow")
	b.show(pageOf(t, p, 30_000))
	if notice := b.Eval("document.getElementById('notice').textContent"); !strings.Contains(notice, " events, too many for one page") {
		t.Errorf("the notice on a page with a part of the run is %q", notice)
	}
	b.Resize(1280, 800, "light")
	b.shoot("part")
	if problems := b.Complaints(); len(problems) > 0 {
		t.Errorf("the page complains:\n%s", strings.Join(problems, "\n"))
	}
}

// tab is a browser with a page of this package.
type tab struct {
	*browser.Browser
	t *testing.T
}

func openTab(t *testing.T) tab { return tab{browser.Open(t), t} }

// selectedInView is true in a page if the timeline shows the event whose state is listed.
const selectedInView = `(() => {
	const part = partOf(app.lanes, app.run, app.view.at);
	return part.marks > app.view.scroll + size.axis && part.marks < app.view.scroll + app.height;
})()`

// TestVerdict checks what a page says beside the name of the run.
func TestVerdict(t *testing.T) {
	failed := failedRun()
	expected := *failed
	expected.Violations, expected.Expected = nil, failed.Violations
	for want, s := range map[string]*story.Story{"failed": failed, "expected violation": &expected, "passed": {}} {
		page := string(pageOf(t, &Page{Story: s}, mostBytes))
		if _, rest, _ := strings.Cut(page, `<span class="verdict `); !strings.HasPrefix(rest[strings.Index(rest, ">")+1:], want+"<") {
			t.Errorf("the page does not say %q but %.60s", want, rest)
		}
	}
}

// show writes a page to a file and opens it.
func (b tab) show(page []byte) {
	b.t.Helper()
	file := filepath.Join(b.t.TempDir(), "page.html")
	if err := os.WriteFile(file, page, 0o644); err != nil {
		b.t.Fatal(err)
	}
	b.open("file://" + file)
}

// open opens a page and waits until it is ready.
func (b tab) open(url string) {
	b.t.Helper()
	b.Call("Page.navigate", map[string]any{"url": url}, nil)
	if url != "about:blank" {
		b.WaitFor("window.app && app.lanes && document.querySelector('#history').children.length")
	}
}

// click clicks at a place of the page. The parameter is a JavaScript expression with the value [x, y].
func (b tab) click(place string) {
	b.t.Helper()
	var x, y float64
	if _, err := fmt.Sscan(b.Eval("("+place+").join(' ')"), &x, &y); err != nil {
		b.t.Fatal(err)
	}
	for _, kind := range []string{"mouseMoved", "mousePressed", "mouseReleased"} {
		b.Call("Input.dispatchMouseEvent", map[string]any{"type": kind, "x": x, "y": y, "button": "left", "clickCount": 1}, nil)
	}
}

// shoot saves a screenshot if the command line asks for screenshots.
func (b tab) shoot(name string) {
	b.t.Helper()
	if *screenshots != "" {
		b.Screenshot(filepath.Join(*screenshots, name+".png"))
	}
}
