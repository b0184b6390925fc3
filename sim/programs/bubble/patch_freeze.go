package bubble

// freezeEdits implement Freeze.
var freezeEdits = []edit{
	{"runtime/synctest.go", "", `
var lockstepFrozen bool

//go:linkname lockstepFreeze
func lockstepFreeze(frozen bool) { lockstepFrozen = frozen }
`},
	first("runtime/proc.go", "func ready(gp *g, traceskip int, next bool) {", "if lockstepFrozen && gp.bubble != nil { return }"),
	// Go ends a process that uses a channel, a timer or a WaitGroup of a bubble from outside.
	{"runtime/chan*.go", "c.bubble != nil && getg().bubble != c.bubble", "!lockstepFrozen && c.bubble != nil && getg().bubble != c.bubble"},
	first("runtime/synctest.go", "func synctest_isAssociated(p unsafe.Pointer) bool {", "if getg().bubble == nil { return false }"),
	first("runtime/panic.go", "func fatal(s string) {", `if lockstepFrozen && stringslite.HasSuffix(s, " bubble") { return }`),
}
