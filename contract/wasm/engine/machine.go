// Package engine runs metered modules. It interprets their bytecode, and lets machine code take over where
// package native has compiled it. Results, traps, fuel and the depth of the stack are the same either way,
// because the metered module counts for itself and only the interpreter decides how a call ends.
//
// The caller implements a module's imports, and sets the price of fuel.
package engine

import (
	"fmt"
	"slices"
	"sync"

	"aergo/contract/wasm/bytecode"
	"aergo/contract/wasm/meter"
	"aergo/contract/wasm/native"
)

// Mode says how modules run.
type Mode uint8

// The modes.
const (
	Compiled    Mode = iota // where the system allows it, and else interpreted
	Interpreted             // everywhere
)

// keptWeight bounds the modules that a Machine keeps loaded.
const keptWeight = 4 * meter.MaxInstructions

// Machine keeps the modules that were used last, by their hashes. The zero Machine is ready, and safe for
// concurrent use.
type Machine struct {
	Mode Mode

	mu     sync.Mutex
	kept   []*loadedModule // the most recently used last
	states sync.Pool       // of *native.State; clearing used memory takes a tenth of the time of new pages
}

// loadedModule is a module that is translated at its first use.
type loadedModule struct {
	*meter.Module
	ready func() (*executable, error)
}

type executable struct {
	*bytecode.Program
	native *native.Code // nil if the program is only interpreted
}

// load returns a module as it is kept, and forgets others if it is new.
func (m *Machine) load(module *meter.Module) *loadedModule {
	m.mu.Lock()
	defer m.mu.Unlock()
	if at := slices.IndexFunc(m.kept, func(l *loadedModule) bool { return l.Hash == module.Hash }); at >= 0 {
		l := m.kept[at]
		m.kept = append(slices.Delete(m.kept, at, at+1), l)
		return l
	}

	l := &loadedModule{Module: module, ready: sync.OnceValues(func() (*executable, error) { return prepare(module, m.Mode) })}
	m.kept = append(m.kept, l)

	total := 0
	for i, other := range slices.Backward(m.kept) {
		if total += weightOf(other.Module); total > keptWeight {
			m.kept = slices.Delete(m.kept, 0, i+1)
			break
		}
	}
	return l
}

// prepare translates and compiles a module. Both take linear time, which the price of loading covers.
func prepare(module *meter.Module, mode Mode) (e *executable, err error) {
	defer recoverFailure(&err)

	e = &executable{Program: bytecode.Translate(module)}
	if mode == Compiled {
		e.native = native.Compile(e.Program)
	}
	return e, nil
}

// recoverFailure turns a bug into an error, so that the call gets no verdict and the process goes on.
func recoverFailure(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("the WebAssembly engine failed: %v", cause)
	}
}
