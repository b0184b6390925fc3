package adapter

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine"
)

// The files and the connections of a node share the file descriptors of its process. The journal's
// descriptors are reserved first. The rest is divided between the logs' files and the connections
// of clients. The logs get at most half of it.

const (
	// otherDescriptors is the number of descriptors that are reserved for listeners, directories,
	// connections between nodes, and requests for metrics.
	otherDescriptors = 128
	// adminConnections is the maximum number of connections to the port for metrics and status.
	adminConnections = 32
	// leastOfEach is the minimum number of descriptors for the logs' files, and also the minimum
	// for clients' connections. It applies even if the process is not allowed to open that many
	// files.
	leastOfEach = 16
	// mostOpenFiles limits the logs' files if tuning.maxOpenFiles is not set.
	mostOpenFiles = 32 << 10
)

// shareDescriptors returns how many of the process's file descriptors are for log files, and how
// many are for connections of clients. Log files need at most e.MaxOpenFiles.
func shareDescriptors(all int, e *engine.Config) (files, connections int) {
	// A file that is being written has two descriptors.
	journal := 2 * int(e.Journal.MaxBytes/max(e.Journal.FileBytes, 1))
	left := all - otherDescriptors - min(journal, all/4)
	files = max(min(e.MaxOpenFiles, left/2), leastOfEach)
	return files, max(left-files, leastOfEach)
}

// logShortage logs why an operation on the disk waits.
func (n *Node) logShortage(err error) {
	n.log.Warn("the system lacks a resource; operations that need it wait until it is available again", "reason", err)
}

func (n *Node) logRefused() {
	open, limit := n.budgets.Connections()
	n.log.Warn("connections are refused because all file descriptors for clients are in use; raise the process's limit of open files, or find the clients that do not close their connections",
		"open", open, "limit", limit, "descriptors", osenv.Descriptors())
}

// shortFor is how long the status reports a shortage of file descriptors after a connection was
// refused because of it.
const shortFor = 10 * time.Second

// shortOf describes the resource that the system lacks. It returns "" if there is no shortage.
func (n *Node) shortOf() string {
	if why := n.diskHangs(); why != "" {
		return why
	}
	if _, err := n.disk.Shortage(); err != nil {
		return err.Error()
	}
	select {
	case <-n.ready:
	default:
		if err := n.disk.NoRoom(); err != nil {
			return "the disk has no room for the files that the node needs to start: " + err.Error()
		}
	}
	if _, last := n.budgets.Refused(); time.Since(last) < shortFor {
		_, limit := n.budgets.Connections()
		return fmt.Sprintf("connections beyond %d are refused, because the process has only %d file descriptors", limit, osenv.Descriptors())
	}
	return ""
}
