package wasm

import (
	"bytes"
	"fmt"

	"aergo/contract/lang"
	"aergo/contract/wasm/meter"
)

// hostFunction is a function that modules may import.
type hostFunction struct {
	pointers int        // number of 32-bit parameters, mostly pointers
	result   meter.Type // 0 if the function has no result
	steps    int        // price in addition to stepsImport
	run      func(in *instance, args []uint64) (uint64, error)
}

const queryChain = "query_chain"

// lookupImport returns the host function with the given name, or false if CosmWasm does not define it.
func lookupImport(name string) (hostFunction, bool) {
	const i32, i64 = meter.I32, meter.I64
	f, ok := map[string]hostFunction{
		"abort":    {1, 0, 0, (*instance).abort},
		"debug":    {1, 0, 0, func(*instance, []uint64) (uint64, error) { return 0, nil }},
		queryChain: {1, i32, stepsMessage, (*instance).queryChain},

		"db_read":       {1, i32, stepsRow, (*instance).read},
		"db_write":      {2, 0, stepsWrite, (*instance).write},
		"db_remove":     {1, 0, stepsWrite, (*instance).remove},
		"db_scan":       {3, i32, 0, (*instance).scan},
		"db_next":       {1, i32, stepsSeek, (*instance).next},
		"db_next_key":   {1, i32, stepsSeek, (*instance).nextKey},
		"db_next_value": {1, i32, stepsSeek, (*instance).nextValue},

		"addr_validate":     {1, i32, 0, addressImport(canonicalize)},
		"addr_canonicalize": {2, i32, 0, addressImport(canonicalize)},
		"addr_humanize":     {2, i32, 0, addressImport(humanize)},

		"secp256k1_verify":         {3, i32, stepsCurve, verifyImport(verifyK1)},
		"secp256r1_verify":         {3, i32, stepsCurve, verifyImport(verifyR1)},
		"secp256k1_recover_pubkey": {3, i64, stepsCurve, recoverImport(recoverK1)},
		"secp256r1_recover_pubkey": {3, i64, stepsCurve, recoverImport(recoverR1)},
		"ed25519_verify":           {3, i32, 0, (*instance).verifyEd25519},
		"ed25519_batch_verify":     {3, i32, 0, (*instance).verifyBatch},

		// Modules built with cosmwasm-std import the BLS functions even if they never call them, so the names
		// must resolve.
		"bls12_381_aggregate_g1":     {2, i32, 0, noBLS},
		"bls12_381_aggregate_g2":     {2, i32, 0, noBLS},
		"bls12_381_pairing_equality": {4, i32, 0, noBLS},
		"bls12_381_hash_to_g1":       {4, i32, 0, noBLS},
		"bls12_381_hash_to_g2":       {4, i32, 0, noBLS},
	}[name]
	return f, ok
}

func noBLS(*instance, []uint64) (uint64, error) {
	return 0, lang.Refuse("BLS12-381 is not supported")
}

// resolveImports returns the functions that a module imports.
func resolveImports(imports []meter.Import) (all []hostFunction, err error) {
	for _, i := range imports {
		f, ok := lookupImport(i.Name)
		if !ok || i.Module != "env" {
			return nil, fmt.Errorf("it imports %.60q, which CosmWasm does not have", i.Module+"."+i.Name)
		}

		want := signature(f.pointers)
		if f.result != 0 {
			want = signature(f.pointers, f.result)
		}
		if !i.Equal(want) {
			return nil, fmt.Errorf("it imports %s with a type that differs from CosmWasm's", i.Name)
		}
		all = append(all, f)
	}
	return all, nil
}

// serveImport runs the module's import number pos. It is the instance's engine.Host.
func (in *instance) serveImport(pos int, stack []uint64) error {
	f := &in.imports[pos]
	if err := in.charge(stepsImport + f.steps); err != nil {
		return err
	}
	if in.isAllocating && f.result != 0 { // An import with a result may allocate too, and so recurse without end.
		return lang.Refuse("the module calls %s while it allocates", in.module.Imports[pos].Name)
	}

	result, err := f.run(in, stack[:f.pointers])
	stack[0] = result
	return err
}

// abort refuses the call with the module's panic message.
func (in *instance) abort(args []uint64) (uint64, error) {
	words, err := in.readRegion(args[0], maxResultBytes, "a panic")
	if err != nil {
		return 0, err
	}
	return 0, lang.Refuse("%s", bytes.ToValidUTF8(words, []byte("?")))
}
