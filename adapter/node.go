package adapter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"google.golang.org/grpc"

	"github.com/lockstep-log/lockstep/adapter/kafka"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/quota"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// Node is a node that runs in this process.
type Node struct {
	cfg     Config
	log     *slog.Logger
	loop    *osenv.Loop
	disk    *osenv.Disk
	network *rpc.Network
	server  *grpc.Server
	service *rpc.ClientService
	budgets *rpc.Budgets
	meter   quota.Meter // what all clients use, whichever port they have connected to
	tls     *security
	admin   *http.Server // nil if no admin address is configured
	console *console     // nil if no admin address is configured
	kafka   *kafkaServer // nil if no address for Kafka clients is configured
	engine  *engine.Node // its methods must only be called on the event loop
	tracer  *tracer
	started time.Time

	room       atomic.Pointer[diskRoom] // the latest result of measureRoom
	adminConns httpConnections

	kafkaPorts []kafka.Port                  // one for each of Config.listeners
	keys       map[secure.Files]*secure.Keys // the certificates of the node and of its listeners

	firstStart atomic.Uint32 // the rpc.FirstStart that the node's status reports
	admitting  atomic.Bool   // the node has read its directory, and has never taken part in the cluster
	// firstNodes describes the other first nodes while this one waits for them, and is nil otherwise.
	firstNodes atomic.Pointer[string]

	recovered   chan struct{} // closed once the node has recovered
	kafkaOpened chan struct{} // closed once Kafka clients can connect
	ready       chan struct{} // closed once the node serves
	failed      chan error    // receives at most one error, when the node stops itself
	close       sync.Once
	claimed     sync.Once // see noteClaim

	// The fields below must only be used on the event loop.
	unlisted     bool         // the controller's list of nodes did not contain this node when it was last checked
	checkingList bool         // the node is asking the controller whether its list contains this node
	leaders      *leaderWatch // nil on a node without states

	secrets    [][]byte    // the secrets of the nodes; nil if none is configured
	protection *protection // nil if clients need not log in
	// withoutUsers is when the controller has last confirmed that the cluster has no users. It is nil if it never has.
	withoutUsers atomic.Pointer[time.Time]

	serves sync.WaitGroup  // waits for the goroutines of the servers
	ctx    context.Context // ends when the node stops; used for requests to other nodes
	cancel context.CancelFunc
}

// Start runs the configured node. It returns once the ports are open and the data directory is
// locked. Recovery continues in the background; the channel that Ready returns is closed once the
// node serves. If log is nil, nothing is logged.
func Start(c Config, log *slog.Logger) (*Node, error) {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	if c.NewMachine != nil { // the commands have a logWriter instead
		log = impatient(log)
	}
	n := &Node{
		cfg: c, log: log, loop: osenv.NewLoop(0), tracer: &tracer{log: log}, started: time.Now(),
		recovered: make(chan struct{}), kafkaOpened: make(chan struct{}), ready: make(chan struct{}), failed: make(chan error, 1),
	}
	if c.NewMachine != nil && c.servesKafka() {
		return nil, errKafkaMachine() // LoadConfig could not know of the state machine
	}
	if c.isClaimed() {
		return nil, c.errClaimed()
	}
	first, err := n.readSecrets()
	if err != nil {
		return nil, err
	}
	if n.tls, err = c.ownTLS().open(log); err != nil {
		return nil, err
	}
	if err := n.readListeners(); err != nil {
		return nil, err
	}
	var ports ports
	if err := ports.open(&c); err != nil { // also fails if the port for Kafka clients is in use
		return nil, err
	}
	if n.disk, err = openDisk(n.loop, c.Data); err != nil {
		ports.close()
		return nil, err
	}
	n.disk.OnShortage = n.logShortage
	n.measureRoom()
	n.run(&ports)
	n.warnOfExceptions()
	n.logEffects()
	if err := c.checkRacks(); err != nil {
		n.log.Warn("the cluster does not learn in which rack a node is", "reason", err)
	}
	for _, keys := range n.keys {
		n.serves.Go(func() { keys.Watch(n.ctx) })
	}
	if first != "" && c.managed() {
		n.serves.Go(func() { n.createFirstUser(first) })
	}
	return n, nil
}

