package engine

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"aergo/contract/wasm/bytecode"
	"aergo/contract/wasm/meter"
	"aergo/contract/wasm/native"
)

// How a module ends without an answer. Blocks do not record the kind of a trap.
var (
	ErrFuel  = errors.New("out of fuel")
	ErrStack = errors.New("the stack is full")
	ErrTrap  = errors.New("trap")
)

// The stack, in slots. The first portion comes with the instance, and each other one is paid once.
const (
	MaxSlots     = 1024 * meter.FrameSlots
	portionSlots = MaxSlots / 8
	portionFuel  = 16 * portionSlots

	// stackSlots is the real size. The meter counts more slots for a function than its frame has, but notices
	// that the stack is full only within the frame that does not fit.
	stackSlots = MaxSlots + 2*bytecode.MaxFrame
)

// The price of an instance, in fuel, beside that of its pages.
const (
	instanceFuel = 8000
	bytesPerFuel = 8 // of its module
	entryFuel    = 8 // for each of the module's entries
)

// maxLoan is the most fuel that a module gets at a time. Machine code holds up the garbage collector until it
// returns for more, which takes a fraction of a millisecond.
const maxLoan = 1 << 18

// Host runs an import of a module, by its index among them. The arguments are at the beginning of the stack,
// and the results go there. An error ends the call.
type Host func(imported int, stack []uint64) error

// Instance is a module with a memory of its own. It is for one goroutine.
type Instance struct {
	code    *executable
	imports []meter.Import
	host    Host
	state   *native.State
	pool    *sync.Pool // to which the state returns

	left        *int64  // the owner's fuel, without what is lent
	fuel, stack *uint64 // the meter's globals
	slots       int64   // that are paid
	nextFrame   int     // where a call by the host begins on the stack; 0 unless an import is running
}

// Start makes an instance, which has to be closed. It takes the price of loading, its own and that of all
// calls from *fuel, which the host may do, too. After ErrFuel that is below zero, by an amount that means
// nothing.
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
	state, ok := m.states.Get().(*native.State)
	if !ok {
		state = &native.State{Stack: make([]uint64, stackSlots)}
	}
	state.Globals, state.Memory = slices.Clone(code.Globals), state.Memory[:0]
	in := &Instance{
		code: code, imports: module.Imports, host: host, state: state, pool: &m.states, left: fuel, slots: portionSlots,
		fuel: &state.Globals[len(state.Globals)-2], stack: &state.Globals[len(state.Globals)-1],
	}

	in.growMemory(uint64(code.Memory.Min))
	for _, segment := range code.Data {
		copy(state.Memory[segment.Offset:], segment.Bytes)
	}
	return in, nil
}

// Close ends the instance. What Memory has returned is another one's from then on.
func (in *Instance) Close() {
	in.pool.Put(in.state)
	in.state = nil
}

// Memory returns the memory, until the module runs again.
func (in *Instance) Memory() []byte { return in.state.Memory }

// Call runs a function that the module exports. The host may call one meanwhile. The error is ErrFuel,
// ErrStack, ErrTrap or that of the host; any other one is a failure of the engine.
func (in *Instance) Call(name string, args ...uint64) (results []uint64, err error) {
	defer recoverFailure(&err)
	f, ok := in.code.Exports[name]
	if !ok || len(args) != len(f.Parameters) {
		return nil, fmt.Errorf("the module has no function %q with %d parameters", name, len(args))
	}
	if in.nextFrame == 0 {
		*in.stack = uint64(in.slots)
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

// clearHighBits clears what the host has left above values of 32 bits.
func clearHighBits(values []uint64, types []meter.Type) {
	for i, t := range types {
		if t == meter.I32 || t == meter.F32 {
			values[i] = uint64(uint32(values[i]))
		}
	}
}

// lendFuel hands some of the owner's fuel to the module, which counts it down in a global.
func (in *Instance) lendFuel() {
	loan := min(*in.left, maxLoan)
	*in.fuel = uint64(loan)
	*in.left -= loan
}

// reclaimFuel takes back what is left of the fuel that is lent, or the debt. It reports whether the owner had
// enough.
func (in *Instance) reclaimFuel() bool {
	*in.left += int64(*in.fuel)
	*in.fuel = 0
	return *in.left >= 0
}

// trap returns the error of a trap. A run is paid before it begins, so a lack of fuel comes first.
func (in *Instance) trap() error {
	if !in.reclaimFuel() {
		return ErrFuel
	}
	return ErrTrap
}

// serveImport runs an import on the frame that begins at base, and has its link at base+link.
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

// refill answers a module that has used up its loan of fuel, or the slots that are paid.
func (in *Instance) refill() error {
	if !in.reclaimFuel() {
		return ErrFuel
	}

	for int64(*in.stack) < 0 {
		if in.slots == MaxSlots {
			return ErrStack
		}
		if *in.left -= portionFuel; *in.left < 0 {
			return ErrFuel
		}
		in.slots += portionSlots
		*in.stack += portionSlots
	}
	in.lendFuel()
	return nil
}
