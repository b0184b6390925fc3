package announce

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/varints"
)

// ErrMalformed means that bytes are not an encoded Note.
var ErrMalformed = errors.New("announce: malformed note")

// Feature identifies something that this program supports, but earlier releases do not. Nodes send each
// other the numbers of their features, so a number must not change after a release.
type Feature uint8

// PreviousRelease is the oldest release whose nodes can work beside this program.
const PreviousRelease = "0.8.0"

// LastReleased is the newest feature of PreviousRelease. Every node has it and those before it, because package
// adapter/rpc refuses other peers, so they need no names. Nodes still announce them: those of that release wait for it.
const LastReleased Feature = 16

// These are the features that the previous release lacks. A new one goes at the end.
const (
	// RevisedCommands means that the program knows the metadata commands, and the versions of them, that came
	// after release 0.8.0.
	RevisedCommands = LastReleased + 1 + iota
	// ClockSteps means that the program announces Note.Step.
	ClockSteps
	// TimedIDs means that the program keeps the ids of a user's commands for a time, and refuses an id that was used
	// for another command (package internal/replicated).
	TimedIDs

	featureCount
)

// Features is a set of features.
type Features uint64

// Known is the set of all features of this program.
const Known = Features(1)<<featureCount - 1

// Has reports whether the feature is in the set.
func (s Features) Has(f Feature) bool { return s>>f&1 == 1 }

// Setting is a configured value that all nodes should have in common.
type Setting struct {
	Key   uint64
	Value uint64
}

// Note is what a node announces about itself.
type Note struct {
	Wall     int64 // the sender's wall clock, in nanoseconds since 1970
	Features Features
	Settings []Setting // sorted by key
	Kafka    string    // the sender's address for Kafka clients (host:port), empty if it serves none
	// Term is the term in which the sender is the controller, or 0 if it is not the controller. Offline
	// then has the ids of the nodes that have been silent for so long that Kafka clients should not use
	// them, in ascending order.
	Term    uint64
	Offline []uint64
	// Program is what a program with its own state machine says about itself (engine.Config.Program).
	Program string
	// Listeners are the sender's further addresses for Kafka clients.
	Listeners []Listener
	// DiskStalls means that the sender's disk has completed none of its pending operations for a while.
	DiskStalls bool
	// Service is nil only in a note that no node has sent.
	Service *Service
	// Relayed has the addresses of nodes that the sender hears, and the receiver does not.
	Relayed []Relayed
	// Step is the part of Wall that does not count yet (package clocks).
	Step time.Duration
	// Progress says how far the journals of nodes were seen that the sender or the receiver does not hear.
	Progress []Progress
}

// Setting returns the value of a setting, and whether the note has it.
func (n *Note) Setting(key uint64) (value uint64, ok bool) {
	for _, s := range n.Settings {
		if s.Key == key {
			return s.Value, true
		}
	}
	return 0, false
}

// An encoded Note consists of fields with these keys.
const (
	wallField      = 1
	featuresField  = 2
	settingsField  = 3
	kafkaField     = 4
	offlineField   = 5
	programField   = 6
	listenersField = 7
	stallField     = 8
	serviceField   = 9
	relayedField   = 10
	stepField      = 11
	progressField  = 12
)