// ports are the listeners of a node. The port for Kafka clients is opened later (see updateKafka).
type ports struct{ node, admin net.Listener } // admin is nil if it is not configured

// open opens the ports, or none if one of them is in use or unprotected. This includes the port for Kafka clients.
func (p *ports) open(c *Config) (err error) {
	if err := c.checkExposure(); err != nil {
		return err // a program may not have validated its Config
	}
	for _, one := range []struct {
		key, address string
		to           *net.Listener
	}{{"listen", c.Listen, &p.node}, {"admin", c.Admin, &p.admin}} {
		if one.address == "" && one.key != "listen" {
			continue
		}
		if *one.to, err = listen(one.key, one.address); err != nil {
			*one.to = nil
			p.close()
			return err
		}
	}
	sockets, err := c.listenForKafka()
	if err != nil {
		p.close()
	}
	closeAll(sockets) // they were only opened as a check
	return err
}

func (p *ports) close() {
	for _, l := range []net.Listener{p.node, p.admin} {
		if l != nil {
			_ = l.Close()
		}
	}
}

// listen opens a port. Its errors match ErrInput.
func listen(key, address string) (net.Listener, error) {
	l, err := net.Listen("tcp", address)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, inputf("%s: %s is in use; stop the process that listens there, or choose another port", key, address)
	case err != nil:
		return nil, inputf("%s: %w", key, err)
	}
	return l, nil
}

// registerClientService lets the server answer the requests of clients and operators.
func (n *Node) registerClientService() {
	n.service = rpc.NewClientService(n.loop, n.engine, n.budgets, n.cfg.FirstNodes)
	n.service.SetMeter(&n.meter)
	n.service.SetShortage(n.shortOf)
	n.service.SetClock(n.engine.ClockOffset)
	n.service.SetDetails(n.details)
	n.service.SetKafka(n.cfg.kafkaAddress())
	n.service.SetSettings(n.settings(), n.engine.Begun)
	n.service.SetFirstStart(n.progress)
	n.service.Register(n.server)
}

func (n *Node) run(p *ports) {
	n.network = rpc.NewNetwork(n.loop, rpc.Config{
		Cluster: n.cfg.Cluster, Node: env.NodeID(n.cfg.Node), Peers: addresses(n.cfg.topology().Nodes),
		QueueBytes: n.cfg.Tuning.SendQueueBytes, FrameBytes: n.cfg.frameBytes(), TLS: n.tls.port(), Log: n.log, Secret: sentSecret(n.secrets),
		MaxBackoff: n.cfg.maxBackoff(), Member: n.knowsAsMember, Screen: n.screenCall,
	})
	n.network.SetToken(n.cfg.notedToken())
	world := env.Env{
		Clock: n.loop, Network: n.network, Disk: n.disk, Tracer: n.tracer, Entropy: osenv.Entropy{},
	}
	n.ctx, n.cancel = context.WithCancel(n.tls.context(rpc.WithNodeSecret(context.Background(), sentSecret(n.secrets))))
	cfg := n.cfg.Engine()
	files, connections := shareDescriptors(osenv.Descriptors()/max(n.cfg.otherNodes+1, 1), &cfg)
	cfg.MaxOpenFiles = files
	if files < n.cfg.Tuning.MaxOpenFiles {
		n.log.Warn("the process may not open as many files as tuning.maxOpenFiles allows", "applies", files)
	}
	n.loop.Start()
	n.loop.Call(func() {
		n.engine = engine.Start(world, cfg, engine.Events{
			Ready:   func() { n.warnOfTakeover(); n.logFixedKeys(); close(n.recovered) },
			Admit:   n.admit,
			Differs: n.logDifferences,

			SharesAddress: n.logSharedAddress,
			Failed:        func(err error) { n.fail(n.explain(err)) },
			Nodes:         func(nodes []engine.NodeInfo) { n.network.SetPeers(addresses(nodes)) },

			KnowsCluster: func(bool) { n.updateKafka() },
		})
		n.tracer.engine = n.engine
		if n.cfg.NewMachine != nil {
			n.leaders = newLeaderWatch(n.engine)
		}
	})
	if n.cfg.servesKafka() {
		connections /= 2 // the other half is for Kafka clients
	}
	n.budgets = rpc.NewBudgets(rpc.Limits{
		RequestBytes: n.cfg.Tuning.RequestBytes, AnswerBytes: n.cfg.Tuning.AnswerBytes,
		Connections: connections,
	})
	n.budgets.OnRefused(n.logRefused)
	n.protect()
	n.server = rpc.NewServerTLS(n.cfg.frameBytes(), n.budgets, n.tls.port())
	n.network.Register(n.server)
	n.registerClientService()
	if n.cfg.servesKafka() {
		server := n.newKafkaServer(connections)
		n.loop.Call(func() {
			n.kafka = server
			n.updateKafka()
		})
	}
	n.serves.Go(n.awaitReady)
	n.serves.Go(n.watchLimits)
	n.watchService()
	n.watchDisk()
	n.watchDrops()
	if n.cfg.servesKafka() {
		n.serves.Go(n.watchListeners)
	}
	if n.leaders != nil {
		n.serves.Go(n.watchLeaders)
	}
	// The error of Serve does not matter, because it only says that the server was stopped.
	n.serves.Go(func() { _ = n.server.Serve(n.budgets.Listener(p.node)) })
	if p.admin != nil {
		n.serveAdmin(p.admin)
	}
}

