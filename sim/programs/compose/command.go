package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	composecli "github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"
	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/internal/shell"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type initFlags struct {
	choices

	output   string
	force    bool
	profiles []string
}

// Command returns the command init.
func Command() *cobra.Command {
	var f initFlags
	c := &cobra.Command{
		Use:   "init [COMPOSE.yaml...]",
		Short: "Write a cluster file from the files of Docker Compose",
		Long: "Write a cluster file from the files of Docker Compose, and say what could not be carried\n" +
			"over. Later files override earlier ones. Without any, they are found as Compose finds them.",
		Example: "  sim init compose.yaml --tests e2e && sim run cluster.yaml --seed 1",
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.run(c, args); err != nil {
				return commands.BadInputf("init: %w", err)
			}
			return nil
		},
	}
	set := c.Flags()
	set.StringVarP(&f.output, "output", "o", "", "write to this `FILE` (default: cluster.yaml beside the first compose file)")
	set.BoolVar(&f.force, "force", false, "overwrite that file if it exists")
	set.StringSliceVar(&f.tests, "tests", nil, "run this `SERVICE` as a test suite before, during and after the faults; may be repeated")
	set.StringSliceVar(&f.loads, "load", nil, "repeat this `SERVICE` as load during the faults; may be repeated")
	set.BoolVar(&f.installed, "installed", false, "run the commands with the programs of this machine, and use no images")
	set.StringSliceVar(&f.clients, "client", nil, "make this `SERVICE` a client, which runs once and must succeed despite the faults; may be repeated")
	set.StringSliceVar(&f.profiles, "profile", nil, "also carry over the services of this `PROFILE`; may be repeated")
	return c
}

func (f *initFlags) run(c *cobra.Command, paths []string) error {
	o := &original{envFiles: map[string][]types.EnvFile{}, values: map[string]string{}}
	p, warnings, err := o.load(c.Context(), paths, f.profiles)
	if err != nil {
		return err
	}
	output := f.output
	if output == "" {
		here, _ := os.Getwd() // without it, the path stays absolute
		output = filepath.Clean(relative(here, filepath.Join(p.WorkingDir, "cluster.yaml")))
	}
	if err := f.mayWrite(output, p.ComposeFiles); err != nil {
		return err
	}
	folder, err := filepath.Abs(filepath.Dir(output))
	if err != nil {
		return err
	}
	file, err := convert(p, o, f.choices, folder)
	if err != nil {
		return inFiles(p.ComposeFiles, err)
	}
	for _, warning := range warnings {
		if name := unsetVariable.FindStringSubmatch(warning); name != nil {
			file.add(important, "", "Variables that are not set, and that a run may ask for", name[1])
		} else {
			file.add(ordinary, "", file.hide(warning))
		}
	}
	if err := sweep.WriteBytes(output, file.text(time.Now())); err != nil {
		return err
	}
	file.printNotes(c.ErrOrStderr())
	_, err = fmt.Fprintf(c.OutOrStdout(), "%s is written. Try it:\n%s run %s --seed 1 --verbose\n", output, shell.Program(), shell.Quote(output))
	return err
}

// mayWrite returns an error if the cluster file would have a wrong name, or would replace a file that must stay.
func (f *initFlags) mayWrite(output string, inputs []string) error {
	if ext := strings.ToLower(filepath.Ext(output)); ext != ".yaml" && ext != ".yml" {
		return fmt.Errorf("--output %s: the name of a cluster file must end in .yaml or .yml", output)
	}
	if _, err := os.Lstat(output); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	existing, _ := os.Stat(output) // nil for a link that leads nowhere
	for _, input := range inputs {
		if info, err := os.Stat(input); err == nil && existing != nil && os.SameFile(info, existing) {
			return fmt.Errorf("%s is the compose file itself; choose another name with --output", output)
		}
	}
	if !f.force {
		return fmt.Errorf("%s exists; add --force to overwrite it, or choose another name with --output", output)
	}
	return nil
}

// load reads the files as Compose does, with the variables of the environment and of .env. It also returns the
// warnings of the loader.
func (o *original) load(ctx context.Context, paths, profiles []string) (*types.Project, []string, error) {
	var log logged
	logger := logrus.StandardLogger() // compose-go warns only there
	defer logger.SetOutput(logger.Out)
	defer logger.ReplaceHooks(logger.ReplaceHooks(logrus.LevelHooks{logrus.WarnLevel: {&log}}))
	logger.SetOutput(io.Discard)

	options, err := composecli.NewProjectOptions(paths,
		composecli.WithOsEnv, composecli.WithConfigFileEnv, composecli.WithDefaultConfigPath,
		composecli.WithEnvFiles(), checkEnvFiles, composecli.WithDotEnv,
		composecli.WithDefaultProfiles(profiles...), composecli.WithLoadOptions(o.record))
	if err != nil {
		return nil, nil, err
	}
	if len(options.ConfigPaths) == 0 {
		return nil, nil, errors.New("there is no compose.yaml in this folder or above it; name the file")
	}
	copies, err := os.MkdirTemp("", "sim-init-")
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = os.RemoveAll(copies) }()
	if err := checkFiles(options, copies); err != nil {
		return nil, nil, err
	}
	p, err := options.LoadProject(ctx)
	if err == nil {
		err = o.read(ctx, p)
	}
	if err != nil {
		return nil, nil, inFiles(options.ConfigPaths, err)
	}
	slices.Sort(log)
	return p, log, nil
}

// inFiles puts the names of the compose files before an error that names none of them.
func inFiles(paths []string, err error) error {
	if slices.ContainsFunc(paths, func(path string) bool { return strings.Contains(err.Error(), filepath.Base(path)) }) {
		return err
	}
	return fmt.Errorf("%s: %w", strings.Join(paths, ", "), err)
}

// unsetVariable matches a warning of compose-go.
var unsetVariable = regexp.MustCompile(`^The "(.*)" variable is not set`)

// logged is a logrus.Hook that collects the warnings which matter for the cluster file.
type logged []string

func (*logged) Levels() []logrus.Level { return []logrus.Level{logrus.WarnLevel} }

func (l *logged) Fire(e *logrus.Entry) error {
	if !strings.Contains(e.Message, "`version` is obsolete") {
		*l = append(*l, e.Message)
	}
	return nil
}
