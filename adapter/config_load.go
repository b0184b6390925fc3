package adapter

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/input"
)

// LoadConfig reads and checks a configuration file. Its errors match ErrInput and contain the
// name of the file and, if possible, the line.
func LoadConfig(file string) (Config, error) {
	b, err := input.Configuration.Read(file)
	if err != nil {
		return Config{}, inputf("configuration: %w", err)
	}
	c, err := ParseConfig(b)
	if err != nil {
		return Config{}, inputf("%s: %w", file, err)
	}
	if c.Data, err = dataPath(filepath.Dir(file), c.Data); err != nil {
		return Config{}, inputf("%s: data: %w", file, err)
	}
	if err := c.TLS.resolve(filepath.Dir(file)); err != nil {
		return Config{}, inputf("%s: %w", file, err)
	}
	for i := range c.KafkaListeners {
		t := &c.KafkaListeners[i].TLS
		if err := resolveFiles(filepath.Dir(file), &t.Certificate, &t.Key, &t.Authority); err != nil {
			return Config{}, inputf("%s: kafkaListeners: %w", file, err)
		}
	}
	for _, secret := range []*string{&c.Security.FirstPassword, &c.Security.NodeSecret} {
		if *secret == "" {
			continue
		}
		if *secret, err = dataPath(filepath.Dir(file), *secret); err != nil {
			return Config{}, inputf("%s: security: %w", file, err)
		}
	}
	return c, nil
}

// dataPath turns a path in the configuration file, such as the data directory, into a path that can
// be opened. A relative path starts at dir, the directory of the configuration file. A leading ~ means
// the home directory, unless a file or directory exists whose name really begins with ~. Earlier
// versions created such directories.
func dataPath(dir, path string) (string, error) {
	literal := filepath.Join(dir, path)
	if strings.HasPrefix(path, "~") {
		if _, err := os.Stat(literal); err == nil {
			return literal, nil
		}
	}
	path, err := input.Path(path)
	if err != nil || filepath.IsAbs(path) {
		return path, err
	}
	return literal, nil
}

// Write writes the configuration in the format of a configuration file.
func (c *Config) Write(w io.Writer) error {
	e := yaml.NewEncoder(w)
	e.SetIndent(2)
	return e.Encode(c)
}

// ParseConfig parses and checks a configuration. An unknown key is an error.
func ParseConfig(b []byte) (Config, error) {
	b, err := input.Text(b)
	if err != nil {
		return Config{}, inputError{err}
	}
	var document yaml.Node
	d := yaml.NewDecoder(bytes.NewReader(b))
	if err := d.Decode(&document); errors.Is(err, io.EOF) || err == nil && document.Kind == 0 {
		return Config{}, inputf("the file is empty")
	} else if err != nil {
		return Config{}, inputError{explainSyntax(b, oneLine(err))}
	}
	if err := d.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return Config{}, inputf("only one document is allowed; remove everything from the second --- on")
	}
	if err := normalize(&document, "the file", reflect.TypeFor[Config]()); err != nil {
		return Config{}, inputError{explain(b, err)}
	}
	var c Config
	if err := document.Decode(&c); err != nil {
		return Config{}, inputError{oneLine(err)}
	}
	c.setDefaults()
	if err := c.Validate(); err != nil {
		return Config{}, err
	}
	return c, nil
}

// oneLine puts an error of the YAML library on one line and removes its prefix.
func oneLine(err error) error {
	return errors.New(strings.ReplaceAll(strings.TrimPrefix(err.Error(), "yaml: "), "\n", " "))
}
