package engine

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"aergo/contract/wasm/meter"
	"aergo/internal/test/must"
)

// oracle is an instance of a metered module on wazero's interpreter, which shares no code with the engine.
// It gets all its fuel at once, and its imports trap.
type oracle struct {
	t           testing.TB
	module      api.Module
	metered     *meter.Module
	fuel, stack api.MutableGlobal
	slots       int64
}

func newOracle(t testing.TB, m *meter.Module) *oracle {
	t.Helper()
	o := &oracle{t: t, metered: m, slots: portionSlots}
	runtime := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfigInterpreter())
	host := runtime.NewHostModuleBuilder(meter.HostModule)
	host.NewFunctionBuilder().WithFunc(o.growStack).Export("0")
	for i, imported := range m.Imports {
		trap := api.GoFunc(func(context.Context, []uint64) { panic(ErrTrap) })
		host.NewFunctionBuilder().WithGoFunction(trap, typesOf(imported.Parameters), typesOf(imported.Results)).Export(strconv.Itoa(i + 1))
	}
	_, err := host.Instantiate(t.Context())
	must.Do(t, err)

	o.module, err = runtime.Instantiate(t.Context(), m.Code)
	must.Do(t, err)
	o.fuel = o.module.ExportedGlobal(meter.Fuel).(api.MutableGlobal)
	o.stack = o.module.ExportedGlobal(meter.Stack).(api.MutableGlobal)
	return o
}

func typesOf(types []meter.Type) (out []api.ValueType) {
	for _, t := range types {
		out = append(out, api.ValueType(t))
	}
	return out
}

// growStack is the host function that a metered module calls for more stack. It aborts the call by panicking,
// which is wazero's convention.
func (o *oracle) growStack() {
	for int64(o.fuel.Get()) >= 0 {
		if int64(o.stack.Get()) >= 0 {
			return
		}
		if o.slots == MaxSlots {
			panic(ErrStack)
		}
		o.slots += portionSlots
		o.stack.Set(o.stack.Get() + portionSlots)
		o.fuel.Set(o.fuel.Get() - portionFuel)
	}
	panic(ErrFuel)
}

// call returns the results of a function, and the fuel that is left.
func (o *oracle) call(name string, fuel int64, args ...uint64) ([]uint64, int64, error) {
	o.fuel.Set(uint64(fuel))
	o.stack.Set(uint64(o.slots))
	results, err := o.module.ExportedFunction(meter.Exported+name).Call(o.t.Context(), args...)

	left := int64(o.fuel.Get())
	switch {
	case left < 0:
		return nil, left, ErrFuel
	case errors.Is(err, ErrStack):
		return nil, left, ErrStack
	case errors.Is(err, ErrTrap), err != nil && strings.HasPrefix(err.Error(), "wasm error: "):
		return nil, left, ErrTrap
	}
	must.Do(o.t, err)
	clearHighBits(results, o.metered.Exports[name].Results)
	return results, left, nil
}

func (o *oracle) memory() (memory []byte) {
	if o.metered.Memory != nil {
		memory, _ = o.module.Memory().Read(0, o.module.Memory().Size())
	}
	return memory
}

func (o *oracle) run(fuel int64) outcome {
	results, left, err := o.call("f", fuel)
	return outcomeOf(results, err, fuel-left, o.memory())
}
