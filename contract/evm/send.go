package evm

import (
	"cmp"
	"fmt"

	"aergo/contract/aergosql/crypt"
	"aergo/contract/evm/abi"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// How much of its output a receipt has.
const (
	maxOutput          = 8 << 10 // since it counts among the events
	maxSimulatedOutput = 400 << 10
)

func send(l ledger) (lang.Value, error) {
	var read valueReader
	signed := read.bytes(l.Args[0])
	read.require(len(signed) > 0, l.Args[0], "transaction")
	if _, err := l.signerName(); err != nil || read.err != nil {
		return lang.Value{}, cmp.Or(err, read.err)
	}
	r, err := l.newRun(ipc.Message{})
	if err != nil {
		return lang.Value{}, err
	}

	r.job.Signed = signed
	return r.transact(crypt.Keccak256(signed))
}

func sendAs(l ledger) (lang.Value, error) {
	if err := l.requireAdmin(); err != nil {
		return lang.Value{}, err
	}
	r, err := l.runOfArguments()
	if err != nil {
		return lang.Value{}, err
	}

	sender, err := l.account(r.job.Sender)
	if err != nil {
		return lang.Value{}, err
	}
	m := &r.job.Message
	return r.transact(crypt.Keccak256(fmt.Appendf(nil, "%x %d %x %t %x %x %s",
		m.Sender, sender.Nonce, m.To, m.Creates, m.Value, m.Data, l.SignedAt().Plain())))
}

func simulate(l ledger) (lang.Value, error) {
	r, err := l.runOfArguments()
	if err != nil {
		return lang.Value{}, err
	}
	result, err := r.finish(true)
	if err != nil {
		return lang.Value{}, err
	}

	result.Refund = 0 // it is asked to learn how much gas a transaction has to have
	return lang.OfList(r.receipt(result, maxSimulatedOutput))
}

// runOfArguments returns the run of the message that send_as and simulate take.
func (l ledger) runOfArguments() (*run, error) {
	var r valueReader
	m := ipc.Message{Data: r.bytes(l.Args[2]), Value: r.wei(l.Args[3]), Gas: r.uint(l.Args[4])}
	if m.Sender, m.Creates = r.address(l.Args[0]), l.Args[1].Kind() == lang.Null; !m.Creates {
		m.To = r.address(l.Args[1])
	}
	if r.err != nil {
		return nil, r.err
	}
	return l.newRun(m)
}

// checkNonce refuses a nonce that is not the next one. A merge brings transactions of a branch that has
// counted by itself, and each has been the next one there.
func (r *run) checkNonce(nonce, next uint64) error {
	switch {
	case nonce == next || r.IsMoved():
		return nil
	case nonce < next:
		return lang.Refuse("nonce too low: it has %d, and the next one is %d", nonce, next)
	}
	return lang.Refuse("nonce too high: it has %d, and the next one is %d", nonce, next)
}

// transact runs a transaction unless the branch has it, and answers with its receipt.
func (r *run) transact(hash ipc.Word) (none lang.Value, err error) {
	r.hash = hexValue(hash[:])
	transactions, known, err := r.find(TransactionTable, r.hash)
	if err != nil {
		return none, err
	}
	if known != nil {
		return none, lang.Refuse("already known: transaction %s has run", r.hash.Text())
	}

	result, err := r.finish(false)
	if err != nil {
		return none, err
	}
	if result.Failure != "" && r.IsMoved() { // a merge returns no receipt, so it must report the failure
		return none, refusalFor(result)
	}

	receipt := r.receipt(result, maxOutput)
	err = r.replace(transactions, nil, r.hash, uintValue(r.job.Number), receipt[1], receipt[3], receipt[4], receipt[5], receipt[6])
	if err := cmp.Or(err, r.Emit(RanEvent, receipt)); err != nil {
		return none, err
	}
	return lang.OfList(receipt)
}

// receipt returns the values that the constant of this name lists.
func (r *run) receipt(result *ipc.Result, outputBytes int) []lang.Value {
	m, hasFailed := &r.admitted, result.Failure != ""
	status, output := int64(1), result.Output
	if hasFailed {
		status = 0
	} else if m.Creates && r.hash.Kind() != lang.Null {
		output = nil // the code, which has a row
	}

	return []lang.Value{
		r.hash, addressValue(m.Sender), orNull(addressValue(m.To), !m.Creates), uintValue(m.Nonce), lang.OfInt(status),
		uintValue(result.Gas - result.Refund), orNull(addressValue(result.Created), m.Creates && !hasFailed),
		lang.OfBytes(string(output[:min(len(output), outputBytes)])), orNull(lang.OfText(result.Failure), hasFailed),
	}
}

// refusalFor returns how a message has failed as a refusal.
func refusalFor(result *ipc.Result) error {
	if result.Failure == ipc.Reverted && len(result.Output) > 0 {
		return lang.Refuse("%s: %.1000s", result.Failure, abi.Reason(result.Output))
	}
	return lang.Refuse("%s", result.Failure)
}
