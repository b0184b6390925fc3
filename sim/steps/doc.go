// Package steps names what whole programs send and write, and injects the faults that wait for such a step.
//
// A fault that names its step counts the occurrences. For any other, the run chooses as the steps pass, without a
// recording and without knowledge of other runs: see choose.go. The result has each choice in a form that names the
// step and gives the same run, which is where shrinking begins.
//
// Watching adds no event to a run and uses none of its random numbers. Datagrams, connections within a machine, the disks
// of clients and stores to mapped files are not steps.
package steps
