package ethereum

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"strings"
	"sync"

	"aergo/contract/evm/wire"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/ethereum/jsonrpc"
	"aergo/server/ethereum/wallet"
	"aergo/table"
)

// DevelopmentBranch is the name of the branch for experiments. Branches whose names begin with it and a slash
// are development branches too.
const DevelopmentBranch = "dev"

const (
	// developmentChainID is the chain ID of the development branches, and the ID that Ethereum development
	// tools expect. A transaction signed for this ID is invalid on other branches.
	developmentChainID = 31337

	accountCount = 20
	startEther   = 10_000
	maxMined     = 1000 // blocks per request
)

// devState is the in-memory state of the development branches.
type devState struct {
	methods  map[string]method
	accounts []wire.Account

	mu           sync.Mutex // held while moving a branch, so that each transaction has a block of its own
	lastSnapshot uint64     // guarded by mu

	nextTimestamps sync.Map // maps a branch name to the timestamp for its next block
	impersonated   sync.Map // maps addresses, and allAddresses{}, to a bool
}

// developmentMethods returns the methods of development branches. Names without a prefix may be called with
// evm_, hardhat_ or anvil_.
func developmentMethods() map[string]method {
	return map[string]method{
		"eth_accounts":         (*visit).accounts,
		"eth_requestAccounts":  (*visit).accounts,
		"eth_sendTransaction":  takes1((*visit).sendTransaction),
		"eth_sign":             takes2(2, (*visit).signMessage),
		"personal_sign":        takes2(2, func(v *visit, message wire.Bytes, by wire.Address) (any, error) { return v.signMessage(by, message) }),
		"eth_signTypedData_v4": (*visit).signTypedData,

		"impersonateAccount":       impersonate(true),
		"stopImpersonatingAccount": impersonate(false),
		"autoImpersonateAccount":   takes1((*visit).impersonateAll),

		"snapshot": (*visit).snapshot,
		"revert":   takes1((*visit).revert),

		"getAutomine":           constantMethod(true),
		"mine":                  (*visit).mineBlocks,
		"increaseTime":          takes1((*visit).increaseTime),
		"setNextBlockTimestamp": takes1(func(v *visit, at wire.Uint) (any, error) { return nil, v.planNextTime(at) }),

		"setBalance":   setterMethod[wire.Big]("set_balance"),
		"setNonce":     setterMethod[wire.Uint]("set_nonce"),
		"setCode":      setterMethod[wire.Bytes]("set_code"),
		"setStorageAt": takes3(3, (*visit).setStorage),
	}
}

// developmentBranch returns the development branch that a URL path names, and reports whether it names one.
func (s *Server) developmentBranch(path string) (name ref.Name, is bool) {
	if s.dev == nil || path == "" {
		return DevelopmentBranch, s.dev != nil
	}
	rest, is := strings.CutPrefix(path, s.opts.Development+"/")
	return ref.Name(rest), is && strings.HasPrefix(rest+"/", DevelopmentBranch+"/")
}

// createDevBranch creates the development branch from the checked-out branch, and funds its accounts. It
// skips either step if it was done before.
func (s *Server) createDevBranch(ctx context.Context) error {
	s.dev = &devState{methods: developmentMethods(), accounts: wallet.Accounts(accountCount)}
	at := endpoint{repository: s.opts.Development, branch: DevelopmentBranch, isDeveloper: true}

	err := s.visit(ctx, at, func(v *visit) error {
		if !v.repo.Inside().Capabilities().DecidesAlone {
			return problem.WithHint("run aergo clone, and use the clone for development",
				fmt.Errorf("%w: a network's commits cannot be reverted", repo.ErrNotPermitted))
		}
		if _, err := v.repo.CreateBranch(ctx, v.branch, ""); err != nil && !errors.Is(err, ref.ErrExists) {
			return err
		}
		return v.fund()
	})
	if errors.Is(err, repo.ErrNoRepository) {
		err = problem.WithHint("name a repository below the daemon's root, or create one there with aergo init NAME", err)
	}
	if err != nil {
		return fmt.Errorf("branch %s of %s: %w", at.branch, at.repository, err)
	}
	return nil
}

func (v *visit) fund() error {
	s, err := v.stateAt(blockName{})
	if err != nil {
		return err
	}
	if first, err := s.account(v.dev.accounts[0].Address); first != (account{}) || err != nil {
		return err
	}

	var wei wire.Big
	new(big.Int).Mul(big.NewInt(startEther), big.NewInt(1e18)).FillBytes(wei[:])
	calls := []*table.Call{callOf("configure", "chain_id", wire.Uint(developmentChainID))}
	for _, a := range v.dev.accounts {
		calls = append(calls, callOf("set_balance", a.Address, wei))
	}
	_, err = v.commit("Fund the accounts for development", calls...)
	return err
}

