package wasm

import (
	"encoding/json"
	"strings"
)

// request is a message or a query. Its JSON has the form {"MODULE":{"KIND":{FIELDS}}}, where MODULE is a
// module of the chain, such as bank.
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

// malformed is the kind of a request that names no module, or whose fields have the wrong types.
const malformed = "malformed"

// parse returns the request's kind, which is MODULE.KIND for a request of the form
// {"MODULE":{"KIND":{FIELDS}}}, such as bank.send. If the value under MODULE has another form, the kind is
// only the module's name. parse decodes the fields only for the modules wasm and bank. After a decoding error
// it returns no fields, because the partial results of package json may differ between Go versions.
func (r request) parse() (kind string, f requestFields) {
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
