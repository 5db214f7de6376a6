package engine

import (
	"crypto/sha256"

	"aergo/contract/wasm/meter"
)

// loadingFuel is the price of loading a module, for each of its weight.
const loadingFuel = 8

// sessionWeight bounds the modules of a Session. One that would pass it has all others forgotten.
const sessionWeight = 2 * meter.MaxInstructions

// weightOf returns how many instructions take as much time to load as a module, and as much memory.
func weightOf(module *meter.Module) int {
	const forRuntime, bytesForOne = 4000, 32
	return forRuntime + module.Instructions + module.Entries + module.Bytes/bytesForOne
}

// Session is the modules that one transaction has paid for loading. It pays whether the Machine had them or
// not, for its fuel must not depend on what a process has run before. In return they stay loaded for it,
// whatever others load. The zero Session has none. It is for one goroutine.
type Session struct {
	paid   map[[sha256.Size]byte]*loadedModule
	weight int
}

// load returns a module, and takes its price from *fuel unless that is paid. The error is ErrFuel.
func (s *Session) load(m *Machine, module *meter.Module, fuel *int64) (*loadedModule, error) {
	l, weight := s.paid[module.Hash], weightOf(module)
	if l == nil {
		*fuel -= loadingFuel * int64(weight)
	}
	if *fuel < 0 {
		return nil, ErrFuel
	}
	if l != nil {
		return l, nil
	}

	if s.paid == nil || s.weight+weight > sessionWeight {
		*s = Session{paid: map[[sha256.Size]byte]*loadedModule{}}
	}
	l = m.load(module)
	s.paid[module.Hash], s.weight = l, s.weight+weight
	return l, nil
}
