package evm

import (
	"cmp"
	"errors"
	"fmt"

	"aergo/contract/aergosql/crypt"
	"aergo/contract/evm/abi"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
)

// Limits on the output bytes in a receipt.
const (
	maxOutput          = 8 << 10 // the output counts toward the limit on events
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

	hash, err := r.hashUnsigned()
	if err != nil {
		return lang.Value{}, err
	}
	return r.transact(hash)
}

// hashUnsigned returns the hash of a transaction that has no signature. To distinguish equal messages,
// edition 2 includes the sender's nonce in the hash, but a merge may change the nonce. Later editions include
// the number of earlier equal messages instead, so that the hash is the same on every branch.
func (r *run) hashUnsigned() (ipc.Word, error) {
	m := &r.job.Message
	hashOf := func(number uint64) ipc.Word {
		return crypt.Keccak256(fmt.Appendf(nil, "%x %d %x %t %x %x %s", m.Sender, number, m.To, m.Creates, m.Value, m.Data, r.SignedAt().Plain()))
	}
	if !r.Rules().KeepsEthereumFailures {
		sender, err := r.account(m.Sender)
		return hashOf(sender.Nonce), err
	}

	for repeats := uint64(0); ; repeats++ {
		hash := hashOf(repeats)
		_, known, err := r.find(TransactionTable, hexValue(hash[:]))
		if err != nil || known == nil {
			return hash, err
		}
		if err := r.Pay(stepsPerCall + len(m.Data)/bytesPerStep); err != nil {
			return hash, err
		}
	}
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

	result.Refund = 0 // a gas estimate must not subtract the refund
	return lang.OfList(r.receipt(result, maxSimulatedOutput))
}

// runOfArguments prepares the execution of the Ethereum message that is given in the arguments of the
// contract function send_as or simulate.
func (l ledger) runOfArguments() (*run, error) {
	var r valueReader
	m := ipc.Message{Data: r.bytes(l.Args[2]), Value: r.wei(l.Args[3]), Gas: r.uint(l.Args[4])}
	m.Sender, m.Creates = r.address(l.Args[0]), l.Args[1].Kind() == lang.Null
	if !m.Creates {
		m.To = r.address(l.Args[1])
	}
	if r.err != nil {
		return nil, r.err
	}
	return l.newRun(m)
}

// checkNonce refuses a nonce other than next. A transaction that a merge or a replay brings is exempt: its
// branch counted nonces independently, and the nonce was checked there.
func (r *run) checkNonce(nonce, next uint64) error {
	switch {
	case nonce == next || r.IsMoved():
		return nil
	case nonce < next:
		return lang.Refuse("nonce too low: it has %d, and the next one is %d", nonce, next)
	}
	return lang.Refuse("nonce too high: it has %d, and the next one is %d", nonce, next)
}

// transact runs a transaction and returns its receipt. It refuses a transaction that has already run on this
// branch.
func (r *run) transact(hash ipc.Word) (none lang.Value, err error) {
	r.hash = hexValue(hash[:])
	transactions, known, err := r.find(TransactionTable, r.hash)
	if err != nil {
		return none, err
	}
	if known != nil {
		return none, lang.Refuse("already known: transaction %s has run", r.hash.Text())
	}

	result, err := r.finishOrKeepFailure(transactions)
	if err != nil {
		return none, err
	}

	receipt := r.receipt(result, maxOutput)
	err = r.replace(transactions, nil, r.hash, uintValue(r.job.Number), receipt[1], receipt[3], receipt[4], receipt[5], receipt[6])
	if err := cmp.Or(err, r.Emit(RanEvent, receipt)); err != nil {
		return none, err
	}
	return lang.OfList(receipt)
}

// FailedBefore is the failure in the receipt of a merged transaction that had failed on the source.
const FailedBefore = "it failed on the branch where it first ran"

// finishOrKeepFailure runs an Ethereum transaction, unless a merge brings it from a branch where it has
// failed. In that case it keeps the failure. The sender has seen that failure and may have sent the
// transaction again, so the original must not take effect now.
func (r *run) finishOrKeepFailure(transactions *lang.Table) (*ipc.Result, error) {
	row, err := r.SourceRow(transactions, []lang.Value{r.hash})
	if err != nil {
		return nil, err
	}
	sourceRow, err := cellsOf(transactions, row, r.hash)
	if err != nil {
		return nil, err
	}
	if sourceRow != nil && lang.Compare(sourceRow.at(transactionStatus), lang.OfInt(0)) == 0 {
		return r.keepFailure(sourceRow)
	}

	result, err := r.finish(false)
	if err == nil && result.Failure != "" && r.IsMoved() { // a merge returns no receipt, so it must report the failure
		err = refusalFor(result)
	}
	return result, err
}

// keepFailure handles an Ethereum transaction that has failed on the source of a merge: it uses up the
// transaction's nonce. sourceRow is the row that records the transaction on the source. keepFailure records
// the failure and does not refuse the call, because a refused call can be tried again, and its nonce would
// still be free.
func (r *run) keepFailure(sourceRow cells) (*ipc.Result, error) {
	// Only the EVM process can decode a signed transaction, so do a dry run to learn the sender and the
	// nonce. Both are known once Admit has accepted the transaction, so a later refusal is harmless.
	if _, err := r.finish(true); err != nil && (r.admitted.Gas == 0 || !errors.As(err, new(*lang.Refusal))) {
		return nil, err
	}

	var read valueReader
	result := &ipc.Result{CallResult: ipc.CallResult{Failure: FailedBefore, Gas: read.uint(sourceRow.at(transactionGas))}}
	err := r.editAccount(r.admitted.Sender, func(a *account) { a.Nonce = max(a.Nonce, r.admitted.Nonce+1) })
	return result, cmp.Or(read.err, err)
}

// receipt returns the values of the Ethereum transaction's receipt. Their order is given by the package-level
// constant that is also named receipt. The transaction's output is cut to outputBytes.
func (r *run) receipt(result *ipc.Result, outputBytes int) []lang.Value {
	m, hasFailed := &r.admitted, result.Failure != ""
	status, output := int64(1), result.Output
	if hasFailed {
		status = 0
	} else if m.Creates && r.hash.Kind() != lang.Null {
		output = nil // the output is the new code, which has its own row
	}

	return []lang.Value{
		r.hash, addressValue(m.Sender), orNull(addressValue(m.To), !m.Creates), uintValue(m.Nonce), lang.OfInt(status),
		uintValue(result.Gas - result.Refund), orNull(addressValue(result.Created), m.Creates && !hasFailed),
		lang.OfBytes(string(output[:min(len(output), outputBytes)])), orNull(lang.OfText(result.Failure), hasFailed),
	}
}

// refusalFor converts the result of a failed EVM call to a [lang.Refusal].
func refusalFor(result *ipc.Result) error {
	if result.Failure == ipc.Reverted && len(result.Output) > 0 {
		return lang.Refuse("%s: %.1000s", result.Failure, abi.Reason(result.Output))
	}
	return lang.Refuse("%s", result.Failure)
}
