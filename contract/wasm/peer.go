package wasm

import (
	"encoding/json"
	"errors"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/wasm/engine"
	"aergo/table/value"
)

// peerContract is the contract that a module's message or query is addressed to. Its Interface is nil if the
// contract does not exist.
type peerContract struct {
	*lang.Interface
	name string
}

func (c *call) contractAt(address string) (to peerContract, err error) {
	name, isContract := strings.CutPrefix(address, contractPrefix)
	to.name = name
	if isContract {
		to.Interface, err = c.Offers(name)
	}
	return to, err
}

// takesMessages reports whether the contract declares the named function with the single parameter msg, as a
// WebAssembly module does. The contract may be written in any language.
func (o peerContract) takesMessages(function string) bool {
	f := o.Function(function)
	return f != nil && len(f.Parameters) == 1 && f.Parameters[0].Name == messageParameter
}

// invoke calls a function of another contract, and pays its steps.
func (c *call) invoke(contract, function string, args ...lang.Value) (lang.Value, error) {
	if err := c.charge(stepsMessage); err != nil {
		return lang.Value{}, err
	}
	answer, steps, err := c.Call(contract, function, args, c.stepsLeft())
	if unpaid := c.charge(steps); unpaid != nil && isDeterministic(err) {
		return lang.Value{}, unpaid
	}
	return answer, err
}

// isDeterministic reports whether a call's outcome is the same on every node: success, a refusal or lack of
// fuel, as opposed to a local failure.
func isDeterministic(err error) bool {
	return err == nil || asRefusal(err) != nil || errors.Is(err, engine.ErrFuel)
}

// deliver passes a message to the named function of a contract, and returns the answer's data. If the
// contract does not declare that function with the single parameter msg, the message itself names the
// function to call and its arguments, and the answer is encoded as JSON.
func (c *call) deliver(to peerContract, function string, message []byte) ([]byte, error) {
	if to.takesMessages(function) {
		return c.dataOf(c.invoke(to.name, function, valueOf(message)))
	}

	if err := c.charge(stepsPerJSON * len(message)); err != nil {
		return nil, err
	}
	f, args, err := to.parseCall(message)
	if err != nil {
		return nil, err
	}
	answer, err := c.invoke(to.name, f.Name, args...)
	if err != nil {
		return nil, err
	}
	return c.encodeAnswer(answer)
}

// dataOf converts a contract function's result to bytes. NULL becomes nil, a text stays unchanged, and any
// other value becomes JSON. It is used for functions whose only parameter is named msg.
func (c *call) dataOf(answer lang.Value, err error) ([]byte, error) {
	if err != nil || answer.Kind() == lang.Null {
		return nil, err
	}
	if text, ok := answer.AsText(); ok {
		return []byte(text), nil
	}
	return c.encodeAnswer(answer)
}

// encodeAnswer returns an answer as JSON and charges for its length, because a number of a few bytes may have
// many digits.
func (c *call) encodeAnswer(answer lang.Value) ([]byte, error) {
	text := encode(jsonOf(answer))
	return text, c.charge(stepsPerJSON * len(text))
}

// jsonOf converts v to a value that encode accepts. Bytes become base64, like CosmWasm's Binary.
func jsonOf(v lang.Value) any {
	switch v.Kind() {
	case lang.Null:
		return nil
	case lang.Bool:
		return v.IsTrue()
	case lang.Number:
		return json.Number(v.Plain())
	case lang.Bytes:
		return []byte(v.Text())
	case lang.List:
		all := []any{}
		for _, element := range elementsOf(v) {
			all = append(all, jsonOf(element))
		}
		return all
	}
	return v.Plain()
}

// parseCall parses a message as a function call in the JSON form of a Rust enum:
// {"transfer":{"receiver":"ben","amount":"5"}}. Omitted parameters are NULL.
func (o peerContract) parseCall(message []byte) (f *lang.Function, args []lang.Value, err error) {
	var calls map[string]map[string]json.RawMessage
	if json.Unmarshal(message, &calls) != nil || len(calls) != 1 {
		return nil, nil, lang.Refuse(`a message for contract %s has the form {"FUNCTION":{"PARAMETER":VALUE}}`, o.name)
	}

	for name, given := range calls {
		f = o.Function(name)
		if f == nil || f.Private {
			return nil, nil, lang.Refuse("contract %s has no function %.80s that others may call", o.name, name)
		}
		for _, p := range f.Parameters {
			v, ok := argumentOf(p.Type, given[p.Name])
			if !ok {
				return nil, nil, lang.Refuse("%s of %s.%s is not a value of type %s", p.Name, o.name, name, strings.ToUpper(p.Type))
			}
			args = append(args, v)
			delete(given, p.Name)
		}
		if len(given) > 0 {
			return nil, nil, lang.Refuse("the message names a parameter that %s.%s does not have", o.name, name)
		}
	}
	return f, args, nil
}

// argumentOf converts JSON to an argument for a parameter of type typ, or returns false if it cannot. A
// number may be quoted, as CosmWasm's Uint128 and Decimal are.
func argumentOf(typ string, text json.RawMessage) (lang.Value, bool) {
	if text == nil {
		return lang.Value{}, true
	}
	if text[0] == '"' && typ == "bytes" {
		var b []byte
		ok := json.Unmarshal(text, &b) == nil
		return lang.OfBytes(string(b)), ok
	}
	if text[0] == '"' && (typ == "integer" || typ == "decimal") {
		text = text[1 : len(text)-1]
	}

	enc, err := value.ParseJSON(text)
	if err != nil || value.Check(enc) != nil || value.KindOf(enc) == value.KindRecord {
		return lang.Value{}, false
	}
	v, err := lang.Of(enc)
	return v, err == nil
}
