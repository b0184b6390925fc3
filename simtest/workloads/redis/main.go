// Redis is the workload for Redis and for servers that speak its protocol. The constant about describes it, and package
// transactions has the part that does not depend on the database.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/simtest/workloads/transactions"
	"github.com/redis/go-redis/v9"
)

const about = `This workload writes lists and strings, and checks the answers against the promise. After the faults, every
server must catch up, and no acknowledged write may be missing.
In some runs, it also creates, changes and deletes keys of all types whose names begin with lockstep_.

  durable              only appends, and reads at the end
  durable-after-2s     the same, but a server that goes down may lose its last 2 seconds
  linearizable         single commands that read and write
  strict-serializable  several commands between MULTI and EXEC; so do the weaker levels

A server is HOST, HOST:PORT or a URL such as redis://user:password@host/0. Each connection finds out whether its server
is a master, so list the replicas too. Redis Cluster is not supported.
`

var (
	user             = flag.String("user", "", "the user, if it is not the default one")
	password         = flag.String("password", "", "the user's password")
	sentinel         = flag.String("sentinel", "", "the servers are Sentinels, which know the master by this `name`")
	sentinelPassword = flag.String("sentinel-password", "", "the password of the Sentinels")
	wait             = flag.Uint("wait", 0, "a write only counts as acknowledged when WAIT reports this `number` of replicas")
)

func main() {
	w := transactions.ParseFlags(about, transactions.Durable)
	driver := transactions.Driver{Connect: connect, Batches: true, Tables: tables}
	if *sentinel != "" {
		driver.Discover = discover
	}
	w.Run(driver)
}

// conn is one connection.
type conn struct {
	socket net.Conn
	client *redis.Client

	steps []transactions.Step // of the open transaction
	found []func(...string)
}

// dial returns a client that has only one connection, and never repeats a request.
func dial(ctx context.Context, address, port, user, password string) (*conn, error) {
	if !strings.Contains(address, "://") {
		address = "redis://" + transactions.WithPort(address, port)
	}
	options, err := redis.ParseURL(address)
	if err != nil {
		log.Fatalf("%v: %v", transactions.ErrSetup, err)
	}
	socket, err := redis.NewDialer(options)(ctx, options.Network, options.Addr)
	if err != nil {
		return nil, err
	}
	used := false
	options.Dialer = func(context.Context, string, string) (net.Conn, error) {
		if used {
			return nil, errors.New("the connection is closed")
		}
		used = true
		return socket, nil
	}
	options.Username, options.Password = cmp.Or(options.Username, user), cmp.Or(options.Password, password)
	options.MaxRetries, options.PoolSize = -1, 1
	options.ReadTimeout, options.WriteTimeout = -2, -2 // see watch
	options.Protocol, options.DisableIdentity = 2, true
	return &conn{socket: socket, client: redis.NewClient(options)}, nil
}

// watch makes the end of ctx interrupt a request, which the driver does not do. Call the result after the request.
func (c *conn) watch(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() { _ = c.socket.Close() })
}

func (c *conn) Close() { _, _ = c.client.Close(), c.socket.Close() } // either may be closed already

func connect(ctx context.Context, server string) (_ transactions.Conn, standby bool, err error) {
	c, err := dial(ctx, server, "6379", *user, *password)
	if err != nil {
		return nil, false, err
	}
	defer c.watch(ctx)()
	info, err := c.client.Info(ctx).Result()
	switch {
	case strings.Contains(info, "redis_mode:sentinel"):
		err = fmt.Errorf("%w: this is a Sentinel, so name the master with -sentinel", transactions.ErrSetup)
	case strings.Contains(info, "redis_mode:cluster"):
		err = fmt.Errorf("%w: Redis Cluster is not supported", transactions.ErrSetup)
	}
	if err != nil {
		c.Close()
		return nil, false, classify(err)
	}
	c.saveAgain(ctx, info)
	return c, strings.Contains(info, "role:slave"), nil
}

// discover asks a Sentinel for the master and its replicas.
func discover(ctx context.Context, address string) (master string, replicas []string, err error) {
	c, err := dial(ctx, address, "26379", "", *sentinelPassword)
	if err != nil {
		return "", nil, err
	}
	defer c.Close()
	defer c.watch(ctx)()
	hostAndPort, err := c.client.Do(ctx, "sentinel", "get-master-addr-by-name", *sentinel).StringSlice()
	switch {
	case redis.HasErrorPrefix(err, "unknown command"):
		return "", nil, fmt.Errorf("%w: with -sentinel, the servers must be Sentinels", transactions.ErrSetup)
	case errors.Is(err, redis.Nil), err == nil && len(hostAndPort) != 2:
		return "", nil, fmt.Errorf("%w: this Sentinel knows no master called %s", transactions.ErrSetup, *sentinel)
	case err != nil:
		return "", nil, classify(err)
	}
	list := redis.NewMapStringStringSliceCmd(ctx, "sentinel", "slaves", *sentinel)
	err = c.client.Process(ctx, list)
	for _, replica := range list.Val() {
		replicas = append(replicas, net.JoinHostPort(replica["ip"], replica["port"]))
	}
	return net.JoinHostPort(hostAndPort[0], hostAndPort[1]), replicas, err
}

