package explore

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"

	"github.com/lockstep-log/lockstep/input"
)

// mutationFile is the file with the results of a MutationHunt. It consists of JSON values, one in
// each line. The first one is a mutationHead. Each result is appended when it arrives, so that the
// hunt can be resumed. The last line can be cut short if the process was killed.
type mutationFile struct {
	file  *os.File
	plain map[Job]*plainRun
	fates map[string]*Fate // the newest fate of each mutation, by id
}

// mutationHead identifies the hunt whose results a mutationFile has.
type mutationHead struct {
	Source    string   `json:"source"` // digest of the source
	Packages  []string `json:"packages"`
	Scenarios []string `json:"scenarios"`
	Draw      uint64   `json:"draw"`
	Count     int      `json:"count"`
	Only      []string `json:"only"`
}

// mutationLine is a line of a mutationFile. Exactly one of its fields is set.
type mutationLine struct {
	Head  *mutationHead `json:"hunt,omitempty"`
	Plain *plainRun     `json:"plain,omitempty"`
	Fate  *Fate         `json:"mutation,omitempty"`
}

// openMutationFile creates the file, or continues it if resume is true and it exists.
func openMutationFile(path string, resume bool, head mutationHead) (*mutationFile, error) {
	m := &mutationFile{plain: map[Job]*plainRun{}, fates: map[string]*Fate{}}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	if resume {
		err := m.read(path, head)
		if err == nil || !errors.Is(err, fs.ErrNotExist) {
			return m, err
		}
	}
	if err := mayReplaceResults(path, len(head.Only) > 0); err != nil {
		return nil, fmt.Errorf("%s: %w; choose another file or remove it", path, err)
	}
	var err error
	if m.file, err = os.Create(path); err != nil {
		return nil, err
	}
	return m, m.add(mutationLine{Head: &head})
}

// maxResultBytes limits a line of the file.
const maxResultBytes = 64 << 20

var errLongResult = fmt.Errorf("it is not a file with results of sim mutate: a line has more than %d MiB",
	maxResultBytes>>20)

// mayReplaceResults returns an error if a new hunt must not overwrite the file. A hunt may
// overwrite only an empty file or the results of another hunt. If `few` is true, the new hunt tries
// only the mutations that the user has named (--only). It may then overwrite only results of a hunt
// that was also started with --only.
func mayReplaceResults(path string, few bool) error {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	text, err := bufio.NewReaderSize(f, maxResultBytes).ReadSlice('\n')
	if errors.Is(err, io.EOF) && len(text) == 0 {
		return nil
	}
	var line mutationLine
	switch {
	case errors.Is(err, bufio.ErrBufferFull):
		return errLongResult
	case err != nil && !errors.Is(err, io.EOF):
		return err
	case json.Unmarshal(input.JSON(text, reflect.TypeFor[mutationLine]()), &line) != nil || line.Head == nil:
		return errors.New("it is not a file with results of sim mutate")
	case few && len(line.Head.Only) == 0:
		return errors.New("it has the results of a hunt without --only")
	}
	return nil
}

// read reads the results that are already in the file. The next result will be appended to them.
func (m *mutationFile) read(path string, head mutationHead) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	whole, err := m.lines(f, head)
	if err == nil {
		err = f.Truncate(whole) // remove a line that was cut short
	}
	if err == nil {
		_, err = f.Seek(whole, io.SeekStart)
	}
	if err != nil {
		_ = f.Close()
		return fmt.Errorf("%s: %w", path, err)
	}
	m.file = f
	return nil
}

// lines reads all complete lines and returns their length.
func (m *mutationFile) lines(r io.Reader, head mutationHead) (whole int64, err error) {
	for lines := bufio.NewReaderSize(r, maxResultBytes); ; {
		text, err := lines.ReadSlice('\n')
		if errors.Is(err, io.EOF) {
			if whole == 0 {
				return 0, errors.New("it is not a file with results of sim mutate")
			}
			return whole, nil
		} else if errors.Is(err, bufio.ErrBufferFull) {
			return 0, errLongResult
		} else if err != nil {
			return 0, err
		}
		var line mutationLine
		if err := json.Unmarshal(input.JSON(text, reflect.TypeFor[mutationLine]()), &line); err != nil || (whole == 0) != (line.Head != nil) {
			return 0, errors.New("it is not a file with results of sim mutate")
		}
		whole += int64(len(text))
		switch {
		case line.Head != nil && line.Head.Source != head.Source:
			return 0, errors.New("its results belong to another version of the source; omit --resume to start over")
		case line.Head != nil && !reflect.DeepEqual(*line.Head, head):
			return 0, errors.New("its results belong to a hunt with other options (packages, scenario, draw, count or only)")
		case line.Plain != nil:
			m.plain[line.Plain.Job] = line.Plain
		case line.Fate != nil:
			m.fates[line.Fate.ID] = line.Fate
		}
	}
}

func (m *mutationFile) add(line mutationLine) error {
	b, err := json.Marshal(line)
	if err != nil {
		return err
	}
	_, err = m.file.Write(append(input.Exact(b), '\n'))
	return err
}

// close closes the file. It ignores errors, because all results have already been written: the file
// has no buffer.
func (m *mutationFile) close() { _ = m.file.Close() }
