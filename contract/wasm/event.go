package wasm

import (
	"strconv"
	"strings"

	"aergo/contract/lang"
	"aergo/table/execution"
)

// event is a CosmWasm event. The ledger stores it under the name "wasm" or "wasm-TYPE", with one value per
// attribute: a list of the attribute's key and value.
type event struct {
	Type       string      `json:"type"`
	Attributes []attribute `json:"attributes"`
}

type attribute struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

const (
	eventName    = "wasm"
	maxTypeBytes = 128
)

// emit turns the attributes and events in a WebAssembly module's response into events of the contract call.
func (c *call) emit(r *response) error {
	if len(r.Attributes) > 0 {
		if err := c.emitOne(eventName, r.Attributes); err != nil {
			return err
		}
	}
	for _, e := range r.Events {
		if e.Type == "" || len(e.Type) > maxTypeBytes {
			return lang.Refuse("the type of an event has 1 to %d bytes", maxTypeBytes)
		}
		if err := c.emitOne(eventName+"-"+e.Type, e.Attributes); err != nil {
			return err
		}
	}
	return nil
}

func (c *call) emitOne(name string, attributes []attribute) (err error) {
	values := make([]lang.Value, len(attributes))
	for i, a := range attributes {
		// Keys that begin with _ are reserved for the chain: a reply must be able to trust _contract_address.
		if a.Key == "" || a.Key[0] == '_' {
			return lang.Refuse("the key of an attribute is empty, or begins with _")
		}
		if values[i], err = lang.OfList([]lang.Value{lang.OfText(a.Key), lang.OfText(a.Value)}); err != nil {
			return err
		}
	}
	return c.Emit(name, values)
}

// eventsOf converts ledger events to the form in which a module receives them in the reply to a message. If
// an event comes from a contract that is not a WebAssembly module, each of its values becomes an attribute
// whose key is the value's position, counted from 1.
func eventsOf(emitted []execution.Event) []event {
	all := make([]event, len(emitted))
	for i, e := range emitted {
		isModules := e.Name == eventName || strings.HasPrefix(e.Name, eventName+"-")
		all[i] = event{e.Name, []attribute{{"_contract_address", contractPrefix + e.Contract}}}
		if !isModules {
			all[i].Type = eventName + "-" + e.Name
		}

		for pos, enc := range e.Values {
			v, _ := lang.OfAny(enc) // cannot fail: enc was encoded from a lang.Value
			a := attribute{strconv.Itoa(pos + 1), v.Plain()}
			if pair := elementsOf(v); isModules && len(pair) == 2 && !strings.HasPrefix(pair[0].Text(), "_") {
				a = attribute{pair[0].Plain(), pair[1].Plain()}
			}
			all[i].Attributes = append(all[i].Attributes, a)
		}
	}
	return all
}

// elementsOf returns the elements of a list up to its first record, or nil for any other value.
func elementsOf(v lang.Value) []lang.Value {
	all, _ := v.AllElements()
	return all
}
