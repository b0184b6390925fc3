package compose

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// dependency matches the names of the images and programs of the usual databases and brokers.
var dependency = regexp.MustCompile(`^(postgres(ql)?|postgis|pgvector|timescaledb(-ha)?|cockroach|mysqld?|mariadbd?|percona|mssql|` +
	`mongo(db?)?(-community)?|redis(-stack)?|valkey|keydb|dragonfly|memcached|cassandra|scylla|couchdb|neo4j|influx(d|db)|clickhouse|` +
	`elasticsearch|opensearch|solr|minio|etcd|consul|(cp-)?zookeeper|(cp-)?kafka(-native)?|redpanda|pulsar|rabbitmq|nats|` +
	`activemq(-classic|-artemis)?|(eclipse-)?mosquitto)(-server)?$`) //nolint:misspell // the name of a broker

// storesAddresses matches the images and commands of those that know their peers by IP address.
var storesAddresses = regexp.MustCompile(`cassandra|scylla|consul|sentinel|cluster-enabled`)

// gentleFaults has the kinds that break a server's connections and delay its answers, but leave its files in order.
var gentleFaults = []string{
	schedule.Stop, schedule.Pause, schedule.Partition, schedule.OneWay, schedule.ClientCut, schedule.Reset, schedule.Silence, schedule.Clog, schedule.Degrade,
}

// isDependency reports whether the service is one of the usual databases or brokers.
func (g *group) isDependency() bool {
	repository, _, _ := strings.Cut(strings.Replace(g.Image, "mssql/server", "mssql", 1), "@")
	name, _, _ := strings.Cut(path.Base(repository), ":")
	command := slices.Concat(g.Entrypoint, g.Command)
	return dependency.MatchString(name) || (len(command) > 0 && dependency.MatchString(path.Base(command[0])))
}

// faults keeps a dependency's own bugs out of the sweeps. PostgreSQL, for one, can refuse its own lock file after a kill.
func (g *group) faults() {
	if g.client || g.job || !g.isDependency() {
		return
	}
	kinds := slices.Clone(gentleFaults)
	if len(g.file.tests) > 0 && !storesAddresses.MatchString(fmt.Sprint(g.Image, g.Entrypoint, g.Command)) {
		kinds = append(kinds, schedule.NewAddress)
	}
	g.set("faults", g.list(kinds))
	g.note("It gets only faults that databases and brokers survive as they are shipped. To widen them, add crash and power-loss to its faults, or write usual.")
}
