// Package interp runs metered modules on wazero's interpreter.
//
// wazero's compiler is 4 to 100 times as fast, but serves only as a cross-check in tests. In version 1.12 it
// miscompiles some ordinary Rust programs (wazero's issue 2516 and pull request 2508), and a single wrong
// result would split a network.
//
// The caller implements a module's imports, and sets the price of fuel.
package interp

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"sync"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"aergo/contract/wasm/meter"
)

// Engine is what runs modules.
type Engine uint8

// The engines.
const (
	Interpreter Engine = iota
	Compiler           // on amd64; elsewhere it is the interpreter
)

// keptWeight bounds the modules that a Machine keeps loaded.
const keptWeight = 4 * meter.MaxInstructions

// Machine keeps the modules that were used last, by their hashes. The zero Machine is ready, and safe for
// concurrent use.
type Machine struct {
	Engine Engine

	mu       sync.Mutex
	kept     []*loadedModule // the one that was used last at the end
	memories sync.Pool       // of *memory
}

// loadedModule is a module in an engine. Each has a runtime of its own, which the garbage collector ends with
// it.
type loadedModule struct {
	*meter.Module
	ready func() (*compiledModule, error)
}

type compiledModule struct {
	runtime wazero.Runtime
	module  wazero.CompiledModule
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

	l := &loadedModule{Module: module, ready: sync.OnceValues(func() (*compiledModule, error) { return compileModule(module, m.Engine) })}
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

// compileModule gives a module to an engine.
func compileModule(module *meter.Module, engine Engine) (p *compiledModule, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
		if err != nil {
			err = fmt.Errorf("the WebAssembly engine cannot compile a valid module: %w", err)
		}
	}()

	ctx, config := context.Background(), wazero.NewRuntimeConfigInterpreter()
	if engine == Compiler && runtime.GOARCH == "amd64" {
		config = wazero.NewRuntimeConfig()
	}
	p = &compiledModule{runtime: wazero.NewRuntimeWithConfig(ctx, config.WithCoreFeatures(api.CoreFeaturesV2))}

	host := p.runtime.NewHostModuleBuilder(meter.HostModule)
	for i, imported := range append([]meter.Import{{}}, module.Imports...) {
		serve := api.GoFunc(func(ctx context.Context, stack []uint64) {
			ctx.Value(instanceKey{}).(*Instance).serveImport(i-1, stack)
		})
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
