package adapter

import "testing"

// TestDescriptorsAreShared checks that logs and clients leave enough file descriptors for the
// journal and for connections to other nodes.
func TestDescriptorsAreShared(t *testing.T) {
	for _, test := range []struct {
		all, fileBytes int
		minConnections int
	}{
		{128, 64 << 20, leastOfEach},
		{256, 64 << 20, 40},
		{1024, 64 << 20, 300},
		{1024, 8 << 20, 300},
		{1 << 20, 64 << 20, 1_000_000},
	} {
		var c Config
		e := c.Engine()
		e.Journal.FileBytes = int64(test.fileBytes)
		files, connections := shareDescriptors(test.all, &e)
		if files < leastOfEach || files > mostOpenFiles || files < min(test.all/8, mostOpenFiles) || connections < test.minConnections {
			t.Errorf("%d descriptors: %d files and %d connections", test.all, files, connections)
		}
		if test.all > otherDescriptors+2*leastOfEach && files+connections > test.all-otherDescriptors {
			t.Errorf("%d descriptors: %d files and %d connections leave less than %d", test.all, files, connections, otherDescriptors)
		}
	}
}
