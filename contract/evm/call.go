package evm

import (
	"cmp"

	"aergo/contract/evm/abi"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// People and contracts of other languages call by their own addresses, with values and not with encoded
// bytes. If the message fails, the call is refused.

// call is the functions call and pay.
func call(l ledger) (lang.Value, error) { return l.invoke(false) }

func read(l ledger) (lang.Value, error) { return l.invoke(true) }

func (l ledger) invoke(isTried bool) (none lang.Value, err error) {
	var r valueReader
	m := ipc.Message{Route: ipc.Route{To: r.address(l.Args[0])}}
	if len(l.Args) > 3 {
		m.Value = r.wei(l.Args[3])
	}
	signature, arguments, err := l.encode()
	if err := cmp.Or(r.err, err); err != nil {
		return none, err
	}
	if signature.Name != "" {
		m.Data = signature.Selector()
		if err := l.requireCode(m.To); err != nil {
			return none, err
		}
	}

	m.Data = append(m.Data, arguments...)
	result, err := l.asCaller(m, isTried)
	if err != nil {
		return none, err
	}
	if err := l.Pay(len(result.Output) / bytesPerStep); err != nil {
		return none, err
	}
	switch results, err := signature.Returns.Decode(result.Output); {
	case err != nil || len(results) == 0:
		return none, err
	case len(results) == 1:
		return results[0], nil
	default:
		return lang.OfList(results)
	}
}

// requireCode refuses an account without code, whose functions would all succeed.
func (l ledger) requireCode(address ipc.Address) error {
	a, err := l.account(address)
	if err == nil && a.CodeHash == (ipc.Word{}) {
		err = lang.Refuse("there is no contract at %s", addressValue(address).Text())
	}
	return err
}

func deploy(l ledger) (lang.Value, error) {
	var r valueReader
	code := r.bytes(l.Args[0])
	r.require(len(code) > 0, l.Args[0], "code")
	_, arguments, err := l.encode()
	if err := cmp.Or(r.err, err); err != nil {
		return lang.Value{}, err
	}

	result, err := l.asCaller(ipc.Message{Route: ipc.Route{Creates: true}, Data: append(code, arguments...)}, false)
	if err != nil {
		return lang.Value{}, err
	}
	return addressValue(result.Created), nil
}

// encode reads the signature and the arguments that a call has in second and third place. No signature is
// "()".
func (l ledger) encode() (*abi.Signature, []byte, error) {
	if err := l.Pay((len(l.Args[0].Text())+len(l.Args[1].Text()))/bytesPerStep + len(l.Args[2].Text())/4); err != nil {
		return nil, nil, err
	}
	signature, err := abi.Parse(cmp.Or(l.Args[1].Text(), "()"))
	if err != nil {
		return nil, nil, err
	}
	values, err := abi.Elements(l.Args[2])
	if err != nil {
		return nil, nil, err
	}
	encoded, err := signature.Takes.Encode(values)
	return signature, encoded, err
}

// asCaller runs a message from the caller's address, and refuses if it fails.
func (l ledger) asCaller(m ipc.Message, isTried bool) (*ipc.Result, error) {
	name, err := l.Caller()
	if err == nil {
		m.Sender, err = l.addressOf(name)
	}
	if err != nil {
		return nil, err
	}
	r, err := l.newRun(m)
	if err != nil {
		return nil, err
	}

	// The address of a new contract must not follow from a nonce, which is another one after a merge.
	r.job.IsCall, r.job.Salt = true, new(valueReader).wei(l.SignedAt())
	result, err := r.finish(isTried)
	switch {
	case err != nil:
		return nil, err
	case result.Failure != "":
		return nil, refusalFor(result)
	case isTried:
		return result, nil
	}
	return result, l.Emit(RanEvent, r.receipt(result, 0))
}
