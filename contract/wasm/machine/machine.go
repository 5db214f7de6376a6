// Package machine runs metered modules on wazero, whose two engines come to the same results and the same fuel on them.
//
// A module begins on the interpreter, which is ready soon. Once its calls have burnt as much fuel as compiling it takes
// time, it is compiled in the background, on amd64. So a single command never waits for the compiler, nobody makes it
// work without paying, and no machine code is kept in a file or read from one.
//
// The package refuses to know what imports do, and what fuel is worth.
package machine

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"aergo/contract/wasm/meter"
)

// Engine is what runs modules.
type Engine uint8

// The engines.
const (
	Either      Engine = iota // the interpreter, and the compiler for modules that are much used
	Interpreter               // alone
	Compiler                  // at once, where hasCompiler says so
)

// hasCompiler says whether the compiler is used on this processor. That of wazero 1.12 for arm64 computes remainders
// wrongly where registers are short (its pull request 2508), and so Argon2 in a contract of wasmvm.
const hasCompiler = runtime.GOARCH == "amd64"

// keptWeight bounds the modules that a Machine keeps loaded.
const keptWeight = 4 * meter.MaxInstructions

// Machine keeps the modules that were used last, by their hashes. The zero Machine is ready, and safe for concurrent use.
type Machine struct {
	Engine Engine

	mu       sync.Mutex
	kept     []*loaded // the one that was used last at the end
	memories sync.Pool // of *memory
}

// loaded is a module in an engine. Each has a runtime of its own, which the garbage collector ends with it.
type loaded struct {
	*meter.Module
	first    func() (*prepared, error)
	compiled atomic.Pointer[prepared]
	unpaid   atomic.Int64 // fuel that calls have to burn before it is compiled
}

type prepared struct {
	runtime wazero.Runtime
	module  wazero.CompiledModule
}

// load returns a module as it is kept, and forgets others if it is new.
func (m *Machine) load(module *meter.Module) *loaded {
	m.mu.Lock()
	defer m.mu.Unlock()
	if at := slices.IndexFunc(m.kept, func(l *loaded) bool { return l.Hash == module.Hash }); at >= 0 {
		l := m.kept[at]
		m.kept = append(slices.Delete(m.kept, at, at+1), l)
		return l
	}

	l := &loaded{Module: module, first: sync.OnceValues(func() (*prepared, error) { return prepare(module, m.Engine) })}
	if m.Engine == Either && hasCompiler {
		l.unpaid.Store(compilingFuel(module))
	}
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

// compilingFuel returns the fuel that the interpreter burns in the time that the compiler may take for a module. That
// grows with the square of the work for a function. One that would take it hundreds of megabytes is never compiled.
func compilingFuel(module *meter.Module) int64 {
	const forAny, perWork, squaredPerFuel, mostWork = 1 << 20, 100, 128, 1 << 19
	fuel := int64(forAny)
	for _, work := range module.Work {
		if work > mostWork {
			return math.MaxInt64
		}
		n := int64(work)
		fuel += perWork*n + n*n/squaredPerFuel
	}
	return fuel
}

// ready returns the best engine that has the module by now.
func (l *loaded) ready() (*prepared, error) {
	if p := l.compiled.Load(); p != nil {
		return p, nil
	}
	return l.first()
}

// burnt notes fuel that an instance has burnt, and starts the compiler when that is paid. If it fails, the interpreter
// goes on.
func (l *loaded) burnt(fuel int64) {
	if left := l.unpaid.Add(-fuel); left <= 0 && left+fuel > 0 {
		go func() {
			if p, err := prepare(l.Module, Compiler); err == nil {
				l.compiled.Store(p)
			}
		}()
	}
}

// prepare gives a module to an engine.
func prepare(module *meter.Module, engine Engine) (p *prepared, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
		if err != nil {
			err = fmt.Errorf("the engine for WebAssembly does not take a valid module: %w", err)
		}
	}()

	ctx, config := context.Background(), wazero.NewRuntimeConfigInterpreter()
	if engine == Compiler && hasCompiler {
		config = wazero.NewRuntimeConfig()
	}
	p = &prepared{runtime: wazero.NewRuntimeWithConfig(ctx, config.WithCoreFeatures(api.CoreFeaturesV2))}

	host := p.runtime.NewHostModuleBuilder(meter.HostModule)
	for i, imported := range append([]meter.Import{{}}, module.Imports...) {
		serve := api.GoFunc(func(ctx context.Context, stack []uint64) { ctx.Value(running{}).(*Instance).serve(i-1, stack) })
		host.NewFunctionBuilder().WithGoFunction(serve, typesOf(imported.Parameters), typesOf(imported.Results)).Export(strconv.Itoa(i))
	}
	if _, err = host.Instantiate(ctx); err == nil {
		p.module, err = p.runtime.CompileModule(ctx, module.Code)
	}
	return p, err
}

func typesOf(types []meter.Type) []api.ValueType {
	out := make([]api.ValueType, len(types))
	for i, t := range types {
		out[i] = api.ValueType(t)
	}
	return out
}
