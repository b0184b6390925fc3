// Package timeline describes to people what happened in a simulated run. A Mark is an event in a form that programs
// can check, and a Note is a line of text about one or several of them. log.go reads the lines that programs log.
package timeline
