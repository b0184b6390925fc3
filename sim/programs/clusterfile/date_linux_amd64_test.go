package clusterfile

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

const sleeper = "faults: none\nduration: 10ms\nservers: {db: {run: sleep 99}}\n"

func TestTheDateReachesProgramsAndStaysWithItsSchedule(t *testing.T) {
	inCopy(t)
	const file = sleeper + "clients: {c: {prepare: 'date +%F > /made', run: 'touch /new; echo $(cat /made; date -r /new +%F; date +%FT%R); exit 3'}}\n"
	const usual, chosen = "2024-01-01 2024-01-01 2024-01-01T00:00", "2040-05-06 2040-05-06 2040-05-06T07:08"
	write(t, "c.yaml", file)
	sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1 --schedule-out usual.json", usual)
	for _, date := range []string{"2040-05-06T07:08:00Z", "2040/5/6 7:08", "2040-05-06 09:08:00 +02:00", "${day}\nsettings: {day: [2040-05-06 07:08 UTC]}"} {
		write(t, "c.yaml", file+"date: "+date)
		sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1 --schedule-out chosen.json", chosen)
	}
	sim(t, sweep.ExitViolated, "sim run c.yaml --schedule usual.json", usual)
	sim(t, sweep.ExitViolated, "sim run c.yaml --schedule chosen.json", chosen)
}

func TestAFailureNamesAnInvalidCertificateAndTheDate(t *testing.T) {
	inCopy(t)
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	from := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	template := &x509.Certificate{NotBefore: from, NotAfter: from.AddDate(1, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	write(t, "tls/db", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	write(t, "db.der", string(der))
	const named = `"/tls/db" of c is only valid from 2030-01-01T00:00:00Z to 2031-01-01T00:00:00Z`
	for _, keys := range []string{"mount: {/tls: ./tls}", "mount: {/tls/db: ./db.der}", "files: {/tls: {copy: tls}}"} {
		write(t, "c.yaml", sleeper+"clients: {c: {run: exit 3, "+keys+"}}\n")
		if out := sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1"); strings.Contains(out, "certificate") {
			t.Errorf("a certificate that nobody has opened is named:\n%s", out)
		}
		file := sleeper + "clients: {c: {run: ': </tls/db; exit 3', " + keys + "}}\n"
		write(t, "c.yaml", file)
		sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1", named, "begins at 2024-01-01")
		write(t, "c.yaml", file+"date: 2032-01-01")
		sim(t, sweep.ExitViolated, "sim explain c.yaml --seed 1", named, "begins at 2032-01-01")
		write(t, "c.yaml", file+"date: 2030-06-01")
		if out := sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1"); strings.Contains(out, "certificate") {
			t.Error(out)
		}
	}
	write(t, "c.yaml", sleeper+"clients: {c: {run: 'echo CertificateNotYetValidException; exit 3'}}")
	sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1", "begins at 2024-01-01")
}