func (c *conn) Begin(context.Context) error {
	c.steps, c.found = nil, nil
	return nil
}

func (c *conn) Do(_ context.Context, step transactions.Step, found func(...string)) error {
	c.steps, c.found = append(c.steps, step), append(c.found, found)
	return nil
}

func (c *conn) Rollback(context.Context) error { return nil }

// Commit sends the steps. A single one needs no MULTI.
func (c *conn) Commit(ctx context.Context) error {
	defer c.watch(ctx)()
	batch, writes := c.client.Pipeline(), false
	if len(c.steps) > 1 {
		batch = c.client.TxPipeline()
	}
	for _, step := range c.steps {
		writes = writes || step.Writes()
		switch step.Kind {
		case transactions.Append:
			batch.RPush(ctx, step.Key, step.Value)
		case transactions.Put:
			batch.Set(ctx, step.Key, step.Value, 0)
		case transactions.Read:
			batch.LRange(ctx, step.Key, 0, -1)
		case transactions.Get:
			batch.MGet(ctx, step.Key) // for GET, the driver would report a missing key as an error
		}
	}
	answers, err := batch.Exec(ctx)
	for _, answer := range answers { // Exec returns only the error of the first command
		err = cmp.Or(err, answer.Err())
	}
	if err != nil && c.refusedAll(answers) {
		return fmt.Errorf("%w: %w", transactions.ErrRefused, err)
	}
	if err != nil {
		return cmp.Or(ctx.Err(), err) // of unknown outcome, because Redis does not roll back
	}
	for i, answer := range answers {
		switch answer := answer.(type) {
		case *redis.StringSliceCmd:
			c.found[i](answer.Val()...)
		case *redis.SliceCmd:
			if value, exists := answer.Val()[0].(string); exists {
				c.found[i](value)
			} else {
				c.found[i]()
			}
		}
	}
	if writes && *wait > 0 {
		return c.waitForReplicas(ctx)
	}
	return nil
}

// refusedAll reports whether each write has an error that Redis gives before it runs a command. Other errors prove
// nothing: a proxy also answers with ERR when it has lost its server.
func (c *conn) refusedAll(answers []redis.Cmder) bool {
	refusals := []string{"EXECABORT", "READONLY", "OOM", "MISCONF", "NOREPLICAS", "WRONGTYPE"}
	if len(c.steps) == 1 { // otherwise these may be the answer to MULTI, and the commands then run on their own
		refusals = append(refusals, "LOADING", "BUSY", "MASTERDOWN", "NOAUTH", "NOPERM")
	}
	for i, step := range c.steps {
		if step.Writes() && !hasPrefix(answers[i].Err(), refusals...) {
			return false
		}
	}
	return true
}

func (c *conn) waitForReplicas(ctx context.Context) error {
	deadline, _ := ctx.Deadline()
	n, err := c.client.Do(ctx, "wait", *wait, max(1, time.Until(deadline).Milliseconds()/2)).Uint64()
	if err == nil && n < uint64(*wait) {
		return fmt.Errorf("only %d of %d replicas have confirmed a write", n, *wait)
	}
	return err
}

// Maintain lets the server rewrite the file that it keeps its data in, if it has an append-only one.
func (c *conn) Maintain(ctx context.Context) error {
	defer c.watch(ctx)()
	info, err := c.client.Info(ctx, "persistence").Result()
	if strings.Contains(info, "aof_enabled:1") {
		return classifyStatement(c.client.BgRewriteAOF(ctx).Err())
	}
	return err
}

// classify marks the errors that come from a mistake in the cluster file.
func classify(err error) error {
	if hasPrefix(err, "NOAUTH", "WRONGPASS", "NOPERM", "DENIED", "AUTH", "invalid password", "DB index") {
		return fmt.Errorf("%w: %w", transactions.ErrSetup, err)
	}
	return err
}

// hasPrefix reports whether an error comes from the server, and begins with one of the prefixes.
func hasPrefix(err error, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return redis.HasErrorPrefix(err, prefix) })
}
