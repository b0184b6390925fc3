package adapter

import (
	"encoding"
	"fmt"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/input"
)

// mergeKey is the YAML key that includes the keys of another mapping.
const mergeKey = "<<"

// normalize checks whether a YAML node fits the Go type t. It also rewrites each value to a form
// that the YAML library decodes exactly. Without this, the library would truncate 1.5 to 1, read
// 010 as 8, and refuse "7" and 8MiB. Errors contain the line number.
func normalize(n *yaml.Node, key string, t reflect.Type) error {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch n.Kind {
	case yaml.DocumentNode:
		return normalize(n.Content[0], key, t)
	case yaml.MappingNode:
		if t.Kind() == reflect.Struct {
			return normalizeKeys(n, t)
		}
	case yaml.SequenceNode:
		if t.Kind() == reflect.Slice {
			for _, c := range n.Content {
				if err := normalize(c, key, t.Elem()); err != nil {
					return err
				}
			}
			return nil
		}
	case yaml.ScalarNode:
		return normalizeValue(n, key, t)
	default: // the YAML node is an alias, and its value was checked where it is defined
		return nil
	}
	return fmt.Errorf("line %d: %s must have %s, not %s", n.Line, key, expected(t), map[yaml.Kind]string{yaml.MappingNode: "keys below it", yaml.SequenceNode: "a list"}[n.Kind])
}

func normalizeKeys(n *yaml.Node, t reflect.Type) error {
	types, names := keysOf(t)
	seen := map[string]bool{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		of, known := types[key.Value]
		switch {
		case key.Value == mergeKey:
			of = t
		case !known:
			return fmt.Errorf("line %d: unknown key %q; the keys allowed here are %s", key.Line, key.Value, strings.Join(names, ", "))
		case seen[key.Value]:
			return fmt.Errorf("line %d: %s is set twice", key.Line, key.Value)
		}
		seen[key.Value] = true
		if err := normalize(value, key.Value, of); err != nil {
			return err
		}
	}
	return nil
}

func normalizeValue(n *yaml.Node, key string, t reflect.Type) error {
	if n.ShortTag() == "!!null" {
		return nil // a key without a value has the default value
	}
	var err error
	text, isText := reflect.TypeAssert[encoding.TextUnmarshaler](reflect.New(t))
	switch {
	case isText:
		n.Tag, err = "!!str", text.UnmarshalText([]byte(n.Value))
	case t.Kind() == reflect.String:
		n.Tag, n.Value = "!!str", strings.TrimSpace(n.Value)
	case t.Kind() == reflect.Slice && t.Elem().Kind() != reflect.Struct:
		return fmt.Errorf("line %d: %s must have %s, not %q; write [%s]", n.Line, key, expected(t), n.Value, strings.Trim(n.Value, "[] "))
	case t.Kind() == reflect.Struct, t.Kind() == reflect.Slice:
		return fmt.Errorf("line %d: %s must have %s, not %q", n.Line, key, expected(t), n.Value)
	default:
		n.Tag, n.Style = "", 0
		n.Value, err = input.Value(key, t, n.Value)
	}
	if err != nil {
		return fmt.Errorf("line %d: %s: %w", n.Line, key, err)
	}
	return nil
}

// expected describes the kind of value that a key of type t takes, for error messages.
func expected(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Struct:
		return "keys below it"
	case reflect.Slice:
		return "a list"
	default:
		return "a single value"
	}
}
