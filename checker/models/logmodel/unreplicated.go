package logmodel

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// Unreplicated is the model of a partition with a single copy. Such a partition has no raft log, so the model
// is told which batches the node appends. They can be read once they are durable, and a restart may lose the others.
type Unreplicated struct {
	*Partition
	commands [][]byte // the batches and the times, in their order
	durable  int64    // offset after the last durable record
	shown    int64    // the highest log start offset that clients were told; Partition.start includes unfinished trims
}

// NewUnreplicated returns an empty partition whose log has these settings.
func NewUnreplicated(s Settings) *Unreplicated { return &Unreplicated{Partition: New(s)} }

// Append is called when the node has appended a batch at an offset. It returns what is wrong with that, or "".
func (u *Unreplicated) Append(batch []byte, offset int64) string {
	command := append([]byte{batchCommand}, batch...)
	wrong := u.Apply(u.Index()+1, 0, command)
	switch m, _ := u.At(u.Index()); {
	case m.Repeated:
		return fmt.Sprintf("the log has this batch already, at offset %d", m.Offset)
	case m.Offset < 0:
		return fmt.Sprintf("the batch must be refused with error code %d %s", m.Code, wrong)
	case m.Offset != offset:
		wrong = fmt.Sprintf("the log ends at offset %d", m.Offset)
	}
	u.commands = append(u.commands, command)
	return wrong
}

// Tell is called when the node has given the log a command with the time. It returns what is wrong with that, or "".
func (u *Unreplicated) Tell(command []byte) string {
	u.commands = append(u.commands, slices.Clone(command))
	return u.Apply(u.Index()+1, 0, command)
}

// Durable is called when the records below an offset have become durable.
func (u *Unreplicated) Durable(end int64) { u.durable = end }

// Trim is called when the node begins to delete the records below an offset. They can be read until this is durable.
func (u *Unreplicated) Trim(start int64) {
	u.Apply(u.Index()+1, 0, binary.LittleEndian.AppendUint64([]byte{trimCommand, 1}, uint64(start)))
}

// Recover is called when a new process has found the records from `start` up to, but not including, `end`. The
// model forgets later batches, also in its producers. Of the times, only the first `told` ones have lasted. Recover
// returns what is wrong with these numbers, or "".
func (u *Unreplicated) Recover(start, end, told int64) string {
	was, wasTold, commands, excuses := u.shown, false, u.commands, u.Excuses
	*u.Partition, u.commands = *New(u.settings), nil
	u.Excuses = excuses
	for _, command := range commands {
		switch {
		case command[0] == timeCommand && u.told < told:
			u.Tell(command)
		case command[0] == timeCommand:
			wasTold = true
		case u.end >= end:
		case wasTold && !u.Told():
			return fmt.Sprintf("the batch at offset %d came after the first time, which the log has lost", u.end)
		default:
			u.appendAgain(command[1:])
		}
	}
	u.Trim(start)
	switch u.durable, u.shown = end, start; {
	case u.end != end:
		return fmt.Sprintf("no batch has ended at offset %d", end)
	case u.told != told:
		return fmt.Sprintf("the log has got the time %d times, not %d", u.told, told)
	case start < was:
		return fmt.Sprintf("the records below offset %d were deleted", was)
	}
	return ""
}

// appendAgain appends a batch that the log has accepted before a restart. If its producer had expired by a
// time that the restart has lost, it begins anew nevertheless.
func (u *Unreplicated) appendAgain(batch []byte) {
	if all, err := u.reader.Read(batch); err == nil && len(all) == 1 {
		if base, code := u.check(&all[0]); base >= 0 || code != 0 {
			u.producers = slices.DeleteFunc(u.producers, func(one Producer) bool { return one.ID == all[0].Producer })
		}
	}
	u.Append(batch, u.end)
}

// Now returns the present moment.
func (u *Unreplicated) Now() Moment {
	m := u.Partition.Now()
	m.start, m.end, m.stable = u.shown, u.durable, u.durable
	return m
}

// Limits is called when a client is told that the log begins at the offset `told`. It returns the offsets that the
// client can read. The start is the possible one that is nearest to `told`, and never goes back.
func (u *Unreplicated) Limits(told int64) (start, end int64) {
	u.shown = min(max(told, u.shown), u.start)
	return u.shown, u.durable
}

// Refusal returns the error code with which the log must refuse a batch now, or 0.
func (u *Unreplicated) Refusal(batch []byte) int {
	all, err := u.reader.Read(batch)
	if err != nil || len(all) != 1 {
		return InvalidRecord
	}
	_, code := u.check(&all[0])
	return code
}
