package ethereum

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"strconv"

	"aergo/contract/evm"
	"aergo/contract/evm/wire"
	"aergo/contract/lang"
	"aergo/internal/lists"
	"aergo/table"
	"aergo/table/value"
)

// This file converts between Ethereum's values and the EVM contract's: addresses and words are texts, and
// quantities are integers.

// callOf returns a call of a function of the EVM contract.
func callOf(function string, args ...any) *table.Call {
	return &table.Call{Contract: evm.Name, Function: function, Args: lists.Map(args, encode)}
}

// withGas raises a call's step limit if the default limit does not cover its gas.
func withGas(c *table.Call, gas wire.Uint) *table.Call {
	if gas > evm.DefaultGasLimit {
		c.Steps = min(uint64(gas/evm.GasPerStep)+lang.DefaultSteps, lang.MaxSteps)
	}
	return c
}

func encode(arg any) []byte {
	switch arg := arg.(type) {
	case string:
		return value.AppendText(nil, arg)
	case wire.Address:
		return value.AppendText(nil, arg.String())
	case *wire.Address:
		if arg == nil {
			return value.AppendNull(nil)
		}
		return encode(*arg)
	case wire.Bytes:
		return value.AppendBytes(nil, arg)
	case wire.Uint:
		return value.AppendUint(nil, uint64(arg))
	case wire.Big:
		enc, _ := value.AppendBigInt(nil, arg.Int()) // 256 bits fit
		return enc
	}
	panic(fmt.Sprintf("no argument is of type %T", arg))
}

// wordText formats a storage slot or word as it is stored in the storage table.
func wordText(word wire.Big) string { return fmt.Sprintf("%#x", word.Int()) }

// decode decodes each value into the corresponding destination. A destination is skipped if it is nil, or if
// its value is null or missing.
func decode(values [][]byte, into ...any) error {
	for i, enc := range values[:min(len(values), len(into))] {
		if into[i] == nil || !isSet(enc) {
			continue
		}
		if err := decodeOne(enc, into[i]); err != nil {
			return fmt.Errorf("value %d of %s: %w", i+1, evm.Name, err)
		}
	}
	return nil
}

func isSet(enc []byte) bool { return !value.Absent(enc) && value.KindOf(enc) != value.KindNull }

func decodeOne(enc []byte, into any) (err error) {
	text, isText := value.AsText(enc)
	if data, isBytes := value.AsBytes(enc); isBytes {
		text = []byte(wire.Bytes(data).String())
	} else if !isText {
		text = value.AppendPlain(nil, enc)
	}

	switch into := into.(type) {
	case *string:
		*into = string(text)
	case *int64:
		*into, err = strconv.ParseInt(string(text), 10, 64)
	case **wire.Address:
		*into = new(wire.Address)
		err = (*into).UnmarshalText(text)
	case *[]wire.Hash:
		for topic := range value.Elements(enc) {
			*into = append(*into, wire.Hash{})
			err = cmp.Or(err, decodeOne(topic, &(*into)[len(*into)-1]))
		}
	case json.Unmarshaler:
		err = into.UnmarshalJSON(text)
	case encoding.TextUnmarshaler:
		err = into.UnmarshalText(text)
	}
	return err
}

// runResult is the EVM contract's report on a message that it has run.
type runResult struct {
	hash           wire.Hash // zero unless the message is a transaction
	from           wire.Address
	to, created    *wire.Address
	nonce, gasUsed wire.Uint
	output         wire.Bytes
	failure        string // empty on success
}

func runOf(values [][]byte) (r runResult, err error) {
	err = decode(values, &r.hash, &r.from, &r.to, &r.nonce, nil, &r.gasUsed, &r.created, &r.output, &r.failure)
	return r, err
}
