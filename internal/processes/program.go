package processes

import (
	"os"
	"syscall"
)

// WriteProgram writes an executable file that can be run at once. With os.WriteFile, a child process that another
// goroutine starts meanwhile could inherit the open file, and Linux would refuse to run it ("text file busy").
func WriteProgram(name string, content []byte) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(name, content, 0o755)
}
