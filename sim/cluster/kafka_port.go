package cluster

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
)

// kafkaPortNumber is the TCP port at which nodes serve stock producers.
const kafkaPortNumber = 9092

// kafkaPort is the open Kafka port of a process. Only runs with stock producers have one.
type kafkaPort struct {
	p        *process
	listener *netmodel.Listener
	conns    []*kafkaPortConn
}

// kafkaPortConn is a connection at a kafkaPort. Its requests are answered one after the other.
type kafkaPortConn struct {
	port   *kafkaPort
	tcp    *netmodel.Conn // nil after it was closed
	stream clients.Stream
	opened time.Duration // by the clock of the process
	busy   bool          // a request has no answer yet
}

// setKafkaPort opens or closes the port, as package adapter does when the result of engine.Node.KnowsCluster changes.
func (p *process) setKafkaPort(open bool) {
	if p.c.Schedule.Workload.StockProducers == 0 || !p.Alive() || open == (p.port != nil) {
		return
	}
	if !open {
		p.port.close()
		p.port = nil
		return
	}
	port := &kafkaPort{p: p}
	listener, err := p.c.world.Net.Listen(netmodel.Endpoint{Addr: p.host.Addr(), Port: kafkaPortNumber}, func() { p.loop.Do(port.accept) })
	if err != nil {
		panic("cluster: the Kafka port of an earlier process is still open")
	}
	port.listener = listener
	p.port = port
}

func (k *kafkaPort) accept() {
	for tcp := k.listener.Accept(); tcp != nil; tcp = k.listener.Accept() {
		c := &kafkaPortConn{port: k, tcp: tcp, opened: k.p.Monotonic()}
		k.conns = append(k.conns, c)
		tcp.SetNotify(func() { k.p.loop.Do(c.serve) })
		c.serve()
	}
}

// close resets all connections.
func (k *kafkaPort) close() {
	k.listener.Close()
	for _, c := range k.conns {
		c.tcp.Abort()
		c.tcp = nil
	}
	k.conns = nil
}

// serve begins to answer the next request, if one has arrived.
func (c *kafkaPortConn) serve() {
	if c.tcp == nil || c.busy {
		return
	}
	request, err := c.stream.Next(c.tcp)
	if err != nil {
		c.close()
	}
	if request == nil {
		return
	}
	p := c.port.p
	c.busy = true
	p.watched().answerKafka(request[4:], p.Monotonic()-c.opened, nil, func(answer []byte, closes bool) {
		if c.tcp == nil || !p.Alive() {
			return
		}
		if closes {
			c.close()
			return
		}
		c.busy = false
		c.stream.Write(c.tcp, answer)
		p.c.k.After(0, func() { p.loop.Do(c.serve) })
	})
}

func (c *kafkaPortConn) close() {
	c.tcp.Close()
	c.tcp = nil
	c.port.conns = slices.DeleteFunc(c.port.conns, func(o *kafkaPortConn) bool { return o == c })
}
