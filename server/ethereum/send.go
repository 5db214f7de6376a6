package ethereum

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"aergo/contract/evm"
	"aergo/contract/evm/wire"
	"aergo/contract/refusals"
	"aergo/internal/problem"
	"aergo/internal/wake"
	"aergo/ops/edit"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/server/ethereum/jsonrpc"
	"aergo/table"
)

// How long a transaction waits for transactions with lower nonces, and for a busy network.
const nonceGapTimeout, busyNetworkTimeout = 5 * time.Second, 10 * time.Second

func (v *visit) sendRawTransaction(raw wire.Bytes) (any, error) {
	if err := v.checkWrite(); err != nil {
		return nil, err
	}
	tx, err := wire.Decode(raw)
	if err != nil {
		return nil, errRefused("%v", err)
	}
	from, err := tx.Sender()
	if err != nil {
		return nil, errRefused("%v", err)
	}
	if err := v.awaitNonce(from, tx.Nonce); err != nil {
		return nil, err
	}

	return wire.Keccak(raw), v.send(from, tx.Nonce, withGas(callOf("send", raw), tx.Gas))
}

// awaitNonce waits for an account to reach a nonce, for as long as the account's nonce keeps advancing. Tools
// send several transactions concurrently, and they may arrive out of order. It does not wait if the gap is
// larger than the number of requests that can be in flight.
func (v *visit) awaitNonce(from wire.Address, nonce wire.Uint) error {
	tick := time.Tick(pollInterval) // poll for transactions submitted by other routes
	v.waiting.Add(1)
	defer v.waiting.Add(-1)

	for last, since := wire.Uint(0), time.Now(); ; {
		reached := v.nonceSignal(from, nonce).Next()
		next, err := v.nextNonce(from)
		if next != last {
			last, since = next, time.Now()
		}
		if next >= nonce || nonce-next > maxAuthenticated || time.Since(since) > nonceGapTimeout || err != nil {
			return err // the contract rejects a wrong nonce
		}

		select {
		case <-reached:
		case <-tick:
		case <-v.ctx.Done():
			return v.ctx.Err()
		}
	}
}

// nonceSignal returns the signal that is raised when an account reaches a nonce. Signals are shared, so a
// waiter may wake spuriously.
func (s *Server) nonceSignal(from wire.Address, nonce wire.Uint) *wake.Signal {
	return &s.nonces[(wire.Uint(from[0])+nonce)%wire.Uint(len(s.nonces))]
}

func (v *visit) nextNonce(from wire.Address) (wire.Uint, error) {
	s, err := v.pendingState()
	if err != nil {
		return 0, err
	}
	a, err := s.account(from)
	return a.nonce, err
}

// send submits the call that executes a transaction, and returns when it is in a final block.
func (v *visit) send(from wire.Address, nonce wire.Uint, call *table.Call) error {
	next := v.nonceSignal(from, nonce+1)
	if v.isDeveloper {
		defer next.Raise()
		_, err := v.mine(from, func() (*table.Call, error) { return call, nil })
		return err
	}

	// Serialize an account's submissions, so that the second of two transactions with the same nonce is
	// refused, and not recorded as excluded.
	accepted, err := func() (repo.SubmitResult, error) {
		senderLock := &v.senders[int(from[0])%len(v.senders)]
		senderLock.Lock()
		defer senderLock.Unlock()
		return v.submit(commitMessage(from), call)
	}()
	next.Raise()
	if err == nil {
		_, err = v.awaitFinal(accepted)
	}
	return err
}

func commitMessage(from wire.Address) string { return "Send a transaction of " + from.String() }

// submit submits calls to the branch. They are signed with the client's key, so that the client counts as
// their author and cannot approve a proposal that contains them. On a development branch the daemon signs
// instead, and the commit message names the client if the client has a token.
func (v *visit) submit(message string, calls ...*table.Call) (repo.SubmitResult, error) {
	req := repo.SubmitRequest{Branch: v.branch, Message: message, Patience: busyNetworkTimeout, Wait: repo.UntilNow}
	if v.who.Name != "" {
		req.Message += ", for " + v.who.Name
	}
	for _, c := range calls {
		req.Transactions = append(req.Transactions, []table.Spec{{Call: c}})
	}

	var out repo.SubmittedLines
	var err error
	if v.isDeveloper {
		out, err = v.repo.SubmitLines(v.ctx, strings.NewReader(""), req)
	} else {
		err = v.opts.UseAs(v.ctx, v.who, v.repository, "ethereum", func(r *repo.Repo) (err error) {
			out, err = r.SubmitLines(v.ctx, strings.NewReader(""), req)
			return err
		})
	}
	return out.SubmitResult, toEthereumError(err)
}

// awaitFinal waits until an accepted batch is in a final block. It returns an error if the batch was rejected
// or a transaction excluded.
func (v *visit) awaitFinal(accepted repo.SubmitResult) (repo.SubmitResult, error) {
	defer v.changes.Raise()

	// The client is waiting, so seal the block now, unless more transactions are about to join it.
	if r := v.repo.Inside(); !r.Capabilities().AwaitsFinality && (v.isDeveloper || v.waiting.Load() == 0) {
		if _, err := mempool.SealSubmissions(v.ctx, r, v.branch); err != nil && v.ctx.Err() == nil {
			return accepted, err
		}
	}

	out, err := v.repo.Submission(v.ctx, v.branch, accepted.Batch, repo.UntilFinal)
	switch left := out.Exclusions(); {
	case err != nil && v.ctx.Err() != nil:
		return out, errRefused("the transaction was accepted, but is not final yet: wait for its receipt before you sign another")
	case err != nil:
		return out, err
	case !out.Held():
		return out, errRefused("the transaction was rejected: %s", out.Refusal)
	case len(left) > 0:
		return out, errRefused("%s", trimFunctionName(cmp.Or(left[0].Words, left[0].Reason.String())))
	}
	return out, nil
}

// toEthereumError strips aergo's prefix from a refusal by the contract, because tools match the first words
// of the message.
func toEthereumError(err error) error {
	switch {
	case errors.Is(err, edit.ErrNoFunction):
		const hint = "run aergo upgrade to enable Ethereum contracts in this repository"
		return problem.WithHint(hint, fmt.Errorf("%w: there is no contract %s here", edit.ErrRefused, evm.Name))
	case errors.Is(err, edit.ErrContractRefuses):
		return errRefused("%s", trimFunctionName(err.Error()))
	}
	return err
}

// trimFunctionName returns the part of a refusal's message that follows the function's name.
func trimFunctionName(words string) string {
	if found, ok := refusals.ByEVM.Find(words); ok {
		return found[0]
	}
	return words
}

func isRefusal(err error) bool { return errors.As(err, new(*jsonrpc.Error)) }
