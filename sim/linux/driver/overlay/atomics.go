package overlay

import (
	"fmt"
	"slices"
	"strings"
)

// CompilerFlags returns the flags of the go command that the edits of Atomics need. The compiler knows the functions of
// sync/atomic by name, and emits an instruction in place of a call. The flags turn all such intrinsics off outside of
// the standard library. The argument is the user's own value of -gcflags, and may be empty.
func CompilerFlags(own string) []string {
	const off = "-d=ssa/intrinsics/off"
	flags, standard := []string{"-gcflags=all=" + off}, ""
	if own != "" {
		flags = append(flags, "-gcflags="+own+" "+off)
	}
	if forAll, ok := strings.CutPrefix(own, "all="); ok {
		standard = forAll
	}
	return append(flags, "-gcflags=std="+standard)
}

// operation is an atomic operation. In its texts, $ stands for the type of the value.
type operation struct{ name, parameters, arguments, result string }

// The operations of all atomic values, and the further ones of integers.
var (
	exchanges = []operation{
		{"Load", "", "", "$"},
		{"Store", "val $", "val", ""},
		{"Swap", "new $", "new", "(old $)"},
		{"CompareAndSwap", "old, new $", "old, new", "(swapped bool)"},
	}
	arithmetic = []operation{
		{"Add", "delta $", "delta", "(new $)"},
		{"And", "mask $", "mask", "(old $)"},
		{"Or", "mask $", "mask", "(old $)"},
	}
)

// Atomics returns edits that run a statement once before each function and method of sync/atomic, and before each
// method of sync.Map. The statement is in a function that is never inlined, so its caller is the user of the operation.
// The standard library's own calls of functions, as opposed to methods, remain single instructions.
func Atomics(statement string) []Edit {
	before := func(file, signature string) Edit {
		return Edit{File: file, Old: "\nfunc " + signature + " {", New: "\n//go:noinline\nfunc " + signature + " { " + statement + ";"}
	}
	var all []Edit
	var functions strings.Builder
	functions.WriteString("package atomic\n\nimport \"unsafe\"\n")
	for _, t := range []string{"Int32", "Int64", "Uint32", "Uint64", "Uintptr"} {
		for _, op := range slices.Concat(exchanges, arithmetic) {
			functions.WriteString(op.function(t, strings.ToLower(t), statement))
			all = append(all, before("sync/atomic/type.go", op.method(t, strings.ToLower(t))))
		}
	}
	for _, op := range exchanges {
		functions.WriteString(op.function("Pointer", "unsafe.Pointer", statement))
		all = append(all, before("sync/atomic/type.go", op.method("Bool", "bool")), before("sync/atomic/type.go", op.method("Pointer[T]", "*T")))
	}
	for _, method := range []string{"Load() (val any)", "Store(val any)", "Swap(new any) (old any)", "CompareAndSwap(old, new any) (swapped bool)"} {
		all = append(all, before("sync/atomic/value.go", "(v *Value) "+method))
	}
	for _, method := range []string{
		"Load(key any) (value any, ok bool)", "Store(key, value any)", "Clear()", "LoadOrStore(key, value any) (actual any, loaded bool)",
		"LoadAndDelete(key any) (value any, loaded bool)", "Delete(key any)", "Swap(key, value any) (previous any, loaded bool)",
		"CompareAndSwap(key, old, new any) (swapped bool)", "CompareAndDelete(key, old any) (deleted bool)", "Range(f func(key, value any) bool)",
	} {
		all = append(all, before("sync/map.go", "(m *Map) "+method))
	}
	return append(all,
		Edit{File: "sync/atomic/doc.go", New: functions.String(), Whole: true},
		Edit{File: "sync/atomic/doc_32.go", New: "package atomic\n", Whole: true},
		Edit{File: "sync/atomic/doc_64.go", New: "package atomic\n", Whole: true},
		// The methods have run the statement already.
		Edit{File: "sync/atomic/type*.go", Old: "(&x.v", New: "Directly(&x.v"},
		Edit{File: "sync/atomic/value*.go", Old: "(&vp.", New: "Directly(&vp."},
		// These would be inlined into packages without intrinsics. There, the first two would run the statement, the
		// third would be slow, and the last would panic.
		neverInline("internal/sync/mutex.go", "(m *Mutex) Lock() {"),
		neverInline("internal/sync/mutex.go", "(m *Mutex) Unlock() {"),
		neverInline("math/sqrt.go", "Sqrt(x float64) float64 {"),
		Edit{File: "crypto/internal/constanttime/constant_time.go", Old: `panic("unreachable; must be intrinsicified")`, New: "if b { return 1 }; return 0"},
	)
}

func neverInline(file, declaration string) Edit {
	return Edit{File: file, Old: "\nfunc " + declaration, New: "\n//go:noinline\nfunc " + declaration}
}

// method returns the signature of the operation as a method of an atomic type.
func (op operation) method(atomicType, valueType string) string {
	signature := fmt.Sprintf("(x *%s) %s(%s) %s", atomicType, op.name, op.parameters, op.result)
	return strings.TrimSpace(strings.ReplaceAll(signature, "$", valueType))
}

// functionSource declares a function of sync/atomic. The original is in assembly or in the runtime, which also calls it
// where a goroutine must not wait. So it keeps its symbol, and the function that programs call gets another one.
const functionSource = `
//go:linkname {name}Directly sync/atomic.{name}
{noescape}func {name}Directly{signature}

//go:linkname {name} sync/atomic.lockstep{name}
//go:noinline
func {name}{signature} { {statement}; {return} {name}Directly(addr, {arguments}) }
`

// function returns the source of the operation as a function, whose name ends with suffix.
func (op operation) function(suffix, valueType, statement string) string {
	noescape, returns := "//go:noescape\n", "return"
	if suffix == "Pointer" {
		noescape = ""
	}
	if op.result == "" {
		returns = ""
	}
	signature := strings.ReplaceAll(fmt.Sprintf("(addr *$, %s) %s", op.parameters, op.result), "$", valueType)
	return strings.NewReplacer("{name}", op.name+suffix, "{noescape}", noescape, "{signature}", signature,
		"{statement}", statement, "{return}", returns, "{arguments}", op.arguments).Replace(functionSource)
}
