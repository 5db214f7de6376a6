package wasm

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"
	"unicode/utf8"

	"aergo/contract/lang"
	"aergo/contract/wasm/engine"
	"aergo/repo/editions"
	"aergo/table/execution"
)

// Ledger is what a module needs of a ledger, beside what all languages do.
type Ledger interface {
	lang.Ledger

	// Session returns that of the transaction. No Revert changes it.
	Session() *Session
	// Lineage returns that of the repository: what all its clones have in common, and no other repository.
	Lineage() [32]byte
	// Offers returns the interface of a contract, nil if there is none.
	Offers(contract string) (*lang.Interface, error)
	// EachContract calls fn for all stored contracts, by ascending names. The interface is nil for a contract
	// that the running one may not call.
	EachContract(fn func(name string, callable *lang.Interface) error) error
	// Rules returns the rules of the block's edition.
	Rules() editions.Rules
	// Emitted returns the events since a mark. The caller must not change them.
	Emitted(since lang.Mark) []execution.Event
	// First returns the first row, or the last, whose key is a text that is not below from and below to; nil
	// if there is none. The key of the table is one column. passed counts the rows on the way that the call
	// has deleted.
	First(t *lang.Table, from, to string, last bool) (row lang.Row, passed int, err error)
}

// Session is the modules that a transaction has paid for loading.
type Session = engine.Session

// StepFuel is how much fuel, and so how many plain instructions, a step is worth.
const StepFuel = 8

// Prices, in steps. Those of instructions and instances are in packages meter and machine.
const (
	stepsImport  = 20 // for any call of one
	stepsRow     = 40
	stepsWrite   = 80
	stepsSeek    = 100
	stepsPassed  = 10 // for a row that the call has deleted, and a seek passes
	stepsMessage = 100
	bytesPerStep = 16 // that go into a module's memory, or come out of it
	stepsPerJSON = 1  // for a byte that is read as JSON
)

// maxResultBytes bounds what an entry point returns.
const maxResultBytes = 512 << 10

// call is a function of a contract under way, with the replies to its messages.
type call struct {
	Ledger
	*program
	fuel    int64 // that is left
	replies int   // that wait for each other
}

// Run implements lang.Program. The ledger has to be a Ledger.
func (p *program) Run(l lang.Ledger, in lang.Invocation) (lang.Value, int, error) {
	c := &call{Ledger: l.(Ledger), program: p, fuel: int64(in.Steps) * StepFuel}
	answer, err := c.run(in.Function, in.Args)
	switch {
	case errors.Is(err, engine.ErrFuel): // one more than it may take tells those who wait for it that nobody catches this
		return answer, in.Steps + 1, lang.Refuse("%s %d steps", lang.TooManySteps, in.Steps)
	case errors.Is(err, engine.ErrStack):
		err = lang.Refuse("the module's functions call each other too deeply")
	case errors.Is(err, engine.ErrTrap):
		err = lang.Refuse("the module has trapped")
	}
	return answer, in.Steps - c.stepsLeft(), err
}

func (c *call) stepsLeft() int { return int(c.fuel / StepFuel) }

// pay counts steps. The error is engine.ErrFuel.
func (c *call) pay(steps int) error {
	if c.fuel -= int64(steps) * StepFuel; c.fuel < 0 {
		return engine.ErrFuel
	}
	return nil
}

// run runs a function of the contract.
func (c *call) run(f *lang.Function, args []lang.Value) (lang.Value, error) {
	switch {
	case len(args) == len(f.Parameters):
	case f.Name == pay:
		return lang.Value{}, lang.Refuse("pay takes two arguments: a message in JSON, and funds such as 5gold")
	default:
		return lang.Value{}, lang.Refuse("%s takes one argument: a message in JSON", f.Name)
	}
	for i, a := range args {
		if _, isText := a.AsText(); !isText {
			return lang.Value{}, lang.Refuse("%s of %s must be a text, not %s", f.Parameters[i].Name, f.Name, a.Kind())
		}
	}
	inputs, err := c.inputs(f.Name, args)
	if err != nil {
		return lang.Value{}, err
	}

	var data []byte
	if f.Name == query {
		err = c.enter(query, inputs, &data)
	} else {
		data, err = c.runAndDispatch(entryOf(f.Name), inputs...)
	}
	if data == nil || err != nil {
		return lang.Value{}, err
	}
	return valueOf(data), nil
}

// inputs returns what the entry point of a function takes behind its environment.
func (c *call) inputs(function string, args []lang.Value) ([][]byte, error) {
	caller, err := c.Caller()
	if err != nil {
		return nil, err
	}
	sender, message := caller.Text(), []byte(args[0].Text())

	funds := []coin{}
	switch function {
	case sudo:
		if c.Member(sender).Permission.Text() != "admin" {
			return nil, lang.Refuse("only an administrator can call sudo")
		}
		return [][]byte{message}, nil
	case query:
		return [][]byte{message}, nil
	case migrate:
		info := encode(object{"sender": sender, "old_migrate_version": nil})
		return [][]byte{message, info}[:len(c.module.Exports[migrate].Parameters)-1], nil
	case pay:
		if funds, err = c.collectCoins(sender, args[1].Text()); err != nil {
			return nil, err
		}
	}
	return [][]byte{encode(object{"sender": sender, "funds": funds}), message}, nil
}

// environment returns what every entry point takes first.
func (c *call) environment() []byte {
	const nanosPerMilli = "000000"
	height, millis := c.Block()
	lineage := c.Lineage()
	block := object{
		"height": json.Number(height.Plain()), "time": millis.Plain() + nanosPerMilli, "chain_id": "aergo-" + hex.EncodeToString(lineage[:16]),
	}
	return encode(object{"block": block, "transaction": nil, "contract": object{"address": c.Self().Text()}})
}

// enter runs an entry point in a new instance, and reads what it has returned as ok into answer. It refuses
// with the words of an error.
func (c *call) enter(entry string, inputs [][]byte, answer any) error {
	text, err := c.runEntryPoint(entry, append([][]byte{c.environment()}, inputs...))
	if err == nil {
		err = c.pay(stepsPerJSON * len(text))
	}
	if err != nil {
		return err
	}

	var result struct {
		Ok    json.RawMessage `json:"ok"`
		Error *string         `json:"error"`
	}
	isJSON := json.Unmarshal(text, &result) == nil
	switch {
	case isJSON && result.Error != nil:
		return lang.Refuse("%s", *result.Error)
	case !isJSON || json.Unmarshal(result.Ok, answer) != nil:
		return lang.Refuse("%s does not return a valid CosmWasm result", entry)
	}
	return nil
}

// object is a JSON object that is written, with its members in the order of their names.
type object = map[string]any

// encode returns the JSON of what this package has made.
func encode(v any) []byte {
	text, _ := json.Marshal(v) // which fails for no such value
	return text
}

// valueOf returns bytes as a text if they are one, so that people and SQL can read it.
func valueOf(data []byte) lang.Value {
	s := string(data)
	if utf8.ValidString(s) && !strings.Contains(s, "\x00") {
		return lang.OfText(s)
	}
	return lang.OfBytes(s)
}

// refusalOf returns an error as a refusal, or nil if it is not one.
func refusalOf(err error) *lang.Refusal {
	refusal, _ := errors.AsType[*lang.Refusal](err)
	return refusal
}
