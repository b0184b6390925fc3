package harness

import (
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
)

// replacedVariable is an environment variable with the modules of the test that are replaced by folders.
const replacedVariable = "SIM_REPLACED_MODULES"

// replacedModules returns the value of replacedVariable. Only with -trimpath do the files of these modules look like
// those of released ones, so without it the go command is not asked.
var replacedModules = sync.OnceValue(func() string {
	flags, settings := buildSettings()
	if !slices.Contains(flags, "-trimpath=true") {
		return ""
	}
	const format = "{{with .Module}}{{if and .Replace (not .Replace.Version)}}{{.Path}}{{end}}{{end}}"
	c := exec.Command("go", slices.Concat([]string{"list", "-e", "-deps", "-test", "-f", format}, flags, []string{"."})...)
	c.Dir, c.Env = startDir, append(os.Environ(), settings...)
	out, _ := c.Output() // if this fails, the second build fails, too, and says more
	return strings.Join(slices.Compact(slices.Sorted(strings.FieldsSeq(string(out)))), " ")
})

// replaced is read before any program runs, because programs may change the environment.
var replaced = strings.Fields(os.Getenv(replacedVariable))

// Replacements returns the modules of the second build that are replaced by folders. Go 1.26 records no dependencies in
// the binary of a test, so debug.ReadBuildInfo cannot tell.
func Replacements() *debug.BuildInfo {
	info := &debug.BuildInfo{}
	for _, path := range replaced {
		info.Deps = append(info.Deps, &debug.Module{Path: path, Replace: &debug.Module{}})
	}
	return info
}
