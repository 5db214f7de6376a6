package evm

import (
	"strings"

	"aergo/contract/evm/abi"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// request is a call from Solidity to a contract in another language. Aergo.sol encodes it.
type request struct {
	contract, function string
	args               []lang.Value
	onlyReads          bool

	outer, inner *abi.Signature // signatures of the bridge's function and of the callee
}

func readRequest(input []byte) (*request, error) {
	selector := string(input[:min(len(input), len(ipc.RunSelector))])
	if selector != ipc.RunSelector && selector != ipc.ReadSelector {
		return nil, lang.Refuse("the bridge has the functions run(string,bytes) and read(string,bytes)")
	}
	r := &request{onlyReads: selector == ipc.ReadSelector}
	r.outer, _ = abi.Parse("(string,bytes)(bytes)") // a valid constant
	given, err := r.outer.Takes.Decode(input[len(selector):])
	if err != nil {
		return nil, err
	}

	if r.inner, err = abi.Parse(given[0].Text()); err != nil {
		return nil, err
	}
	dot := strings.LastIndexByte(r.inner.Name, '.')
	if dot < 0 {
		return nil, lang.Refuse("%.80q does not name a function as CONTRACT.FUNCTION", r.inner.Name)
	}
	r.contract, r.function = r.inner.Name[:dot], r.inner.Name[dot+1:]
	r.args, err = r.inner.Takes.Decode([]byte(given[1].Text()))
	return r, err
}

// encodeResult encodes v, the result of a function that EVM code has called in a contract of another
// language, as the output for that EVM code. If the signature has several results, v must be a list.
func (r *request) encodeResult(v lang.Value) (output []byte, err error) {
	var results []lang.Value
	switch r.inner.Returns.Len() {
	case 0:
	case 1:
		results = append(results, v)
	default:
		if results, err = abi.Elements(v); err != nil {
			return nil, err
		}
	}

	if output, err = r.inner.Returns.Encode(results); err != nil {
		return nil, err
	}
	return r.outer.Returns.Encode([]lang.Value{lang.OfBytes(string(output))})
}