// commit submits calls, and waits until their block is final.
func (v *visit) commit(message string, calls ...*table.Call) (repo.SubmitResult, error) {
	accepted, err := v.submit(message, calls...)
	if err != nil {
		return accepted, err
	}
	return v.awaitFinal(accepted)
}

// mine commits a contract call in a block of its own. The function write builds the call. If a client has
// requested a timestamp for the next block, the block gets that timestamp.
func (v *visit) mine(from wire.Address, write func() (*table.Call, error)) (repo.SubmitResult, error) {
	v.dev.mu.Lock()
	defer v.dev.mu.Unlock()

	call, err := write()
	if err != nil {
		return repo.SubmitResult{}, err
	}
	calls := []*table.Call{call}
	if at := v.plannedTime(); at != 0 {
		calls = []*table.Call{callOf("warp", at), call}
	}

	out, err := v.commit(commitMessage(from), calls...)
	if err == nil {
		v.dev.nextTimestamps.Delete(v.branch)
	}
	return out, err
}

// plannedTime returns the timestamp that was requested for the next block, or 0 if none was.
func (v *visit) plannedTime() (at wire.Uint) {
	if v.isDeveloper {
		found, _ := v.dev.nextTimestamps.Load(v.branch)
		at, _ = found.(wire.Uint)
	}
	return at
}

// times returns the timestamp of the head, and the one that a block would get now.
func (v *visit) times() (last, next wire.Uint, err error) {
	s, err := v.stateAt(blockName{})
	if err != nil {
		return 0, 0, err
	}
	return s.seconds(), s.secondsAt(v.nextBlock(s).TimeMillis()), nil
}

// maxSeconds is the end of the year 9999.
const maxSeconds = 253_402_300_799

// planNextTime sets the timestamp of the next block, which must be later than the head's.
func (v *visit) planNextTime(at wire.Uint) error {
	last, _, err := v.times()
	switch {
	case err != nil:
		return err
	case at <= last || at > maxSeconds:
		return errInvalidParams("timestamp %d must be after the previous block's, %d, and before the year 10000", at, last)
	}
	v.dev.nextTimestamps.Store(v.branch, at)
	return nil
}

func (v *visit) increaseTime(by wire.Uint) (any, error) {
	_, next, err := v.times()
	if err != nil || by == 0 {
		return 0, err
	}
	return uint64(by), v.planNextTime(next + min(by, maxSeconds))
}

// mineBlocks makes blocks without transactions. evm_mine takes the timestamp of a single block; the other
// methods take the number of blocks and the seconds between them.
func (v *visit) mineBlocks(p jsonrpc.Params) (_ any, err error) {
	var at wire.Uint
	count, interval := wire.Uint(1), wire.Uint(1)
	if v.methodName != "evm_mine" {
		err = p.Read(0, &count, &interval)
	} else if err = p.Read(0, &at); err == nil && at != 0 {
		err = v.planNextTime(at)
	}
	if err != nil {
		return nil, err
	}
	if count > maxMined || interval > maxSeconds/maxMined {
		return nil, errInvalidParams("every block is stored, so you can mine at most %d blocks, at most %d seconds apart", maxMined, maxSeconds/maxMined)
	}

	v.dev.mu.Lock()
	defer v.dev.mu.Unlock()
	last, next, err := v.times()
	for i := wire.Uint(0); i < count && err == nil; i++ {
		_, err = v.commit("Make an empty block", callOf("warp", max(next, last+1)+i*interval))
		v.dev.nextTimestamps.Delete(v.branch)
	}
	return "0x0", err
}

// setterMethod returns a JSON-RPC method that passes its two parameters, an address and a value, to the named
// function of the EVM contract.
func setterMethod[T any](function string) method {
	return takes2(2, func(v *visit, address wire.Address, to T) (any, error) { return v.set(callOf(function, address, to)) })
}

func (v *visit) setStorage(address wire.Address, slot, to wire.Big) (any, error) {
	return v.set(callOf("set_storage", address, wordText(slot), wordText(to)))
}

// set commits a call that changes an account directly. The block reuses the head's timestamp, so that a
// planned timestamp stays in the future.
func (v *visit) set(call *table.Call) (any, error) {
	v.dev.mu.Lock()
	defer v.dev.mu.Unlock()

	last, _, err := v.times()
	if err == nil {
		_, err = v.commit("Change an account by hand", callOf("warp", last), call)
	}
	return true, err
}
