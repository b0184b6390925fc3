package backup

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/iotest"
)

func sample(t *testing.T) []byte {
	t.Helper()
	b, err := os.ReadFile("testdata/bank-1.backup")
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestTheFormatStays(t *testing.T) {
	whole := sample(t)
	b, err := Read(iotest.OneByteReader(bytes.NewReader(whole)))
	if err != nil || b.Cluster != 1 || b.Term == 0 || len(b.States) != 2 {
		t.Fatalf("%+v, %v", b, err)
	}
	var again bytes.Buffer
	if err := b.Write(&again); err != nil || !bytes.Equal(again.Bytes(), whole) {
		t.Errorf("it is written differently, %v", err)
	}
}

func TestEveryDamageIsRefused(t *testing.T) {
	whole := sample(t)
	for i := range whole {
		if _, err := Read(bytes.NewReader(whole[:i])); !errors.Is(err, ErrDamaged) {
			t.Fatalf("cut to %d bytes: %v", i, err)
		}
		for bit := range 8 {
			changed := bytes.Clone(whole)
			changed[i] ^= 1 << bit
			if _, err := Read(bytes.NewReader(changed)); err == nil || !strings.Contains(err.Error(), "damaged") {
				t.Fatalf("bit %d of byte %d: %v", bit, i, err)
			}
		}
	}
	if _, err := Read(bytes.NewReader(append(whole, whole...))); !errors.Is(err, ErrDamaged) {
		t.Errorf("two backups in one file: %v", err)
	}
	if _, err := Read(io.MultiReader(bytes.NewReader(whole[:100]), iotest.ErrReader(os.ErrClosed))); !errors.Is(err, os.ErrClosed) {
		t.Errorf("after an error of the reader: %v", err)
	}
}

func TestANewerFormat(t *testing.T) {
	newer := le.AppendUint32([]byte(Magic), version+1)
	if _, err := Read(bytes.NewReader(le.AppendUint32(newer, checksum(newer)))); err == nil || !strings.Contains(err.Error(), "has format 2") {
		t.Error(err)
	}
}
