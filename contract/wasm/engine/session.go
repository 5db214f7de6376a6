package engine

import (
	"crypto/sha256"

	"aergo/contract/wasm/meter"
)

// loadingFuel converts the result of weightOf, an estimate of the work of loading a module, to fuel.
const loadingFuel = 8

// sessionWeight limits the total loading cost of a Session's modules, as weightOf estimates it. If a new
// module would exceed the limit, the session forgets all earlier modules.
const sessionWeight = 2 * meter.MaxInstructions

// weightOf estimates the time and memory that loading a module takes, as an equivalent number of
// instructions.
func weightOf(module *meter.Module) int {
	const forRuntime, bytesForOne = 4000, 32
	return forRuntime + module.Instructions + module.Entries + module.Bytes/bytesForOne
}

// Session records the modules that one transaction has paid to load. The transaction pays even if the Machine
// has a module cached, because fuel must not depend on the history of the process. In return, the session's
// modules stay loaded even if the Machine evicts them. The zero Session is empty. A Session is not safe for
// concurrent use.
type Session struct {
	paid   map[[sha256.Size]byte]*loadedModule
	weight int
}

// load returns a loaded module, and deducts the price of loading from *fuel unless the session has already
// paid it. The only error is ErrFuel.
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
