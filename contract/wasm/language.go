// Package wasm is the language of contracts that are WebAssembly modules with CosmWasm's interface. A module's storage
// is a closed table, its messages and queries are calls of other contracts of any language, and its coins are the tokens
// of such contracts. SPECIFICATION.md says what is accepted and what it costs; that is fixed for ever.
//
// The package refuses to know WebAssembly's instructions, which are package meter's, and its engines, which are
// package machine's.
package wasm

import (
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"aergo/contract/engine"
	"aergo/contract/wasm/machine"
	"aergo/contract/wasm/meter"
)

// Limits of a module, in bytes.
const (
	MaxBytes       = meter.MaxBytes
	MaxPackedBytes = 440 << 10 // which leaves its row room for the other fields
	maxRatio       = 8         // of the two: whoever has others validate a module has sent a good part of it
)

// Language implements engine.Language and engine.Packer. The zero Language is ready, and safe for concurrent use.
type Language struct{ Machine machine.Machine }

// IsModule says whether a source is meant to be a module.
func IsModule(source string) bool { return strings.HasPrefix(source, meter.Magic) }

// Recognizes implements engine.Language.
func (*Language) Recognizes(source string) bool { return IsModule(source) }

// Pack implements engine.Packer, by DEFLATE.
func (*Language) Pack(source string) ([]byte, error) {
	var out bytes.Buffer
	for _, level := range [...]int{flate.DefaultCompression, flate.HuffmanOnly} { // the second takes a bit or more for a byte
		out.Reset()
		w, _ := flate.NewWriter(&out, level) // neither the level nor a buffer fails
		_, _ = io.WriteString(w, source)
		if _ = w.Close(); len(source) <= maxRatio*out.Len() {
			break
		}
	}
	if out.Len() > MaxPackedBytes {
		return nil, &engine.Error{Message: fmt.Sprintf("the module is compressed to %d bytes, of at most %d", out.Len(), MaxPackedBytes), Help: helpBuild}
	}
	return out.Bytes(), nil
}

// Unpack implements engine.Packer.
func (*Language) Unpack(packed []byte) (string, bool) {
	var source strings.Builder
	most := min(maxRatio*len(packed), MaxBytes)
	_, err := io.Copy(&source, io.LimitReader(flate.NewReader(bytes.NewReader(packed)), int64(most)+1))
	return source.String(), err == nil && source.Len() <= most
}

const helpBuild = "build it with cosmwasm-std 1 to 3, by cargo build --release --lib --target wasm32-unknown-unknown or CosmWasm's optimizer"

// Compile implements engine.Language. The program is an engine.Named.
func (l *Language) Compile(source string) (engine.Program, error) {
	m, err := meter.Rewrite([]byte(source))
	if err == nil {
		err = checkShape(m)
	}
	if err == nil {
		err = checkExports(m)
	}
	p := &program{machine: &l.Machine, module: m}
	if err == nil {
		p.imports, err = resolve(m.Imports)
	}
	if err != nil {
		return nil, &engine.Error{Message: "the module is not accepted: " + err.Error(), Help: helpBuild}
	}
	return p.As("contract"), nil
}

// checkShape refuses a memory, a table or a type that cosmwasm-check refuses.
func checkShape(m *meter.Module) error {
	switch {
	case m.Memory == nil || m.Memory.HasMax:
		return fmt.Errorf("it needs one memory without a maximum, and gets up to %d pages", meter.MaxPages)
	case m.Table != nil && (!m.Table.HasMax || m.Table.Max > meter.MaxElements):
		return fmt.Errorf("its table needs a maximum of at most %d elements", meter.MaxElements)
	case slices.ContainsFunc(m.Types, func(s meter.Signature) bool { return len(s.Results) > 1 }):
		return errors.New("a function has more than one result")
	}
	return nil
}

// version is the export that says which interface a module has.
const version = "interface_version_8"

// capabilities are those that a module may require: what cosmwasm-check takes unless it is told others. Libraries
// switch on some that the contract never uses, so messages of staking and IBC are refused when they are sent.
var capabilities = []string{
	"iterator", "staking", "stargate", "ibc2",
	"cosmwasm_1_1", "cosmwasm_1_2", "cosmwasm_1_3", "cosmwasm_1_4", "cosmwasm_2_0", "cosmwasm_2_1", "cosmwasm_2_2",
}

