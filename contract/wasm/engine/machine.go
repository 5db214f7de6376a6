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

// The ways to execute a module.
const (
	Compiled    Mode = iota // machine code where the system supports it, otherwise the interpreter
	Interpreted             // always the interpreter
)

// cacheWeight limits the total loading cost of the modules in a Machine's cache, as weightOf estimates it in
// instructions.
const cacheWeight = 4 * meter.MaxInstructions

// Machine caches the most recently used modules by hash. The zero Machine is ready to use, and is safe for
// concurrent use.
type Machine struct {
	Mode Mode

	mu     sync.Mutex
	cache  []*loadedModule // the most recently used last
	states sync.Pool       // of *native.State; clearing used memory is ten times faster than getting new pages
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

// load returns the cache entry of a module. If the module is new, load adds it and evicts the least recently
// used modules as needed.
func (m *Machine) load(module *meter.Module) *loadedModule {
	m.mu.Lock()
	defer m.mu.Unlock()
	if at := slices.IndexFunc(m.cache, func(l *loadedModule) bool { return l.Hash == module.Hash }); at >= 0 {
		l := m.cache[at]
		m.cache = append(slices.Delete(m.cache, at, at+1), l)
		return l
	}

	l := &loadedModule{Module: module, ready: sync.OnceValues(func() (*executable, error) { return prepare(module, m.Mode) })}
	m.cache = append(m.cache, l)

	total := 0
	for i, other := range slices.Backward(m.cache) {
		total += weightOf(other.Module)
		if total > cacheWeight {
			m.cache = slices.Delete(m.cache, 0, i+1)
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

// recoverFailure turns a panic into an error, so that a bug in the engine gives the call no verdict and does
// not crash the process.
func recoverFailure(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("the WebAssembly engine failed: %v", cause)
	}
}
