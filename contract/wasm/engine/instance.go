package engine

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"aergo/contract/wasm/bytecode"
	"aergo/contract/wasm/meter"
)

// Errors that end a call without a result. Blocks do not record the kind of a trap.
var (
	ErrFuel  = errors.New("out of fuel")
	ErrStack = errors.New("the stack is full")
	ErrTrap  = errors.New("trap")
)

// Stack sizes, in slots. The stack is paid for in portions of portionSlots. The fuel for creating an instance
// covers the first portion. Each further portion costs portionFuel, charged once, when it is first needed.
const (
	MaxSlots     = 1024 * meter.FrameSlots
	portionSlots = MaxSlots / 8
	portionFuel  = 16 * portionSlots

	// stackSlots is the allocated size of the stack. Package meter charges a function for more slots than its
	// frame has, but detects an overflow only after the frame that does not fit has been entered. So the
	// stack needs room beyond MaxSlots.
	stackSlots = MaxSlots + 2*bytecode.MaxFrame
)

// The price in fuel of instantiating a WebAssembly module, in addition to the price of the instance's memory
// pages.
const (
	instanceFuel = 8000
	bytesPerFuel = 8 // bytes of the module per unit of fuel
	entryFuel    = 8 // for each of the module's entries
)

// storage is the part of an instance that its code reads and writes.
type storage struct {
	Stack   []uint64
	Globals []uint64
	Memory  []byte
}

// Host runs the module's import with the given index. The arguments are at the start of stack, and the
// results must be written there. An error ends the call.
type Host func(imported int, stack []uint64) error

// Instance is a module with its own memory. It is not safe for concurrent use.
type Instance struct {
	code    *bytecode.Program
	imports []meter.Import
	host    Host
	state   *storage
	pool    *sync.Pool // receives the state on Close

	ownerFuel   *int64  // the owner's fuel, excluding the loan to the module
	fuel, stack *uint64 // the meter's globals
	paidSlots   int64   // stack slots paid for so far
	nextFrame   int     // where a call by the host begins on the stack; 0 unless an import is running
}

// Start creates an instance, which the caller must close. The prices of loading the module, of the instance
// and of all its calls are deducted from *fuel, and the host may deduct from it too. After ErrFuel, *fuel is
// negative by an unspecified amount.
func (m *Machine) Start(s *Session, module *meter.Module, fuel *int64, host Host) (*Instance, error) {
	*fuel -= instanceFuel + int64(module.Bytes/bytesPerFuel+entryFuel*module.Entries)
	if module.Memory != nil {
		*fuel -= int64(module.Memory.Min) * meter.PageFuel
	}
	loaded, err := s.load(m, module, fuel)
	if err != nil {
		return nil, err
	}
	code, err := loaded.ready()
	if err != nil {
		return nil, err
	}

	// A used stack needs no clearing: a function clears its locals, and reads no operand that it has not set.
	state, ok := m.states.Get().(*storage)
	if !ok {
		state = &storage{Stack: make([]uint64, stackSlots)}
	}
	state.Globals, state.Memory = slices.Clone(code.Globals), state.Memory[:0]
	in := &Instance{
		code: code, imports: module.Imports, host: host, state: state, pool: &m.states, ownerFuel: fuel, paidSlots: portionSlots,
		fuel: &state.Globals[len(state.Globals)-2], stack: &state.Globals[len(state.Globals)-1],
	}

	in.growMemory(uint64(code.Memory.Min))
	for _, segment := range code.Data {
		copy(state.Memory[segment.Offset:], segment.Bytes)
	}
	return in, nil
}

// Close releases the instance. Slices returned by Memory must not be used afterwards, because another
// instance may reuse them.
func (in *Instance) Close() {
	in.pool.Put(in.state)
	in.state = nil
}

// Memory returns the instance's memory. The slice is valid until the module runs again.
func (in *Instance) Memory() []byte { return in.state.Memory }

// Call runs an exported function. The host may use Call again while it serves an import. The error is
// ErrFuel, ErrStack, ErrTrap or an error from the host; any other error is a failure of the engine.
func (in *Instance) Call(name string, args ...uint64) (results []uint64, err error) {
	defer recoverFailure(&err)
	f, ok := in.code.Exports[name]
	if !ok || len(args) != len(f.Parameters) {
		return nil, fmt.Errorf("the module has no function %q with %d parameters", name, len(args))
	}
	if in.nextFrame == 0 {
		*in.stack = uint64(in.paidSlots)
	}

	frame := in.state.Stack[in.nextFrame:]
	copy(frame, args)
	clearHighBits(frame, f.Parameters)
	frame[bytecode.Link(f.Signature)] = 0

	in.lendFuel()
	err = in.run(int(f.Entry), in.nextFrame)
	in.reclaimFuel()
	if err != nil {
		return nil, err
	}
	return slices.Clone(frame[:len(f.Results)]), nil
}

// clearHighBits clears the upper halves of 32-bit values, which the host may have left nonzero.
func clearHighBits(values []uint64, types []meter.Type) {
	for i, t := range types {
		if t == meter.I32 || t == meter.F32 {
			values[i] = uint64(uint32(values[i]))
		}
	}
}

// lendFuel moves the owner's fuel to the global that the module counts down.
func (in *Instance) lendFuel() { *in.fuel, *in.ownerFuel = uint64(*in.ownerFuel), 0 }

// reclaimFuel adds the fuel that is left in the module's global, which is negative if the module has
// overspent, back to *in.ownerFuel. It reports whether *in.ownerFuel is still non-negative.
func (in *Instance) reclaimFuel() bool {
	*in.ownerFuel += int64(*in.fuel)
	*in.fuel = 0
	return *in.ownerFuel >= 0
}

// trap returns the error for a trap. Instructions are charged before they run, so ErrFuel takes precedence
// over ErrTrap.
func (in *Instance) trap() error {
	if !in.reclaimFuel() {
		return ErrFuel
	}
	return ErrTrap
}

// serveImport runs an imported function. Its frame begins at the stack slot base, and the slot base+link
// holds its return address.
func (in *Instance) serveImport(imported, base, link int) error {
	if !in.reclaimFuel() {
		return ErrFuel
	}

	values, outer := in.state.Stack[base:base+link:base+link], in.nextFrame
	in.nextFrame = base + link + 1
	err := in.host(imported, values)
	in.nextFrame = outer

	clearHighBits(values, in.imports[imported].Results)
	in.lendFuel()
	return err
}

// refill handles a module that has used up its fuel or its paid stack slots. It grants more slots if the
// limits allow.
func (in *Instance) refill() error {
	if !in.reclaimFuel() {
		return ErrFuel
	}

	for int64(*in.stack) < 0 {
		if in.paidSlots == MaxSlots {
			return ErrStack
		}
		*in.ownerFuel -= portionFuel
		if *in.ownerFuel < 0 {
			return ErrFuel
		}
		in.paidSlots += portionSlots
		*in.stack += portionSlots
	}
	in.lendFuel()
	return nil
}
