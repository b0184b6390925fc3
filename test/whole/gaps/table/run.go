package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// latestFault is the conductor's constant of this name.
const latestFault = 20 * time.Second

// run is one simulation.
type run struct {
	system string
	row    row
	seed   int
}

type object = map[string]any

func (r run) file(extension string) string {
	return filepath.Join(folder, "runs", fmt.Sprintf("%s-%s-%d.%s", r.system, r.row.name, r.seed, extension))
}

func (r run) command() *exec.Cmd {
	return exec.Command(filepath.Join(folder, "sim"), "run", filepath.Join(folder, r.system+".yaml"), "--schedule", r.file("json"), "--verbose")
}

// settings returns the values for clients.yaml. The seeds of the table place the roles alike, and later ones vary them.
func (r run) settings() map[string]string {
	settings := map[string]string{"fault": r.row.fault}
	if r.row.shortTimeouts {
		settings["timeouts"] = "short"
	}
	if r.seed > tableSeeds && r.seed%2 == 0 {
		settings["coordinator"] = "other"
	}
	if r.seed > tableSeeds && r.seed%3 != 1 && r.row.fault != "link-controller" {
		settings["controller"] = "leader"
	}
	return settings
}

func (r run) schedule() object {
	network := object{"baseNs": "200us", "jitterNs": "100us"}
	// A slow link lets the node catch up for longer. It would be unfair in the table, because the measured partition would
	// wait for seconds behind one fetch of Apache Kafka.
	if r.row.fault == "return" && r.seed > tableSeeds {
		network["bytesPerSecond"] = 1 << 20
	}
	schedule := object{
		"version": 1, "seed": r.seed, "scenario": "whole", "programs": true, "settings": r.settings(),
		"nodes": 3, "workload": object{"clients": 4}, "durationNs": (latestFault + r.row.lasts).String(), "healNs": "60s",
		"network": network, "disk": object{"writeNs": "20us", "syncNs": "500us"},
	}
	switch r.row.fault {
	case "one-way":
		schedule["faults"] = onEachNode(object{"kind": "one-way", "direction": r.row.direction})
	case "large-packets":
		schedule["faults"] = onEachNode(object{"kind": "degrade", "bytes": 1400})
	}
	return schedule
}

// onEachNode returns a copy of a fault for each node, of which the conductor triggers one.
func onEachNode(fault object) (faults []object) {
	for i, node := range []string{"first", "second", "third"} {
		one := object{
			"nodes": []int{i + 1}, "forNs": "1h", "on": "log", "where": "fault: as scheduled for the " + node + " node",
		}
		maps.Copy(one, fault)
		faults = append(faults, one)
	}
	return faults
}

// simulate makes the run, and leaves its schedule and its log in files.
func (r run) simulate() error {
	schedule, err := json.Marshal(r.schedule())
	if err != nil {
		return err
	}
	if err := os.WriteFile(r.file("json"), schedule, 0o644); err != nil {
		return err
	}
	output, failure := r.command().CombinedOutput()
	if err := os.WriteFile(r.file("log"), output, 0o644); err != nil {
		return err
	}
	if failure != nil {
		return fmt.Errorf("the run has failed, see %s: %w", r.file("log"), failure)
	}
	return nil
}

// read returns the results in the log of the run.
func (r run) read() (gaps, error) {
	text, err := os.ReadFile(r.file("log"))
	if err != nil {
		return nil, err
	}
	return parse(string(text))
}