// The entry points.
const (
	instantiate = "instantiate"
	migrate     = "migrate"
	execute     = "execute"
	query       = "query"
	sudo        = "sudo"
	reply       = "reply"
	allocate    = "allocate"

	// pay is the function of the contract that runs execute with funds.
	pay = "pay"
)

// checkExports refuses a module that lacks an export, or has one that says that it cannot run here.
func checkExports(m *meter.Module) error {
	for _, name := range slices.Sorted(maps.Keys(m.Exports)) {
		needs, isNeed := strings.CutPrefix(name, "requires_")
		switch {
		case strings.HasPrefix(name, "interface_version_") && name != version:
			return fmt.Errorf("it exports %.40q, and only %s is known", name, version)
		case isNeed && needs != "" && !slices.Contains(capabilities, needs):
			return fmt.Errorf("it requires the capability %.40q, and there are only %s", needs, strings.Join(capabilities, ", "))
		}
	}
	for _, name := range [...]string{version, allocate, "deallocate"} {
		if _, has := m.Exports[name]; !has {
			return fmt.Errorf("it does not export %s, as contracts of CosmWasm do", name)
		}
	}

	for _, e := range entryPoints {
		s, has := m.Exports[e.name]
		if has && !s.Equal(signature(min(max(len(s.Parameters), e.least), e.most), meter.I32)) {
			return fmt.Errorf("its %s has another type than CosmWasm's", e.name)
		}
	}
	return nil
}

// entryPoints says how many pointers each takes. Since CosmWasm 2.2 migrate may take one more.
var entryPoints = []struct {
	name        string
	least, most int
}{{allocate, 1, 1}, {instantiate, 3, 3}, {execute, 3, 3}, {query, 2, 2}, {migrate, 2, 3}, {sudo, 2, 2}, {reply, 2, 2}}

func signature(pointers int, results ...meter.Type) meter.Signature {
	return meter.Signature{Parameters: slices.Repeat([]meter.Type{meter.I32}, pointers), Results: results}
}

// program is a module that is accepted.
type program struct {
	engine.Interface
	machine *machine.Machine
	module  *meter.Module
	imports []imported // by their place in the module
}

// As implements engine.Named.
func (p *program) As(name string) engine.Program {
	named, store := *p, storeOf(name)
	checksum := hex.EncodeToString(p.module.Hash[:])
	named.Interface = engine.Interface{Comment: "A WebAssembly module with CosmWasm's interface.", Tables: []*engine.Table{store}}
	queries := slices.ContainsFunc(p.module.Imports, func(i meter.Import) bool { return i.Name == queryChain })

	// Others may call a module that waits for them: its messages are sent when it has returned.
	for _, f := range []engine.Function{
		{Name: instantiate, Comment: "Runs once, when the contract is first set.", Upgrade: true},
		{Name: migrate, Comment: "Runs once, when the module takes the place of another.", Upgrade: true, Version: checksum},
		{Name: execute, Comment: "Acts on a message.", Reentrant: true},
		{Name: pay, Comment: "Takes tokens from the caller, such as 5gold, and acts on a message with them.", Reentrant: true},
		{Name: query, Comment: "Answers a message.", Reentrant: true, Returns: "any"},
		{Name: sudo, Comment: "Acts on a message of an administrator."},
	} {
		if _, has := p.module.Exports[entryOf(f.Name)]; !has {
			continue
		}
		f.Digest, f.Parameters = sha256.Sum256([]byte(checksum+"."+f.Name)), []engine.Column{{Name: messageParameter, Type: "text"}}
		if f.Name == pay {
			f.Parameters = append(f.Parameters, engine.Column{Name: "funds", Type: "text"})
		}
		if f.CallsAny = queries; f.Name != query {
			f.Writes, f.Tells, f.CallsAny = []string{store.Name}, true, true
		}
		named.Functions = append(named.Functions, &f)
	}
	return &named
}

// messageParameter is the name of the parameter that takes a message.
const messageParameter = "msg"

// entryOf returns the entry point that a function of the contract runs.
func entryOf(function string) string {
	if function == pay {
		return execute
	}
	return function
}
