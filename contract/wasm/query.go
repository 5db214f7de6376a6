package wasm

import (
	"encoding/json"
	"slices"
	"strings"

	"aergo/contract/lang"
)

const maxQueryBytes = 64 << 10

// queryChain answers a query of a module. Whatever the contract that is asked changes or emits is undone.
func (in *instance) queryChain(args []uint64) (uint64, error) {
	text, err := in.readRegion(args[0], maxQueryBytes, "a query")
	if err == nil {
		err = in.pay(stepsPerJSON * len(text))
	}
	if err != nil {
		return 0, err
	}

	mark := in.Mark()
	result, err := in.answerQuery(text)
	in.Revert(mark)
	if refusal := refusalOf(err); refusal != nil {
		result, err = object{"ok": object{"error": refusal.Words}}, in.pay(refusal.ShownBytes/8)
	}
	if err != nil {
		return 0, err
	}
	return in.allocateRegion(encode(result))
}

// answerQuery returns the result of a query. An error inside the result comes from the chain; a refusal comes
// from the contract that was asked.
func (c *call) answerQuery(text []byte) (result object, err error) {
	var r request
	isObject := json.Unmarshal(text, &r) == nil
	kind, f := r.read()
	if !isObject || kind == malformed {
		return queryFailure("invalid_request", object{"error": "it is not in CosmWasm's format", "request": text}), nil
	}

	to, err := c.contractAt(f.Contract)
	if err != nil {
		return nil, err
	}
	if to.Interface == nil && strings.HasPrefix(kind, "wasm.") && f.Contract != "" {
		return queryFailure("no_such_contract", object{"addr": f.Contract}), nil
	}

	data, isAnswered, err := c.queryBank(kind, text)
	switch {
	case isAnswered:
	case kind == "wasm.smart" && to.Interface != nil:
		data, err = c.deliver(to, query, f.Message)
	case kind == "wasm.raw" && to.Interface != nil:
		data, err = c.readRaw(to, f.Key)
	case kind == "wasm.contract_info" && to.Interface != nil:
		data = encode(object{"code_id": 0, "creator": "", "admin": nil, "pinned": false, "ibc_port": nil})
	case kind == "bank.balance":
		data, err = c.queryCoin(f.Denom, "balanceOf", f.Holder)
	case kind == "bank.supply":
		data, err = c.queryCoin(f.Denom, "totalSupply")
	default:
		return queryFailure("unsupported_request", object{"kind": kind}), nil
	}
	return object{"ok": object{"ok": append([]byte{}, data...)}}, err
}

// queryFailure returns the result of a query that no contract has been asked.
func queryFailure(kind string, details object) object { return object{"error": object{kind: details}} }

// readRaw returns the value of a key in the storage of a contract, and nothing if there is none.
func (c *call) readRaw(of peerContract, key []byte) ([]byte, error) {
	name := storeOf(of.name).Name
	if !slices.ContainsFunc(of.Tables, func(t *lang.Table) bool { return t.Name == name }) {
		return nil, nil
	}
	at, err := c.findSlot(name, key)
	if at.row == nil || err != nil {
		return nil, err
	}
	return at.value()
}
