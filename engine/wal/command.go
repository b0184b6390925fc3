package wal

import (
	"encoding/binary"
	"fmt"

	"github.com/lockstep-log/lockstep/engine/producer"
)

// Kinds of commands, the first byte of an entry's data. Zero is reserved. Kinds from
// firstForeignKind on belong to other layers of the engine; the log ignores them.
const (
	kindBatch         = 1
	kindSettings      = 2
	kindTrim          = 3
	kindSeal          = 4
	kindPlan          = 5
	kindSwap          = 6
	kindTransactional = 7
	kindMarker        = 8
	kindTime          = 9
	firstForeignKind  = 128
)

const settingsVersion = 3

// Encoding of a trim command's body.
const (
	trimVersion = 1
	trimBytes   = 1 + 8
)

// AppendBatchCommand appends to dst a command that adds a record batch to the log.
func AppendBatchCommand(dst, batch []byte) []byte {
	return append(append(dst, kindBatch), batch...)
}

// IsBatchCommand reports whether a command has a batch of a client.
func IsBatchCommand(command []byte) bool {
	return len(command) > 0 && (command[0] == kindBatch || command[0] == kindTransactional)
}

// BatchOf returns the batch of a command for which IsBatchCommand is true.
func BatchOf(command []byte) []byte {
	if command[0] == kindTransactional {
		return command[min(len(command), 1+producer.PermitBytes):]
	}
	return command[1:]
}

// AppendSettingsCommand appends to dst a command that changes the settings. Invalid settings are
// rejected when the entry is applied.
func AppendSettingsCommand(dst []byte, s Settings) []byte {
	return appendSettings(append(dst, kindSettings, settingsVersion), s)
}

// parseSettingsCommand reads a settings command without its first byte, the kind.
func parseSettingsCommand(p []byte) (Settings, error) {
	if len(p) != 1+settingsBytes {
		return Settings{}, fmt.Errorf("%w: command of %d bytes, want %d", ErrSettings, len(p), 1+settingsBytes)
	}
	if p[0] != settingsVersion {
		return Settings{}, fmt.Errorf("%w: encoding version %d, want %d", ErrSettings, p[0], settingsVersion)
	}
	return parseSettings(p[1:])
}

// AppendTrimCommand appends to dst a command that deletes all records below the given offset. If
// the log begins at this offset or later, the command deletes nothing. In any case it cancels a
// planned compaction.
func AppendTrimCommand(dst []byte, offset int64) []byte {
	return binary.LittleEndian.AppendUint64(append(dst, kindTrim, trimVersion), uint64(offset))
}

// parseTrimCommand reads a trim command without its first byte, the kind.
func parseTrimCommand(p []byte) (offset int64, err error) {
	if len(p) != trimBytes {
		return 0, fmt.Errorf("%w: %d bytes, want %d", ErrTrim, len(p), trimBytes)
	}
	if p[0] != trimVersion {
		return 0, fmt.Errorf("%w: encoding version %d, want %d", ErrTrim, p[0], trimVersion)
	}
	if offset = int64(binary.LittleEndian.Uint64(p[1:])); offset < 0 {
		return 0, fmt.Errorf("%w: offset %d", ErrTrim, offset)
	}
	return offset, nil
}