// fail reports that the node cannot continue. Only the first error counts.
func (n *Node) fail(err error) {
	select {
	case n.failed <- err:
	default:
	}
}

// admit compares the configuration with those of the other nodes before this node takes part in the
// cluster for the first time. The node's own port is already open, so if two nodes start at the
// same time, at least one of them receives the configuration of the other. If Config.awaitFirst is
// set, the method also makes sure that the node has not lost its disk.
func (n *Node) admit(done func(error)) {
	n.admitting.Store(true)
	n.serves.Go(func() {
		err := n.cfg.checkDefinition(n.ctx)
		if err != nil {
			err = inputf("%w; then format this node again, on an empty directory: it has not taken part in the cluster yet", err)
		}
		if err == nil && n.cfg.awaitFirst {
			err = n.confirmFirstStart()
		}
		n.loop.Submit(func() { done(err) })
	})
}

// settings returns the settings that should be equal on all nodes.
func (n *Node) settings() []rpc.Setting {
	return slices.Concat(n.cfg.definition(), n.cfg.limits(), n.cfg.protectionSettings())
}

// logDifferences logs the settings that differ between nodes. A running cluster continues to work
// despite such differences.
func (n *Node) logDifferences(all []announce.Difference) {
	for _, d := range all {
		text := `a setting differs between nodes and should be equal; "adapter status" shows its values`
		switch d.Key {
		case announce.MaxBatchBytes:
			text = "a setting differs between nodes and should be equal; until then, the smallest value applies"
		case announce.StateVersion:
			text = "the nodes run different versions of the program; the old rules of the state apply until all nodes know the new ones"
		}
		n.log.Warn(text, "difference", d.String())
	}
	if len(all) == 0 {
		n.log.Info("all nodes that report their settings have equal values where they should be equal")
	}
}

// logSharedAddress logs that other nodes announce the same address for Kafka clients as this one.
func (n *Node) logSharedAddress(with []env.NodeID) {
	if len(with) > 0 {
		var advertised []string
		for _, p := range n.kafkaPorts {
			advertised = append(advertised, p.Advertised)
		}
		n.log.Warn("several nodes give Kafka clients the same address, so clients cannot reach each of them; set kafkaAdvertised, and advertised of each listener, to an address that leads only to this node",
			"address", strings.Join(advertised, ","), "others", with)
	}
}

func addresses(nodes []engine.NodeInfo) map[env.NodeID]string {
	all := map[env.NodeID]string{}
	for _, n := range nodes {
		all[n.ID] = n.Address
	}
	return all
}

