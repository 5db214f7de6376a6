// Package engine runs metered modules by interpreting their bytecode. A metered module counts its own fuel
// and the depth of its stack.
//
// The caller implements a module's imports, and sets the price of fuel.
package engine

import (
	"fmt"
	"slices"
	"sync"

	"aergo/contract/wasm/bytecode"
	"aergo/contract/wasm/meter"
)

// cacheWeight limits the total loading cost of the modules in a Machine's cache, as weightOf estimates it in
// instructions.
const cacheWeight = 4 * meter.MaxInstructions

// Machine caches the most recently used modules by hash. The zero Machine is ready to use, and is safe for
// concurrent use.
type Machine struct {
	mu     sync.Mutex
	cache  []*loadedModule // the most recently used last
	states sync.Pool       // of *storage; clearing used memory is ten times faster than getting new pages
}

// loadedModule is a module that is translated at its first use.
type loadedModule struct {
	*meter.Module
	ready func() (*bytecode.Program, error)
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

	l := &loadedModule{Module: module, ready: sync.OnceValues(func() (*bytecode.Program, error) { return prepare(module) })}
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

// prepare translates a module. That takes linear time, which the price of loading covers.
func prepare(module *meter.Module) (_ *bytecode.Program, err error) {
	defer recoverFailure(&err)
	return bytecode.Translate(module), nil
}

// recoverFailure turns a panic into an error, so that a bug in the engine gives the call no verdict and does
// not crash the process.
func recoverFailure(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("the WebAssembly engine failed: %v", cause)
	}
}
