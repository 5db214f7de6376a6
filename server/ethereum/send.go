package ethereum

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"aergo/contract/evm"
	"aergo/contract/evm/wire"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/server/ethereum/jsonrpc"
	"aergo/table"
)

// How long a transaction waits: for those with lower nonces, and for a busy network.
const gapPatience, networkPatience = 5 * time.Second, 10 * time.Second

func (v *visit) sendRawTransaction(p jsonrpc.Params) (any, error) {
	var raw wire.Bytes
	if err := cmp.Or(p.Read(1, &raw), v.checkWrite()); err != nil {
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

// awaitNonce waits for an account to reach a nonce, as long as it gets nearer. Tools send several
// transactions at once, and these overtake each other on the way. It does not wait for more of them than can
// be under way.
func (v *visit) awaitNonce(from wire.Address, nonce wire.Uint) error {
	tick := time.NewTicker(lookEvery) // for those that come another way
	defer tick.Stop()
	v.waiting.Add(1)
	defer v.waiting.Add(-1)

	for last, since := wire.Uint(0), time.Now(); ; {
		reached := v.nonceSignal(from, nonce).next()
		next, err := v.nextNonce(from)
		if next != last {
			last, since = next, time.Now()
		}
		if next >= nonce || nonce-next > maxKnown || time.Since(since) > gapPatience || err != nil {
			return err // if the nonce is wrong, the contract says so
		}

		select {
		case <-reached:
		case <-tick.C:
		case <-v.ctx.Done():
			return v.ctx.Err()
		}
	}
}

// nonceSignal returns the signal that an account has reached a nonce. Few others share it.
func (s *Server) nonceSignal(from wire.Address, nonce wire.Uint) *signal {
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

// send submits the call that makes a transaction, and returns when a final block has it.
func (v *visit) send(from wire.Address, nonce wire.Uint, call *table.Call) error {
	next := v.nonceSignal(from, nonce+1)
	if v.isDeveloper {
		defer next.raise()
		_, err := v.mine(from, func() (*table.Call, error) { return call, nil })
		return err
	}

	// One after another, so that of two with the same nonce the second is refused, and not recorded as
	// excluded.
	accepted, err := func() (repo.SubmitResult, error) {
		turn := &v.senders[int(from[0])%len(v.senders)]
		turn.Lock()
		defer turn.Unlock()
		return v.submit(commitMessage(from), call)
	}()
	if next.raise(); err == nil {
		_, err = v.awaitFinal(accepted)
	}
	return err
}

func commitMessage(from wire.Address) string { return "Send a transaction of " + from.String() }

// submit has the branch accept calls, signed as the client: an author cannot approve a proposal that has
// them. On a development branch the daemon signs, and the message names the client, if it has a token.
func (v *visit) submit(message string, calls ...*table.Call) (repo.SubmitResult, error) {
	req := repo.SubmitRequest{Branch: v.branch, Message: message, Patience: networkPatience}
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
	return out.Submitted, toEthereumError(err)
}

// awaitFinal waits until a final block has what was accepted. The error says so if it has been left out after
// all.
func (v *visit) awaitFinal(accepted repo.SubmitResult) (repo.SubmitResult, error) {
	defer v.changes.raise()

	// The client waits, so the block is made at once, unless more transactions are about to join it.
	if r := v.repo.Inside(); !r.Config().Network && (v.isDeveloper || v.waiting.Load() == 0) {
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

// toEthereumError returns a refusal of the contract without aergo's prefix: tools look for its first words.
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

// trimFunctionName returns the words of a refusal after the name of the function.
func trimFunctionName(words string) string {
	if _, rest, found := strings.Cut(words, evm.Name+"."); found {
		_, words, _ = strings.Cut(rest, ": ")
	}
	return words
}

func isRefusal(err error) bool { return errors.As(err, new(*jsonrpc.Error)) }
