package binaries

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Coverage collects which blocks of statements the runs of a cluster execute. The programs must be built with
// -covermode=set. The processes of a sweep share the folder. Each one appends to a file of its own there, which has
// at most two lines for a block of a binary, however many runs there are.
type Coverage struct {
	Folder string

	binaries map[string]blocks
}

// blocks has the blocks of a binary by package and function, in the order of its counters.
type blocks [][][]block

type block struct {
	name     string // a line of a profile, without the count
	executed bool
}

// describe takes the file with which a program says what its counters mean.
func (c *Coverage) describe(program string, meta []byte) error {
	if c.binaries[program] != nil {
		return nil
	}
	all, err := parseBlocks(meta)
	if err != nil {
		return err
	}
	if c.binaries == nil {
		c.binaries = map[string]blocks{}
	}
	c.binaries[program] = all
	var lines []byte
	for _, function := range slices.Concat(all...) {
		for _, b := range function {
			lines = fmt.Appendln(lines, b.name, 0)
		}
	}
	return c.append(lines)
}

var errCoverFormat = errors.New("this version of Go writes its coverage data in a format that the simulator does not know")

// count takes the counters of a process. A function has zeros until it is called. From then on it has the number of
// its blocks, its package counted from 1, its own number, and a counter for each block.
func (c *Coverage) count(program string, counters []byte) error {
	all := c.binaries[program]
	word := func(i int) int { return int(binary.NativeEndian.Uint32(counters[4*i:])) }
	var lines []byte
	for at, end := 0, len(counters)/4; all != nil && at+3 <= end; {
		n, pkg, function := word(at), word(at+1)-1, word(at+2)
		if n == 0 {
			at++
			continue
		}
		if at += 3; pkg < 0 || pkg >= len(all) || function >= len(all[pkg]) || n != len(all[pkg][function]) || at+n > end {
			return errCoverFormat
		}
		for i := range n {
			if b := &all[pkg][function][i]; word(at+i) != 0 && !b.executed {
				b.executed, lines = true, fmt.Appendln(lines, b.name, 1)
			}
		}
		at += n
	}
	return c.append(lines)
}

func (c *Coverage) append(lines []byte) error {
	if len(lines) == 0 {
		return nil
	}
	f, err := os.OpenFile(filepath.Join(c.Folder, fmt.Sprint(os.Getpid())), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	// The first line break ends what a killed process with the same id may have left.
	_, err = f.Write(append([]byte{'\n'}, lines...))
	return errors.Join(err, f.Close())
}

// WriteProfile merges what all processes have collected, in the format that go tool cover reads.
func (c *Coverage) WriteProfile(w io.Writer) error {
	files, err := os.ReadDir(c.Folder)
	if err != nil {
		return err
	}
	counts := map[string]byte{}
	for _, f := range files {
		text, err := os.ReadFile(filepath.Join(c.Folder, f.Name()))
		if err != nil {
			return err
		}
		for line := range strings.Lines(string(text)) {
			if n := len(line) - len(" 1\n"); n > 0 && line[n] == ' ' && line[n+2] == '\n' && strings.Contains(line[:n], " ") {
				counts[line[:n]] = max(counts[line[:n]], line[n+1])
			}
		}
	}
	out := bufio.NewWriter(w)
	fmt.Fprintln(out, "mode: set")
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		fmt.Fprintf(out, "%s %c\n", name, counts[name])
	}
	return out.Flush()
}

// parseBlocks reads a meta-data file, which Go's package internal/coverage defines. That package cannot be imported.
func parseBlocks(meta []byte) (all blocks, err error) {
	const (
		magicAndVersion = "\x00cvm\x01\x00\x00\x00"
		packagesAt      = 16
		headerBytes     = 56 // then the offsets of the packages follow
	)
	if len(meta) < headerBytes || string(meta[:len(magicAndVersion)]) != magicAndVersion {
		return nil, errCoverFormat
	}
	defer func() {
		if recover() != nil { // an offset or a length leads beyond the end
			all, err = nil, errCoverFormat
		}
	}()
	for i := range binary.LittleEndian.Uint64(meta[packagesAt:]) {
		all = append(all, parsePackage(meta[binary.LittleEndian.Uint64(meta[headerBytes+8*i:]):]))
	}
	return all, nil
}

// parsePackage reads a header, the offsets of the functions, a table of strings and the functions.
func parsePackage(data []byte) (functions [][]block) {
	const functionsAt, headerBytes = 40, 44
	count := binary.LittleEndian.Uint32(data[functionsAt:])
	rest := data[headerBytes+4*count:]
	next := func() uint64 {
		value, n := binary.Uvarint(rest)
		_, rest = rest[n-1], rest[n:]
		return value
	}
	var texts []string
	for range next() {
		n := next()
		texts, rest = append(texts, string(rest[:n])), rest[n:]
	}
	for i := range count {
		rest = data[binary.LittleEndian.Uint32(data[headerBytes+4*i:]):]
		n, _, file := next(), next(), texts[next()]
		var function []block
		for range n {
			function = append(function, block{name: fmt.Sprintf("%s:%d.%d,%d.%d %d", file, next(), next(), next(), next(), next())})
		}
		functions = append(functions, function)
	}
	return functions
}