// explain improves an error of recovery. If the cause is a wrong data directory or configuration,
// the returned error matches ErrInput and says what to do.
func (n *Node) explain(err error) error {
	switch {
	case errors.Is(err, journal.ErrNotFormatted):
		return inputf("data directory %s is not formatted; run \"adapter format\" first, on an empty directory", n.cfg.Data)
	case errors.Is(err, journal.ErrForeign):
		return inputf("data directory %s: %w; check cluster, node and data", n.cfg.Data, err)
	case errors.Is(err, engine.ErrTopology):
		return inputf("data directory %s: %w; nodes, topics and their order must stay as they were", n.cfg.Data, err)
	case errors.Is(err, wal.ErrForeign):
		return inputf("data directory %s: %w; start the program that has written it, or choose another directory", n.cfg.Data, err)
	case errors.Is(err, engine.ErrOutdated):
		return inputf("data directory %s: %w", n.cfg.Data, err)
	case errors.Is(err, journal.ErrDamaged):
		return inputf("data directory %s: %w; check the disk, and do not change the directory: the other nodes keep working without this one as long as they are a majority", n.cfg.Data, err)
	case errors.Is(err, journal.ErrVersion):
		return inputf("data directory %s: %w; run the version of this program that wrote it", n.cfg.Data, err)
	case errors.Is(err, engine.ErrConfig), errors.Is(err, ErrInput):
		return inputError{err}
	}
	return fmt.Errorf("node %d: %w", n.cfg.Node, err)
}

// kafkaTime is how long a node that has recovered waits until it knows the cluster and can open the
// port for Kafka clients. After this time, it counts as serving nevertheless, because the other nodes
// may not have been started yet.
const kafkaTime = 5 * time.Second

// awaitReady closes the channel `ready` once the node serves.
func (n *Node) awaitReady() {
	select {
	case <-n.recovered:
	case <-n.ctx.Done():
		return
	}
	if n.cfg.servesKafka() {
		select {
		case <-n.kafkaOpened:
		case <-time.After(kafkaTime):
		case <-n.ctx.Done():
			return
		}
	}
	close(n.ready)
}

// Ready returns a channel that is closed once the node serves. If the node has a port for Kafka
// clients, this port is open then, unless the node could not reach the others within 5 seconds.
func (n *Node) Ready() <-chan struct{} { return n.ready }

// Failed returns a channel that receives an error if the node stops itself. The caller must
// then call Kill.
func (n *Node) Failed() <-chan error { return n.failed }

// Do calls f with the engine on the node's event loop, and waits until f returns. A program that
// runs the node in its own process uses Do to send requests to it. Do returns false if the node has
// already stopped.
func (n *Node) Do(f func(e *engine.Node)) bool {
	return n.loop.Call(func() { f(n.engine) })
}

// DiskStats returns the counters of the node's disk operations, by directory.
func (n *Node) DiskStats() map[string]osenv.DirStats { return n.disk.Stats() }

// Stop stops the node cleanly: it answers the waiting requests, writes checkpoints and seals the
// journal. If ctx ends first, the node is killed instead. No data is lost in either case; after a
// clean stop, the next start is faster.
func (n *Node) Stop(ctx context.Context) error {
	result := make(chan error, 1)
	n.loop.Submit(func() { n.engine.Stop(func(err error) { result <- err }) })
	var err error
	select {
	case err = <-result:
	case <-n.loop.Done():
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	n.Kill()
	return err
}

// Kill stops the node as if its process had been killed, and waits until its goroutines have
// ended.
func (n *Node) Kill() {
	n.close.Do(func() {
		n.cancel()
		n.loop.Call(n.engine.Kill)
		n.loop.Stop()
		<-n.loop.Done()
		n.network.Close()
		n.server.Stop()
		if n.admin != nil {
			_ = n.admin.Close()
		}
		if n.kafka != nil {
			n.kafka.close()
		}
		n.serves.Wait()
		_ = n.disk.Close() // no operation is pending, so this error does not matter
	})
}
