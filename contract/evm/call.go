package evm

import (
	"cmp"

	"aergo/contract/evm/abi"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// This file lets users, and contracts in other languages, call the EVM from their own addresses. They pass
// values instead of ABI-encoded bytes. If the EVM's execution fails, the call is refused.

// call implements the contract's functions call and pay.
func call(l ledger) (lang.Value, error) { return l.invoke(false) }

func read(l ledger) (lang.Value, error) { return l.invoke(true) }

func (l ledger) invoke(dryRun bool) (none lang.Value, err error) {
	var r valueReader
	m := ipc.Message{Route: ipc.Route{To: r.address(l.Args[0])}}
	if len(l.Args) > 3 {
		m.Value = r.wei(l.Args[3])
	}
	signature, arguments, err := l.encodeArguments()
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
	result, err := l.runAsCaller(m, dryRun)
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

// requireCode refuses an account without code, because every call of such an account would succeed.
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
	_, arguments, err := l.encodeArguments()
	if err := cmp.Or(r.err, err); err != nil {
		return lang.Value{}, err
	}

	result, err := l.runAsCaller(ipc.Message{Route: ipc.Route{Creates: true}, Data: append(code, arguments...)}, false)
	if err != nil {
		return lang.Value{}, err
	}
	return addressValue(result.Created), nil
}

// encodeArguments parses the signature in l.Args[1], and encodes the list in l.Args[2] by it. An empty
// signature means "()".
func (l ledger) encodeArguments() (*abi.Signature, []byte, error) {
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

// runAsCaller runs a message from the caller's address, and refuses if it fails. If dryRun is set, its
// changes are discarded.
func (l ledger) runAsCaller(m ipc.Message, dryRun bool) (*ipc.Result, error) {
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

	// The address of a new contract must not depend on a nonce, because a merge can change the nonce.
	r.job.IsCall, r.job.Salt = true, new(valueReader).wei(l.SignedAt())
	result, err := r.finish(dryRun)
	switch {
	case err != nil:
		return nil, err
	case result.Failure != "":
		return nil, refusalFor(result)
	case dryRun:
		return result, nil
	}
	return result, l.Emit(RanEvent, r.receipt(result, 0))
}
