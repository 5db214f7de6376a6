package wasm

import (
	"encoding/json"
	"strings"
)

// request is a message or a query. Its JSON names a module of a chain, in that a kind, and in that the
// fields.
type request map[string]json.RawMessage

// requestFields holds the fields of all supported kinds of request.
type requestFields struct {
	Contract string `json:"contract_addr"`
	Message  []byte `json:"msg"`
	Key      []byte `json:"key"`
	Funds    []coin `json:"funds"`
	Receiver string `json:"to_address"`
	Amount   []coin `json:"amount"`
	Holder   string `json:"address"`
	Denom    string `json:"denom"`
}

// malformed is the kind of a request that names none, or whose fields have other types than they should.
const malformed = "malformed"

// read returns the kind of a request, such as bank.send, or only its module if that has a form of its own.
// Only those of wasm and bank have fields: all or none, since what package json leaves behind an error may
// change with Go's version.
func (r request) read() (kind string, f requestFields) {
	module, text, ok := r.singleMember()
	if !ok || strings.Contains(module, ".") {
		return malformed, f
	}

	var inner request
	if json.Unmarshal(text, &inner) != nil {
		return module, f
	}
	name, text, ok := inner.singleMember()
	if !ok {
		return module, f
	}
	if (module == "wasm" || module == "bank") && json.Unmarshal(text, &f) != nil {
		return malformed, requestFields{}
	}
	return module + "." + name, f
}

// singleMember returns the one member of a request, and false if it has none or several.
func (r request) singleMember() (name string, text json.RawMessage, ok bool) {
	for name, text := range r {
		if len(r) == 1 {
			return name, text, true
		}
	}
	return "", nil, false
}
