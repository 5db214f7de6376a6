package interp

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"aergo/contract/wasm/meter"
)

// How a module ends without an answer. Each is the same on all engines. The kind of trap is not reported:
// they might differ.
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
)

// The price of an instance, in fuel, beside that of its pages.
const (
	instanceFuel = 8000
	bytesPerFuel = 8 // of its module
	entryFuel    = 8 // for each of the module's entries
)

// Host runs an import of a module, by its index among them. The arguments are at the beginning of the stack,
// and the results go there. An error ends the call.
type Host func(imported int, stack []uint64) error

// Instance is a module with a memory of its own. It is for one goroutine.
type Instance struct {
	of     *loadedModule
	module api.Module
	ctx    context.Context
	host   Host
	memory *memory

	left        *int64 // the owner's fuel, without what is lent
	fuel, stack api.MutableGlobal
	slots       int64 // that are paid

	functions map[string]api.Function
	calls     int   // that are under way
	err       error // of the host, which has ended them
}

// instanceKey is the key of the Instance in the context of its calls.
type instanceKey struct{}

// Start makes an instance, which has to be closed. It takes the price of loading, its own and that of all
// calls from *fuel, which the host may do, too. After ErrFuel that is below zero, by an amount that means
// nothing.
func (m *Machine) Start(s *Session, module *meter.Module, fuel *int64, host Host) (*Instance, error) {
	*fuel -= instanceFuel + int64(module.Bytes/bytesPerFuel+entryFuel*module.Entries)
	if module.Memory != nil {
		*fuel -= int64(module.Memory.Min) * meter.PageFuel
	}
	of, err := s.load(m, module, fuel)
	if err != nil {
		return nil, err
	}

	in := &Instance{of: of, host: host, left: fuel, slots: portionSlots, functions: map[string]api.Function{}}
	p, err := in.of.ready()
	if err != nil {
		return nil, err
	}
	in.ctx = context.WithValue(context.Background(), instanceKey{}, in)
	in.memory = newMemory(&m.memories)

	// Nothing asks for random numbers, and seeding the usual source takes longer than the rest.
	config := wazero.NewModuleConfig().WithName("").WithStartFunctions().WithRandSource(strings.NewReader(""))
	if in.module, err = p.runtime.InstantiateModule(experimental.WithMemoryAllocator(in.ctx, in.memory), p.module, config); err != nil {
		return nil, fmt.Errorf("the WebAssembly engine cannot start a valid module: %w", err)
	}
	in.fuel = in.module.ExportedGlobal(meter.Fuel).(api.MutableGlobal)
	in.stack = in.module.ExportedGlobal(meter.Stack).(api.MutableGlobal)
	return in, nil
}

// Close ends the instance. What Memory has returned is another one's from then on.
func (in *Instance) Close() {
	_ = in.module.Close(in.ctx) // it has no files
	in.memory.release()
}

// Memory returns the memory, until the module runs again.
func (in *Instance) Memory() []byte { return in.memory.data }

// Call runs a function that the module exports. The host may call one meanwhile, but none that is running.
// The error is ErrFuel, ErrStack, ErrTrap or that of the host; any other one is a failure of the engine.
func (in *Instance) Call(name string, args ...uint64) ([]uint64, error) {
	if in.functions[name] == nil {
		in.functions[name] = in.module.ExportedFunction(meter.Exported + name)
	}
	if in.calls == 0 {
		in.err = nil
		in.stack.Set(uint64(in.slots))
	}

	in.calls++
	in.lendFuel()
	results, err := in.functions[name].Call(in.ctx, args...)
	in.reclaimFuel()
	in.calls--

	switch {
	case in.err != nil:
		return nil, in.err
	case *in.left < 0:
		return nil, ErrFuel
	case err != nil && isTrap(err):
		return nil, ErrTrap
	case err != nil:
		return nil, fmt.Errorf("the WebAssembly engine failed: %w", err)
	}
	clearHighBits(results, in.of.Exports[name].Results)
	return results, nil
}

// isTrap reports whether an error is one that WebAssembly prescribes. wazero exports no type for them. Its
// own stack is larger than MaxSlots allow, so an overflow of that is a failure.
func isTrap(err error) bool {
	kind, ok := strings.CutPrefix(err.Error(), "wasm error: ")
	return ok && !strings.HasPrefix(kind, "stack overflow")
}

// clearHighBits clears what an engine has left above values of 32 bits.
func clearHighBits(values []uint64, types []meter.Type) {
	for i, t := range types {
		if t == meter.I32 || t == meter.F32 {
			values[i] = uint64(uint32(values[i]))
		}
	}
}

// lendFuel hands the owner's fuel to the module, which counts it down in a global.
func (in *Instance) lendFuel() {
	in.fuel.Set(uint64(*in.left))
	*in.left = 0
}

// reclaimFuel takes back what is left of the fuel that is lent, or the debt.
func (in *Instance) reclaimFuel() {
	*in.left += int64(in.fuel.Get())
	in.fuel.Set(0)
}

// serveImport runs an import, or with -1 answers a module that has run out of fuel or stack.
func (in *Instance) serveImport(imported int, stack []uint64) {
	in.reclaimFuel()
	switch {
	case *in.left < 0:
		in.err = ErrFuel
	case imported < 0:
		in.err = in.growStack()
	default:
		clearHighBits(stack, in.of.Imports[imported].Parameters)
		in.err = in.host(imported, stack)
	}
	if in.err != nil {
		panic(in.err) // which wazero recovers: that is its way to end a call
	}
	in.lendFuel()
}

// growStack buys the slots that the stack lacks.
func (in *Instance) growStack() error {
	for free := int64(in.stack.Get()); free < 0; free += portionSlots {
		if in.slots == MaxSlots {
			return ErrStack
		}
		if *in.left -= portionFuel; *in.left < 0 {
			return ErrFuel
		}
		in.slots += portionSlots
		in.stack.Set(uint64(free + portionSlots))
	}
	return nil
}
