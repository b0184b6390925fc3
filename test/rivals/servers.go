package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/internal/freeport"
	"github.com/lockstep-log/lockstep/internal/live"
)

// nodes is the number of nodes of each cluster.
const nodes = 3

// servers are the running processes of a cluster.
type servers struct {
	running   []*live.Process
	addresses []string // addresses for clients of Kafka, or of NATS
	own       []string // addresses for the client of this project
	data      []string // data directories

	launch       []func() (*live.Process, error) // starts the node with this index again
	writtenEnded float64                         // bytes that the processes wrote which stopNode has ended
}

// start starts a process whose output goes to a file in dir.
func (s *servers) start(dir, name, program string, args ...string) error {
	launch := func() (*live.Process, error) {
		return live.StartProcess(filepath.Join(dir, name+".log"), program, args...)
	}
	p, err := launch()
	if err == nil {
		s.running = append(s.running, p)
		s.launch = append(s.launch, launch)
		s.data = append(s.data, filepath.Join(dir, name))
	}
	return err
}

// stopNode stops a node cleanly. It kills the node if ctx ends first.
func (s *servers) stopNode(ctx context.Context, i int) error {
	p := s.running[i]
	s.writtenEnded += ioCount(p, writeBytes)
	if err := p.Signal(syscall.SIGTERM); err != nil {
		p.Kill()
		return fmt.Errorf("stop node %d: %w", i+1, err)
	}
	spare := context.AfterFunc(ctx, p.Kill)
	_ = p.Wait() // after a signal, Java's exit status is not 0
	if !spare() {
		return fmt.Errorf("node %d has not stopped: %w", i+1, context.Cause(ctx))
	}
	return nil
}

// startNode starts a node that has stopped.
func (s *servers) startNode(i int) error {
	p, err := s.launch[i]()
	if err == nil {
		s.running[i] = p
	}
	return err
}

// stop kills the processes, because their data is not needed any more.
func (s *servers) stop() {
	for _, p := range s.running {
		p.Kill()
	}
}

// startLockstep starts three nodes of this project, each in its own process.
func startLockstep(ctx context.Context, dir, program string, tuning adapter.TuningConfig) (s servers, err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return s, err
	}
	c, err := live.New(dir, program, nodes)
	if err != nil {
		return s, err
	}
	for _, n := range c {
		n.Config.Tuning = tuning
		s.data = append(s.data, n.Config.Data)
		s.launch = append(s.launch, func() (*live.Process, error) {
			err := n.Start(ctx)
			return n.Process(), err
		})
	}
	err = c.Start(ctx)
	for _, n := range c {
		if p := n.Process(); p != nil {
			s.running = append(s.running, p)
		}
	}
	s.addresses, s.own = c.Kafka(), c.Servers()
	return s, err
}

// kafkaProperties configures a node of Apache Kafka, whose new groups wait for no further members. All other settings have their defaults, so
// records are not synced before they are acknowledged.
const kafkaProperties = `process.roles=broker,controller
node.id=%d
controller.quorum.voters=%s
listeners=PLAINTEXT://%s,CONTROLLER://%s
advertised.listeners=PLAINTEXT://%[3]s
controller.listener.names=CONTROLLER
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
group.initial.rebalance.delay.ms=0
offsets.topic.num.partitions=4
transaction.state.log.num.partitions=16
log.dirs=%[5]s
`

// startKafka starts three nodes of Apache Kafka. The lines in settings are added to their properties.
func startKafka(ctx context.Context, dir, jars, settings string) (s servers, err error) {
	free, err := freeport.Addresses(2 * nodes)
	if err != nil {
		return s, err
	}
	s.addresses = free[:nodes]
	var voters []string
	for i, controller := range free[nodes:] {
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, controller))
	}
	classes := filepath.Join(jars, "*")
	formatted := make(chan error, nodes)
	for i := range nodes {
		file := filepath.Join(dir, kafkaName(i)+".properties")
		text := fmt.Sprintf(kafkaProperties, i+1, strings.Join(voters, ","), free[i], free[nodes+i], filepath.Join(dir, kafkaName(i)))
		if err := os.WriteFile(file, []byte(text+settings), 0o644); err != nil {
			return s, err
		}
		go func() {
			const id = "bG9ja3N0ZXAtcml2YWxzAA" // any 16 bytes in base64
			out, err := exec.CommandContext(ctx, "java", "-cp", classes, "kafka.tools.StorageTool", "format", "-t", id, "-c", file).CombinedOutput()
			if err != nil {
				err = fmt.Errorf("format %s: %w: %s", file, err, out)
			}
			formatted <- err
		}()
	}
	for range nodes {
		err = errors.Join(err, <-formatted)
	}
	for i := 0; i < nodes && err == nil; i++ {
		err = s.start(dir, kafkaName(i), "java", "-Xmx1g", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", classes,
			"kafka.Kafka", filepath.Join(dir, kafkaName(i)+".properties"))
	}
	// A topic can be created while the slowest node is still starting, and clients give up on a closed port.
	for i := 0; i < nodes && err == nil; i++ {
		err = awaitPort(ctx, s.addresses[i])
	}
	return s, err
}

// awaitPort waits until an address accepts connections.
func awaitPort(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for again := time.Tick(100 * time.Millisecond); ; {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err == nil {
			return c.Close()
		}
		select {
		case <-again:
		case <-ctx.Done():
			return fmt.Errorf("a node has not started: %w", err)
		}
	}
}

func kafkaName(i int) string { return fmt.Sprintf("kafka-%d", i+1) }

// startNATS starts three nodes of NATS that sync each message before they acknowledge it.
func startNATS(dir, program string) (s servers, err error) {
	free, err := freeport.Addresses(2 * nodes)
	if err != nil {
		return s, err
	}
	s.addresses = free[:nodes]
	routes := "nats://" + strings.Join(free[nodes:], ", nats://")
	for i := range nodes {
		name := natsName(i)
		file := filepath.Join(dir, name+".conf")
		text := fmt.Sprintf("server_name: %s\nlisten: %q\njetstream { store_dir: %q, sync_interval: always }\ncluster { name: rivals, listen: %q, routes: [ %s ] }\n",
			name, free[i], filepath.Join(dir, name), free[nodes+i], routes)
		if err := errors.Join(os.WriteFile(file, []byte(text), 0o644), s.start(dir, name, program, "-c", file)); err != nil {
			return s, err
		}
	}
	return s, nil
}

func natsName(i int) string { return fmt.Sprintf("nats-%d", i+1) }