// Append appends the note's encoding to dst.
func (n *Note) Append(dst []byte) []byte {
	dst = appendFixed(dst, wallField, uint64(n.Wall))
	dst = appendFixed(dst, featuresField, uint64(n.Features))
	if len(n.Settings) > 0 {
		var settings []byte
		for _, s := range n.Settings {
			settings = binary.AppendUvarint(settings, s.Key)
			settings = binary.AppendUvarint(settings, s.Value)
		}
		dst = appendBytes(dst, settingsField, settings)
	}
	if n.Kafka != "" {
		dst = appendBytes(dst, kafkaField, []byte(n.Kafka))
	}
	if n.Term != 0 {
		offline := binary.AppendUvarint(nil, n.Term)
		for _, node := range n.Offline {
			offline = binary.AppendUvarint(offline, node)
		}
		dst = appendBytes(dst, offlineField, offline)
	}
	if n.Program != "" {
		dst = appendBytes(dst, programField, []byte(n.Program))
	}
	if len(n.Listeners) > 0 {
		dst = appendBytes(dst, listenersField, encodeListeners(n.Listeners))
	}
	if n.DiskStalls {
		dst = appendBytes(dst, stallField, nil)
	}
	if n.Service != nil {
		dst = appendBytes(dst, serviceField, n.Service.encode())
	}
	if len(n.Relayed) > 0 {
		dst = appendBytes(dst, relayedField, encodeRelayed(n.Relayed))
	}
	if n.Step != 0 {
		dst = appendFixed(dst, stepField, uint64(n.Step))
	}
	if len(n.Progress) > 0 {
		dst = appendBytes(dst, progressField, AppendProgress(nil, n.Progress))
	}
	return dst
}

func appendBytes(dst []byte, key uint64, value []byte) []byte {
	dst = binary.AppendUvarint(dst, key)
	dst = binary.AppendUvarint(dst, uint64(len(value)))
	return append(dst, value...)
}

func appendFixed(dst []byte, key, value uint64) []byte {
	dst = binary.AppendUvarint(dst, key)
	dst = binary.AppendUvarint(dst, 8)
	return binary.LittleEndian.AppendUint64(dst, value)
}

// Decode reads a note. The result does not share memory with p.
func Decode(p []byte) (Note, error) {
	var n Note
	last := uint64(0)
	for r := (varints.Reader{B: p}); len(r.B) > 0; {
		key, value := r.Uvarint(), []byte(r.Text(math.MaxInt))
		if r.Bad || key <= last {
			return Note{}, ErrMalformed
		}
		last = key
		if err := n.read(key, value); err != nil {
			return Note{}, err
		}
	}
	return n, nil
}

func (n *Note) read(key uint64, value []byte) (err error) {
	switch key {
	case wallField, featuresField, stepField:
		if len(value) < 8 {
			return ErrMalformed
		}
		switch v := binary.LittleEndian.Uint64(value); key {
		case wallField:
			n.Wall = int64(v)
		case stepField:
			n.Step = time.Duration(v)
		default:
			n.Features = Features(v)
		}
	case progressField:
		n.Progress, err = DecodeProgress(value)
	case kafkaField:
		n.Kafka = string(value)
	case programField:
		n.Program = string(value)
	case stallField:
		n.DiskStalls = true
	case serviceField:
		return n.readService(value)
	case relayedField:
		return n.readRelayed(value)
	case listenersField:
		return n.readListeners(value)
	case offlineField:
		r := varints.Reader{B: value}
		for n.Term = r.Uvarint(); len(r.B) > 0; {
			n.Offline = append(n.Offline, r.Uvarint())
		}
		if r.Bad || n.Term == 0 {
			return ErrMalformed
		}
	case settingsField:
		for r := (varints.Reader{B: value}); len(r.B) > 0; {
			s := Setting{r.Uvarint(), r.Uvarint()}
			if r.Bad || len(n.Settings) > 0 && s.Key <= n.Settings[len(n.Settings)-1].Key {
				return ErrMalformed
			}
			n.Settings = append(n.Settings, s)
		}
	}
	return err
}

// Equal reports whether two notes are equal.
func (n *Note) Equal(other *Note) bool {
	if n.Step != other.Step || !slices.Equal(n.Progress, other.Progress) {
		return false
	}
	return n.Wall == other.Wall && n.Features == other.Features && n.Kafka == other.Kafka && slices.Equal(n.Settings, other.Settings) &&
		n.Term == other.Term && slices.Equal(n.Offline, other.Offline) && n.Program == other.Program && slices.Equal(n.Listeners, other.Listeners) &&
		n.DiskStalls == other.DiskStalls && n.Service.equal(other.Service) && slices.EqualFunc(n.Relayed, other.Relayed, Relayed.equal)
}
