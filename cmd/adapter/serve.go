package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shell"
)

func formatCommand() *cobra.Command {
	var file string
	var replace, anyway bool
	cmd := &cobra.Command{
		Use:   "format --config FILE [--replace]",
		Short: "Prepare an empty data directory for a node",
		Long: `Prepare an empty data directory for a node.

Only this command does so. "adapter serve" refuses a directory that was not
formatted, because an empty directory may mean that a disk was lost.

If a node has lost its disk, use --replace. Its replicas then return under new
ids, once the other members of their raft groups agree. A node that was
formatted without --replace could break promises that it made before, for
example vote twice; so format without --replace is refused if other nodes
already know this node.

--replace is refused if a process of the node answers, because then its disk is
not lost. --even-if-it-answers formats the directory anyway.`,
		Args: withUsage(cobra.NoArgs),
		RunE: onFiles(func(cmd *cobra.Command, _ []string) error {
			c, err := loadConfig(file)
			if err != nil {
				return err
			}
			if err := format(cmd, c, replace, anyway); err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "formatted %s for node %d of cluster %d\n", c.Data, c.Node, c.Cluster)
			return nil
		}),
	}
	configFlag(cmd, &file)
	cmd.Flags().BoolVar(&replace, "replace", false, "the directory replaces one that this node has lost")
	cmd.Flags().BoolVar(&anyway, "even-if-it-answers", false, "with --replace: format although a process of the node runs, and give up its data")
	return cmd
}

func format(cmd *cobra.Command, c adapter.Config, replace, anyway bool) error {
	if !replace {
		if anyway {
			return usage{errors.New("--even-if-it-answers requires --replace")}
		}
		return adapter.Format(cmd.Context(), c, false)
	}
	only, err := adapter.Replace(cmd.Context(), c, anyway)
	if err == nil && only != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "no other node that answers has a copy of %s: if the old data directory still exists, keep it\n", only)
	}
	return err
}

func serveCommand() *cobra.Command {
	var file, rack string
	var autoFormat, wait bool
	cmd := &cobra.Command{
		Use:   "serve --config FILE",
		Short: "Run a node",
		Long: `Run a node until it is interrupted. The first interrupt stops it cleanly, a
second one kills it.

If the configuration has "admin", the node serves a page with the cluster's
state there, and /healthz, /readyz, /metrics and /status for programs. It writes
its log to standard error.

The data directory must have been formatted. With --auto-format, an empty one is
formatted first: as a new node, or as a replacement if the cluster knows the
node. If no majority of the cluster answers, the node waits until all of
"firstNodes" are there. Kubernetes needs this, because it starts nodes without a
person who knows whether a disk is new or was lost.

With --wait-for-config, the configuration may be written after the start.
Testcontainers needs this, because it learns the port that the node must
advertise only once the container runs.`,
		Args: withUsage(cobra.NoArgs),
		RunE: working(func(cmd *cobra.Command, _ []string) error {
			if wait && file != "" && !awaitConfig(cmd.Context(), file, cmd.ErrOrStderr()) {
				return nil
			}
			c, err := loadConfig(file)
			if err != nil {
				return err
			}
			if err := metadata.ValidateRack(rack); err != nil {
				return usage{fmt.Errorf("--rack: %w", err)}
			}
			for i := range c.Nodes {
				if rack != "" && c.Nodes[i].ID == c.Node {
					c.Nodes[i].Rack = rack
				}
			}
			if autoFormat {
				return adapter.ServeFormatted(cmd.Context(), c, cmd.ErrOrStderr())
			}
			return adapter.Serve(cmd.Context(), c, cmd.ErrOrStderr())
		}),
	}
	configFlag(cmd, &file)
	cmd.Flags().StringVar(&rack, "rack", "", "`name` of the node's failure domain, such as its machine, instead of the one in the configuration")
	cmd.Flags().BoolVar(&autoFormat, "auto-format", false, "format the data directory if it is empty, after asking the other nodes")
	cmd.Flags().BoolVar(&wait, "wait-for-config", false, "wait until the configuration file exists and is not empty")
	return cmd
}

func configFlag(cmd *cobra.Command, file *string) {
	cmd.Flags().StringVarP(file, "config", "c", "", "the node's configuration `file` (YAML)")
}

// loadConfig reads the node's configuration. If there is none, the error tells new users how to
// get one.
func loadConfig(file string) (adapter.Config, error) {
	if file == "" {
		return adapter.Config{}, usage{errors.New(`use --config FILE to name the node's configuration; "adapter config --example" prints an example`)}
	}
	c, err := adapter.LoadConfig(file)
	if err != nil && ofProgram(file) {
		return c, usage{fmt.Errorf(`%s belongs to a program that uses package lockstep. That program formats and serves its directory by itself, also after a disk was replaced; `+
			`"adapter recover --dir D" and "adapter inspect D" work on the directory`, file)}
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf(`%w; write one, or start from an example that "adapter config --example" prints`, err)
	}
	return c, err
}

// ofProgram reports whether a path is the directory of a node of package lockstep, or the file that describes it.
func ofProgram(path string) bool {
	_, err := adapter.LoadDirectory(strings.TrimSuffix(path, ".lockstep.yaml"))
	return err == nil && (strings.HasSuffix(path, "data.lockstep.yaml") || !strings.HasSuffix(path, ".yaml"))
}

