package wasm

import (
	"encoding/json"
	"slices"
	"strings"

	"aergo/contract/lang"
)

const maxQueryBytes = 64 << 10

// queryChain implements query_chain. Any changes and events of the queried contract are reverted.
func (in *instance) queryChain(args []uint64) (uint64, error) {
	text, err := in.readRegion(args[0], maxQueryBytes, "a query")
	if err == nil {
		err = in.charge(stepsPerJSON * len(text))
	}
	if err != nil {
		return 0, err
	}

	mark := in.Mark()
	result, err := in.answerQuery(text)
	in.Revert(mark)
	if refusal := asRefusal(err); refusal != nil {
		result, err = object{"ok": object{"error": refusal.Words}}, in.charge(refusal.ShownBytes/8)
	}
	if err != nil {
		return 0, err
	}
	return in.allocateRegion(encode(result))
}

// answerQuery returns the result of a module's query. A failure to reach the queried contract, which CosmWasm
// treats as an error of the chain, is reported inside the result. A refusal by that contract is returned as
// err.
func (c *call) answerQuery(text []byte) (result object, err error) {
	var r request
	isObject := json.Unmarshal(text, &r) == nil
	kind, f := r.parse()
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

// queryFailure returns the result of a query that failed before it reached a contract.
func queryFailure(kind string, details object) object { return object{"error": object{kind: details}} }

// readRaw returns the value of key in a contract's storage, or nil if the key is absent.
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
