package ethereum

import (
	"math/big"

	"aergo/branch"
	"aergo/contract/evm"
	"aergo/contract/evm/wire"
	"aergo/internal/lists"
	"aergo/ops/mempool"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// state gives access to the EVM contract's settings and accounts after a block. It reads their rows directly,
// without running the EVM.
type state struct {
	v        *visit
	block    branch.Block
	snapshot query.Snapshot
	rows     *branch.Overlay

	chainID, gasLimit wire.Uint
	baseFee           wire.Big
	hasFees           bool
	coinbase          wire.Address
	timeOffset        int64 // in seconds
}

func (v *visit) stateOf(b branch.Block) (*state, error) {
	snapshot, err := query.ViewOf(v.ctx, v.repo.Inside(), v.ledger, b)
	if err != nil {
		return nil, err
	}
	s := &state{
		v: v, block: b, snapshot: snapshot, rows: branch.NewOverlay(v.ctx, v.ledger.Runtime, snapshot.Tree),
		chainID: wire.Uint(evm.ChainID(b.Lineage)), gasLimit: evm.DefaultGasLimit,
	}

	values, err := s.read(evm.SettingsTable, []string{evm.Name}, "base_fee", "chain_id", "gas_limit", "coinbase", "time_offset")
	if err != nil {
		return nil, err
	}
	s.hasFees = isSet(values[0])
	return s, decode(values, &s.baseFee, &s.chainID, &s.gasLimit, &s.coinbase, &s.timeOffset)
}

// pendingState returns the head's state with the changes that the branch has accepted but no final block has
// yet.
func (v *visit) pendingState() (*state, error) {
	if _, err := v.head(); err != nil {
		return nil, err
	}
	on, err := mempool.BaseStateOf(v.ctx, v.repo.Inside(), v.branch)
	if err != nil {
		return nil, err
	}
	s, err := v.stateOf(on.Head)
	if err == nil {
		s.rows.WithRows(on.Changes)
	}
	return s, err
}

// parentState returns the state after the parent block.
func (s *state) parentState() (*state, error) {
	parent, err := s.v.ledger.Block(s.v.ctx, s.block.Parent)
	if err != nil {
		return nil, err
	}
	return s.v.stateOf(parent)
}

// secondsAt returns the timestamp that contracts see at a time in milliseconds.
func (s *state) secondsAt(millis uint64) wire.Uint {
	return wire.Uint(max(0, int64(millis/1000)+s.timeOffset))
}

// seconds returns the timestamp of the block.
func (s *state) seconds() wire.Uint { return s.secondsAt(s.block.TimeMillis) }

// price returns the effective gas price of a transaction.
func (s *state) price(tx *wire.Transaction) (price wire.Big) {
	if !s.hasFees {
		return price
	}
	if offered := saturatingAdd(s.baseFee, tx.Tip); tx.Type >= wire.DynamicFee && offered.Int().Cmp(tx.Price.Int()) < 0 {
		return offered
	}
	return tx.Price
}

// saturatingAdd returns a plus b, or b if that overflows.
func saturatingAdd(a, b wire.Big) wire.Big {
	if n := new(big.Int).Add(a.Int(), b.Int()); n.BitLen() <= 8*len(b) {
		n.FillBytes(b[:])
	}
	return b
}

// read returns the values of the given columns in a row, with nil for each missing value.
func (s *state) read(tableName string, key []string, columns ...string) ([][]byte, error) {
	k, err := rowkey.Row(tableName, lists.Map(key, rowkey.Text)...)
	if err != nil {
		return nil, err
	}

	row, _, err := s.rows.Row(k)
	values := make([][]byte, len(columns))
	for i := 0; i < len(columns) && row != nil && err == nil; i++ {
		if enc, has := table.Lookup(row, columns[i]); has {
			values[i], err = value.Whole(s.v.ctx, s.v.ledger.Objects, enc)
		}
	}
	return values, err
}

// account is the row of an account. An account without a row has the zero value.
type account struct {
	balance  wire.Big
	nonce    wire.Uint
	codeHash string
}

func (s *state) account(address wire.Address) (a account, err error) {
	values, err := s.read(evm.AccountTable, []string{address.String()}, "balance", "nonce", "code_hash")
	if err == nil {
		err = decode(values, &a.balance, &a.nonce, &a.codeHash)
	}
	return a, err
}

func (s *state) code(a account) (any, error) {
	var code wire.Bytes
	values, err := s.read(evm.CodeTable, []string{a.codeHash}, "code")
	if err == nil {
		err = decode(values, &code)
	}
	return code, err
}

func (s *state) storage(address wire.Address, slot wire.Big) (wire.Hash, error) {
	var word wire.Big
	values, err := s.read(evm.StorageTable, []string{address.String(), wordText(slot)}, "value")
	if err == nil {
		err = decode(values, &word)
	}
	return wire.Hash(word), err
}
