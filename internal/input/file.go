package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
)

// File is a kind of file that is read into memory whole.
type File struct {
	What  string // for messages, such as "a schedule"
	Bytes int64  // the largest size
}

// These are the limits of all files that users name and that are read whole. docs/reference/bounds.md lists them.
// Traces, histories and backups have no limit, because their readers check each part as it arrives.
var (
	Secret        = File{"a password or secret", 64 << 10}
	KnownFailures = File{"a list of known failures", 1 << 20}
	Configuration = File{"a configuration", 4 << 20}
	PEM           = File{"certificates or a key", 4 << 20} // a bundle of all public authorities has about 250 KiB
	ClusterFile   = File{"a cluster file", 4 << 20}
	Template      = File{"a template", 4 << 20}
	ComposeFile   = File{"a compose file", 4 << 20}
	Variables     = File{"a file of variables", 4 << 20}
	Patch         = File{"a patch", 4 << 20}
	Page          = File{"a page of Markdown", 16 << 20}
	Schedule      = File{"a schedule", 16 << 20} // as much as the header of a trace holds
	Report        = File{"the report of a sweep", 1 << 30}
)

// MaxDepth limits how deeply lists and objects are nested. No format needs nearly as many levels.
const MaxDepth = 100

// headBytes is how much of a large JSON document is checked before the rest is read.
const headBytes = 1 << 20

// RefusedError means that a file was not read to its end, because it cannot be what was expected.
type RefusedError struct {
	Path   string
	Reason string
}

// Error implements error.
func (e *RefusedError) Error() string { return e.Path + ": " + e.Reason }

// Read returns the content of a file, which may also be a pipe or a device. If it is too large, the error is a
// RefusedError. Other errors are those of package os.
func (f File) Read(path string) ([]byte, error) { return f.ReadJSON(path, nil) }

// ReadJSON is like Read, but also refuses a large file that does not begin like the JSON of the struct t. It leaves
// the mistakes in a small file to the caller's parser, which explains them better.
func (f File) ReadJSON(path string, t reflect.Type) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() && info.Size() > f.Bytes {
		return nil, f.tooLarge(path)
	}
	if t == nil {
		return f.ReadStream(path, file)
	}
	head, err := io.ReadAll(io.LimitReader(file, headBytes))
	if err != nil || len(head) < headBytes {
		return head, err
	}
	if err := checkHead(head, t); err != nil {
		return nil, &RefusedError{path, fmt.Sprintf("this is not %s: %v", f.What, err)}
	}
	return f.ReadStream(path, io.MultiReader(bytes.NewReader(head), file))
}

// ReadStream is like Read for what is already open, such as standard input. The name is for errors.
func (f File) ReadStream(name string, r io.Reader) ([]byte, error) {
	b, err := io.ReadAll(io.LimitReader(r, f.Bytes+1))
	if int64(len(b)) > f.Bytes {
		return nil, f.tooLarge(name)
	}
	return b, err
}

// Limit returns the largest size with its unit, such as "4 MiB".
func (f File) Limit() string {
	switch {
	case f.Bytes >= 1<<30:
		return fmt.Sprintf("%d GiB", f.Bytes>>30)
	case f.Bytes >= 1<<20:
		return fmt.Sprintf("%d MiB", f.Bytes>>20)
	}
	return fmt.Sprintf("%d KiB", f.Bytes>>10)
}

func (f File) tooLarge(path string) error {
	return &RefusedError{path, fmt.Sprintf("it has more than %s, the limit for %s", f.Limit(), f.What)}
}

// unread stands for the part of a file after its head. Unlike io.EOF, its error does not make the head look cut off.
type unread struct{}

var errUnread = errors.New("the rest was not read")

func (unread) Read([]byte) (int, error) { return 0, errUnread }

// checkHead returns an error if no JSON of the struct t can begin with these bytes.
func checkHead(head []byte, t reflect.Type) error {
	d := json.NewDecoder(NewReader(io.MultiReader(bytes.NewReader(head), unread{})))
	d.UseNumber()
	if first, _ := d.Token(); first != json.Delim('{') {
		return errors.New("it does not begin with {")
	}
	if err := checkFields(d, t); !errors.Is(err, errUnread) {
		return err
	}
	return nil
}

// checkFields reads the rest of an object and what follows it, until an error occurs.
func checkFields(d *json.Decoder, t reflect.Type) error {
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return err
		}
		name, _ := key.(string)
		if of, _ := FieldOf(t, name); of == nil {
			return fmt.Errorf("unknown field %s", shown(name))
		}
		if err := d.Decode(new(json.RawMessage)); err != nil {
			return err
		}
	}
	if _, err := d.Token(); err != nil {
		return err
	}
	if _, err := d.Token(); errors.Is(err, errUnread) {
		return err
	}
	return errors.New("text follows the end of its first object")
}
