package faults

import (
	"fmt"
	"net"
	"time"
)

// redial looks s1 up again and again, and tries its first address once it has another.
func (p *Probe) redial() {
	first := ""
	for range 7 {
		time.Sleep(5 * pause)
		began := time.Now()
		c, err := p.Dial("udp", "s1:80")
		if time.Since(began) > time.Second {
			fmt.Println("a lookup hangs")
		}
		if failed(err) {
			continue
		}
		address := c.RemoteAddr().String()
		failed(c.Close())
		if first != "" && address != first {
			fmt.Println("s1 is at", address)
			_, err := p.Dial("tcp", first)
			failed(err)
			return
		}
		first = address
	}
}

// rest leaves a connection idle for a while, and then uses it.
func (p *Probe) rest(keepAlive bool) {
	time.Sleep(5 * pause)
	c, err := p.Dial("tcp", "s1:80")
	if err != nil {
		return
	}
	setKeepAlive(c, keepAlive)
	time.Sleep(22 * pause)
	if err := new(Probe).askOnce(c); err != nil {
		fmt.Println("an idle connection is dead, keep-alive:", keepAlive)
	}
}

func setKeepAlive(c net.Conn, on bool) {
	failed(c.(interface{ SetKeepAlive(on bool) error }).SetKeepAlive(on))
}
