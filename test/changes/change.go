package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
)

// recentHours is how far a change is assumed to reach back from its newest commit, if nothing says where it begins.
const recentHours = 4

// change is the difference between a base commit and the working tree.
type change struct {
	head    string   // hash of the newest commit
	files   []string // a renamed file has both of its names here
	unknown bool     // the files cannot be found out, so all of them count as changed
	source  string   // how the base was found, or why it was not

	onlyAdditions bool // go.mod has changed, but it has at most gained requirements
}

func (c change) String() string {
	if c.unknown {
		return "all files, because " + c.source
	}
	return fmt.Sprintf("%d files %s", len(c.files), c.source)
}

func (c change) touches(file string) bool { return c.unknown || slices.Contains(c.files, file) }

// onlyMarkdown reports whether the change has files, and all of them are Markdown.
func (c change) onlyMarkdown() bool {
	for _, file := range c.files {
		if !isMarkdown(file) {
			return false
		}
	}
	return len(c.files) > 0
}

func isMarkdown(file string) bool { return strings.HasSuffix(file, ".md") }

// findChange uses the first of these that knows a base: CI_BASE, the CI service, the upstream branch, uncommitted
// files, and the times of the commits.
func findChange(repo clone, getenv func(string) string) (change, error) {
	if name := getenv("CI_BASE"); name != "" {
		base, err := repo.forkPoint(name)
		if err != nil {
			return change{}, fmt.Errorf("CI_BASE must name a commit that shares history with HEAD in this clone: %w", err)
		}
		return repo.since(base, "CI_BASE")
	}
	head, err := repo.git("rev-parse", "HEAD")
	if err != nil {
		return change{unknown: true, source: "there is no history: " + err.Error()}, nil
	}
	if name, variable := serviceBase(getenv); name != "" {
		base, err := repo.forkPoint(name)
		if err != nil {
			source := fmt.Sprintf("this clone does not reach back to %s (%s); fetch more history", name, variable)
			return change{head: head, unknown: true, source: source}, nil
		}
		return repo.since(base, variable)
	}
	// In a fresh clone, these branches are at HEAD, which says nothing about the change.
	for _, name := range []string{"@{upstream}", "origin/HEAD", "main"} {
		if base, err := repo.forkPoint(name); err == nil && base != head {
			return repo.since(base, "the merge base with "+name)
		}
	}
	// In CI, a file that the service has left in the clone must not pass for the change.
	if getenv("CI") == "" {
		if c, err := repo.since(head, "only uncommitted files"); err != nil || len(c.files) > 0 {
			return c, err
		}
	}
	return repo.recent(head)
}

// serviceBase returns the base that GitLab or GitHub names, and the variable that it comes from.
func serviceBase(getenv func(string) string) (name, variable string) {
	if branch := getenv("GITHUB_BASE_REF"); branch != "" {
		return "origin/" + branch, "GITHUB_BASE_REF"
	}
	for _, variable := range []string{"CI_MERGE_REQUEST_DIFF_BASE_SHA", "CI_COMMIT_BEFORE_SHA", "GITHUB_EVENT_PATH"} {
		name := getenv(variable)
		if variable == "GITHUB_EVENT_PATH" {
			name = beforePush(name)
		}
		if strings.Trim(name, "0") != "" { // for a new branch, both services give a hash of zeros
			return name, variable
		}
	}
	return "", ""
}

// beforePush reads the file of a GitHub event. It returns the commit before a push, and "" for other events.
func beforePush(file string) string {
	var event struct{ Before string }
	if text, err := os.ReadFile(file); err != nil || json.Unmarshal(text, &event) != nil {
		return ""
	}
	return event.Before
}

// clone is the root directory of a git repository.
type clone string

func (r clone) git(args ...string) (string, error) {
	out, err := exec.Command("git", append([]string{"-C", string(r)}, args...)...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && len(exit.Stderr) > 0 {
		first, _, _ := strings.Cut(string(exit.Stderr), "\n")
		err = errors.New(first)
	}
	if err != nil {
		return "", fmt.Errorf("git %s: %w", args[0], err)
	}
	return strings.TrimSuffix(string(out), "\n"), nil
}

// forkPoint returns the newest commit that HEAD has in common with a branch or a commit.
func (r clone) forkPoint(name string) (string, error) {
	return r.git("merge-base", "--end-of-options", name, "HEAD")
}

// since returns all that differs from the commit base, including uncommitted and untracked files.
func (r clone) since(base, source string) (change, error) {
	head, err1 := r.git("rev-parse", "HEAD")
	changed, err2 := r.git("diff", "--name-only", "--no-renames", "-z", base, "--")
	added, err3 := r.git("ls-files", "--others", "--exclude-standard", "-z")
	files := strings.FieldsFunc(changed+added, func(r rune) bool { return r == 0 })
	c := change{head: head, files: files, source: fmt.Sprintf("since %.8s (%s)", base, source)}
	if c.touches("go.mod") {
		c.onlyAdditions = r.onlyAddsRequirements(base)
	}
	return c, errors.Join(err1, err2, err3)
}

// recent returns the change of the last recentHours before the commit head. It does not depend on the present time,
// so that a commit gets the same checks whenever CI runs.
func (r clone) recent(head string) (change, error) {
	text, err := r.git("show", "--no-patch", "--format=%ct", head)
	if err != nil {
		return change{}, err
	}
	seconds, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return change{}, fmt.Errorf("the time of the commit %s: %w", head, err)
	}
	base, err := r.git("rev-list", "-1", "--first-parent", fmt.Sprintf("--min-age=%d", seconds-recentHours*3600), head)
	if err != nil {
		return change{}, err
	}
	if base == "" {
		source := fmt.Sprintf("this clone has less than %d hours of history; fetch more, or set CI_BASE", recentHours)
		return change{head: head, unknown: true, source: source}, nil
	}
	return r.since(base, fmt.Sprintf("a guess: the last %d hours of commits; set CI_BASE to name the base", recentHours))
}
