package wasm

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/wasm/engine"
	"aergo/contract/wasm/meter"
)

// The names of the entry points, the functions that a WebAssembly module exports.
const (
	instantiate = "instantiate"
	migrate     = "migrate"
	execute     = "execute"
	query       = "query"
	sudo        = "sudo"
	reply       = "reply"
	allocate    = "allocate"

	// pay names the contract function that runs the entry point execute with funds attached.
	pay = "pay"
)

// program is a validated module. It implements lang.Program.
type program struct {
	lang.Interface
	machine *engine.Machine
	module  *meter.Module
	imports []hostFunction // indexed like the module's imports
}

// As implements lang.TableNamer.
func (p *program) As(name string) lang.Program {
	named, store := *p, storeOf(name)
	checksum := hex.EncodeToString(p.module.Hash[:])
	named.Interface = lang.Interface{Comment: "A WebAssembly module with CosmWasm's interface.", Tables: []*lang.Table{store}}
	queries := slices.ContainsFunc(p.module.Imports, func(i meter.Import) bool { return i.Name == queryChain })

	// A module's messages are sent only after its entry point has returned, so their receivers may safely
	// call it back.
	for _, f := range []lang.Function{
		{Name: instantiate, Comment: "Runs once, when the contract is first set.", Upgrade: true},
		{Name: migrate, Comment: "Runs once, when the module replaces another.", Upgrade: true, Version: checksum},
		{Name: execute, Comment: "Executes a message.", Reentrant: true},
		{Name: pay, Comment: "Takes tokens from the caller, such as 5gold, and executes a message with them.", Reentrant: true},
		{Name: query, Comment: "Answers a query.", Reentrant: true, Returns: "any"},
		{Name: sudo, Comment: "Executes a message from an administrator."},
	} {
		if _, has := p.module.Exports[entryOf(f.Name)]; !has {
			continue
		}
		f.Digest, f.Parameters = sha256.Sum256([]byte(checksum+"."+f.Name)), []lang.Column{{Name: messageParameter, Type: "text"}}
		if f.Name == pay {
			f.Parameters = append(f.Parameters, lang.Column{Name: "funds", Type: "text"})
		}
		f.CallsAny = queries
		if f.Name != query {
			f.Writes, f.Tells, f.CallsAny = []string{store.Name}, true, true
		}
		named.Functions = append(named.Functions, &f)
	}
	return &named
}

// messageParameter is the name of the parameter through which a module's function receives its CosmWasm
// message.
const messageParameter = "msg"

// entryOf returns the entry point that a function of the contract runs.
func entryOf(function string) string {
	if function == pay {
		return execute
	}
	return function
}
