package story

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/timeline"
)

// These patterns match lines without their indentation, which the timeline does not have.
var (
	// writerPrefix names a process other than the first one of its machine.
	writerPrefix = regexp.MustCompile(`^\[[^\]]+\] `)
	// firstFrame matches what follows an error's message in Java, JavaScript, C#, Ruby, Go, Rust, PHP and C.
	firstFrame = regexp.MustCompile(`^(?:at (?:new |async )?[^\s(]+(?: \[as \w+\])? ?\(.*\)(?: ~?\[.*\]| in .*:line \d+| \{)?$|at (?:async )?\S*[./a-z]\S*:\d+(?: \{)?$|` +
		`from \S+:\d+:in |goroutine \d+ .*\[.*\]:$|[Ss]tack (?:back)?trace:$|#\d+ +(?:0x|/|\{main))`)
	// laterFrame matches lines that only belong to a stack if one has begun.
	laterFrame = regexp.MustCompile(`^(?:\.\.\. ?\d+ |Caused by: |Suppressed: |--- End of |\d+: +(?:0x|<|\S+$|\S+::)|note: Some details)`)
	// goFile matches the second line of a call in Go.
	goFile = regexp.MustCompile(`^\S+\.(?:go|s):\d+(?: \+0x.*)?$`)

	pythonError = regexp.MustCompile(`^(?:(?:[\w<>]+\.)*_?[A-Z]\w*(?:: |$)|\w+(?:\.\w+)+: )`)
	pythonChain = regexp.MustCompile(`^(?:During handling of the above exception|The above exception was the direct cause)`)
)

const (
	pythonTraceback = "Traceback (most recent call last):"
	// longestSource is how many lines Python prints between two calls, or between two tracebacks of a chain.
	longestSource = 8
	// stackPauseNs is the longest time between two lines of a stack. A slow call site may delay the program that prints it.
	stackPauseNs = 1e9
	// stackIndent begins each line of a joined stack but the first.
	stackIndent = "\n    "
)

// joinStacks returns the marks with one mark for each traceback or stack in the logs. Its first line is the error.
func joinStacks(marks []timeline.Mark) []timeline.Mark {
	marks = slices.Clone(marks)
	bursts := map[uint64][]*timeline.Mark{} // the latest lines of each machine
	for i := range marks {
		m := &marks[i]
		burst := bursts[m.Node]
		if len(burst) > 0 && (m.Kind == timeline.MarkServes || m.AtNs-burst[len(burst)-1].AtNs > stackPauseNs) {
			joinBurst(burst)
			burst = nil
		}
		if m.Kind == timeline.MarkLogged {
			burst = append(burst, m)
		}
		bursts[m.Node] = burst
	}
	for _, burst := range bursts {
		joinBurst(burst)
	}
	return slices.DeleteFunc(marks, func(m timeline.Mark) bool { return m.Kind == timeline.MarkLogged && m.Text == "" })
}

// joinBurst moves the text of each stack into its first mark, and leaves the others empty.
func joinBurst(burst []*timeline.Mark) {
	lines := make([]string, len(burst))
	for i, m := range burst {
		lines[i] = strings.TrimSpace(m.Text[len(writerPrefix.FindString(m.Text)):])
	}
	for i := 0; i < len(lines); {
		first := burst[i]
		n, raised := traceback(lines[i:])
		if n > 0 {
			first.Text = writerPrefix.FindString(first.Text) + raised + stackIndent + strings.Join(lines[i:i+n], stackIndent)
		} else if n = 1 + frames(lines[i+1:]); n > 1 {
			first.Text = timeline.Plain(first.Text) + stackIndent + strings.Join(lines[i+1:i+n], stackIndent)
		}
		for _, m := range burst[i+1 : i+n] {
			m.Text = ""
		}
		i += n
	}
}

// frames returns how many of the first lines are the calls of a stack.
func frames(lines []string) (n int) {
	for n < len(lines) {
		switch {
		case firstFrame.MatchString(lines[n]), n > 0 && laterFrame.MatchString(lines[n]):
			n++
		case n+1 < len(lines) && goFile.MatchString(lines[n+1]):
			n += 2
		default:
			return n
		}
	}
	return n
}

// traceback returns how many of the first lines are a chain of Python's tracebacks, and its exceptions in their order.
func traceback(lines []string) (n int, raised string) {
	var errors []string
	for from := 0; from < len(lines) && strings.HasSuffix(lines[from], pythonTraceback); {
		length, exception := oneTraceback(lines[from:])
		n = from + length
		errors = append(errors, exception)
		rest := lines[n:min(n+longestSource, len(lines))]
		link := slices.IndexFunc(rest, func(line string) bool { return pythonChain.MatchString(line) || line == pythonTraceback })
		if link < 0 || rest[link] == pythonTraceback {
			break
		}
		from = n + link + 1
	}
	return n, strings.Join(errors, "; then ")
}

// oneTraceback returns the length of a traceback and its exception. One that was cut short ends at its last call.
func oneTraceback(lines []string) (n int, exception string) {
	n = 1
	for i := 1; i < len(lines) && i <= n+longestSource; i++ {
		if strings.HasPrefix(lines[i], `File "`) {
			n = i + 1
		} else if pythonError.MatchString(lines[i]) {
			return i + 1, lines[i]
		}
	}
	return n, "an unfinished traceback"
}