func devCommand() *cobra.Command {
	var d adapter.DevConfig
	var topics []string
	cmd := &cobra.Command{
		Use:   "dev --dir D",
		Short: "Run a whole cluster in this process, on loopback",
		Long: `Run a whole cluster in this process, on loopback.

If the directory is new, the command creates a cluster in it; otherwise it
starts the existing one. The first interrupt stops all nodes cleanly, a second
one kills them. The configuration of each node is written to the directory, and
"adapter serve" accepts it.`,
		Args: withUsage(cobra.NoArgs),
		RunE: working(func(cmd *cobra.Command, _ []string) error {
			if err := checkDev(cmd, &d); err != nil {
				return err
			}
			for _, t := range topics {
				topic, err := parseTopic(t)
				if err != nil {
					return err
				}
				d.Topics = append(d.Topics, topic)
			}
			out := cmd.OutOrStdout()
			return adapter.Dev(cmd.Context(), d, cmd.ErrOrStderr(), func(nodes []adapter.Config, topics []string) { printWelcome(out, &d, nodes, topics) })
		}),
	}
	f := cmd.Flags()
	f.StringVar(&d.Dir, "dir", "", "`directory` of the cluster; it is created if necessary")
	f.IntVar(&d.Nodes, "nodes", 0, "number of nodes of a new cluster (default 3)")
	f.StringArrayVar(&topics, "topic", nil, "create the topic `NAME:PARTITIONS` if it does not exist, may be repeated (default for a new cluster: demo:1)")
	f.IntVar(&d.Port, "port", 0, "port of the first node of a new cluster; the other nodes use the following ones (default 9101)")
	f.IntVar(&d.KafkaPort, "kafka-port", defaultKafkaPort, "port at which the first node of a new cluster serves Kafka clients; if a port is in use, the next free one is taken; 0 means none")
	f.BoolVar(&d.TLS, "tls", false, "make a new cluster that uses TLS, with certificates of its own in the directory")
	return cmd
}

// defaultKafkaPort is the port that Kafka's clients and tools use by default.
const defaultKafkaPort = 9092

// checkDev returns an error if no directory is given, or if the user has set the number of nodes or the
// port to 0. DevConfig would use a default instead of the 0.
func checkDev(cmd *cobra.Command, d *adapter.DevConfig) error {
	switch {
	case d.Dir == "":
		return usage{errors.New("dev: use --dir DIR to name the cluster's directory; it is created if necessary")}
	case d.Nodes == 0 && cmd.Flags().Changed("nodes"):
		return usage{fmt.Errorf("dev: 0 nodes; use 1 to %d", adapter.MaxDevNodes)}
	case d.Port == 0 && cmd.Flags().Changed("port"):
		return usage{errors.New("dev: port 0; give the first node's port, or leave out --port")}
	}
	return nil
}

// usage is an error about an argument. It matches adapter.ErrInput.
type usage struct{ error }

// Is reports whether target is adapter.ErrInput.
func (usage) Is(target error) bool { return target == adapter.ErrInput }

// parseTopic parses NAME or NAME:PARTITIONS.
func parseTopic(text string) (adapter.TopicConfig, error) {
	name, count, given := strings.Cut(text, ":")
	t := adapter.TopicConfig{Name: name, Partitions: 1}
	if given {
		n, err := strconv.Atoi(count)
		if err != nil || n < 1 {
			return t, usage{fmt.Errorf("--topic %s: write NAME:PARTITIONS, as in orders:4", text)}
		}
		t.Partitions = n
	}
	return t, nil
}

// printWelcome prints the addresses of a development cluster and the commands to try next.
func printWelcome(out io.Writer, d *adapter.DevConfig, nodes []adapter.Config, topics []string) {
	program, servers := shell.Program(), ""
	if nodes[0].Listen != defaultServers[0] {
		servers = " --server " + nodes[0].Listen
	}
	fmt.Fprintf(out, "%d nodes are running, their data is in %s\n\n", len(nodes), d.Dir)
	for i := range nodes {
		c := &nodes[i]
		kafka := ""
		if c.Kafka != "" {
			kafka = "  Kafka " + c.Kafka
		}
		for _, l := range c.KafkaListeners {
			kafka += "  " + l.Name + " " + cmp.Or(l.Advertised, l.Listen)
		}
		fmt.Fprintf(out, "  node %d  %s  http://%s/%s\n", c.Node, c.Listen, c.Admin, kafka)
	}
	fmt.Fprintf(out, "\nIn another shell:\n\n")
	authority := nodes[0].TLS.Authority
	if full, err := filepath.Abs(authority); err == nil && authority != "" {
		authority = shell.Quote(full)
		fmt.Fprintf(out, "  export %s_CA=%s\n", tlsVariable, authority)
	}
	for _, t := range topics {
		fmt.Fprintf(out, "  %s produce %s%s\n", program, t, servers)
		fmt.Fprintf(out, "  %s consume %s --from-beginning%s\n", program, t, servers)
	}
	if len(nodes[0].FirstNodes) > 0 {
		fmt.Fprintf(out, "  %s topic create orders --partitions 4%s\n", program, servers)
	}
	if address := nodes[0].Kafka; address != "" && authority != "" {
		fmt.Fprintf(out, "  kcat -X security.protocol=ssl -X ssl.ca.location=%s -b %s -L\n", authority, address)
	} else if address != "" {
		fmt.Fprintf(out, "  kcat -b %s -L\n", address)
	}
	fmt.Fprintf(out, "  %s status%s\n\nCtrl-C stops the cluster.\n", program, servers)
}
