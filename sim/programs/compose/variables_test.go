package compose

import (
	"os"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/clusterfile"
)

func TestNoValueOfAVariableIsWritten(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("SHELL_ONLY", "hush-shell")
	write(t, ".env", "A=hush-a\nBARE=hush-bare\nDIR=./hush-dir\nNONE=./hush-none\nPORT=4711\nCOUNT=2\nPART=part\n")
	write(t, "hush-dir/file", "")
	write(t, "db.env", "IN_FILE=hush-file\n")
	write(t, "part/.env", "OWN=hush-own\n")
	write(t, "part/compose.yaml", "services: {included: {image: i, environment: [OWN]}}\n")
	write(t, "base.yaml", "services: {base: {image: i, environment: {INHERITED: $A}}}\n")
	write(t, "compose.yaml", `include: ["${PART}/compose.yaml"]
services:
  db:
    extends: {file: base.yaml, service: base}
    image: db:${A}
    entrypoint: [start, "--key=${A:?give a key}"]
    command: serve $SHELL_ONLY "${A}"
    user: ${A}
    working_dir: /${A}
    hostname: ${A}-db
    scale: ${COUNT}
    env_file: [db.env, {path: absent.env, required: false}]
    environment: [BARE, SHELL_ONLY, "B=${UNSET:-${A}}", "C=$$${A}$${A}"]
    healthcheck: {test: "check ${A}"}
    ports: ["${PORT}:${PORT}"]
    volumes: ["${DIR:-./data}:/data", "${NONE}:/none", "/in/${A}"]
    configs: [text, variable, {source: text, target: "${A}.conf"}]
    secrets: [key, {source: key, target: "${A}.key"}]
  web:
    links: ["db:${BARE}"]
    working_dir: /srv/${A}/
    volumes: ["./part:/srv/./${BARE}/"]
    build: .
    image: ${A}/web
    environment: {BARE: }
    healthcheck: {test: [CMD, check, $A]}
  e2e: {image: i, profiles: [test], env_file: db.env, environment: [BARE]}
configs: {text: {content: "key = ${A}"}, variable: {environment: A}}
secrets: {key: {environment: BARE}}
`)
	write(t, "test/web.tar", "")
	out, err := simInit(t, "--client", "e2e", "-o", "test/cluster.yaml")
	if err != nil {
		t.Fatal(err)
	}
	file := read(t, "test/cluster.yaml")
	if strings.Contains(file+out, "hush") || strings.Contains(file, "4711") {
		t.Errorf("there is a value in\n%s%s", file, out)
	}
	for _, want := range []string{
		"dotenv: ../.env", `image: "db:${env A}"`, `count: "${env COUNT}"`, `ports: ["${env PORT}"]`,
		`run: [start, "--key=${env A:?give a key}", "${split serve $SHELL_ONLY \"${A}\"}"]`,
		`BARE: "${env BARE}"`, `B: "${env UNSET:-${A}}"`, `C: "${env $}${env A}$${A}"`, `INHERITED: "${env A}"`,
		"env_file: [../db.env, {path: ../absent.env, required: false}]", "env_file: [../db.env]",
		`[/bin/sh, -c, "check ${env A}"]`, `[check, "${env A}"]`, `/data: "../${env DIR:-./data}"`,
		`/text: "key = ${env A}"`, `/variable: "${env A}"`, `/run/secrets/key: "${env BARE}"`, "these variables: OWN.",
		`"/${env A}.conf": `, `"/run/secrets/${env A}.key": `, `"/srv/${env A}/":`,
	} {
		if !strings.Contains(file, want) {
			t.Errorf("%s is missing in\n%s", want, file)
		}
	}

	t.Setenv("OWN", "")
	if _, err := clusterfile.Sources(t.Context(), "test/cluster.yaml"); err != nil {
		t.Error(err)
	}
	if err := os.Remove(".env"); err != nil {
		t.Fatal(err)
	}
	_, err = clusterfile.Sources(t.Context(), "test/cluster.yaml")
	if err == nil || !strings.Contains(err.Error(), "not set: A, A (give a key), BARE, COUNT, PORT;") {
		t.Errorf("without .env: %v", err)
	}
}
