package machine

import (
	"bytes"
	"math"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/params"
	"github.com/holiman/uint256"

	"aergo/contract/evm/ipc"
)

// message is an ipc.Message with the additional fields of a signed transaction.
type message struct {
	ipc.Message
	nonce          uint64
	accesses       types.AccessList
	authorizations []types.SetCodeAuthorization
	feeCap, price  uint256.Int // maximum and effective price of a unit of gas
}

// decodeMessage returns the Ethereum message that an [ipc.Job] asks to run. It refuses a transaction that is
// invalid regardless of the state of any account.
func decodeMessage(evm *vm.EVM, job *ipc.Job) (*message, error) {
	if job.Signed == nil {
		return &message{Message: job.Message}, nil
	}

	var tx types.Transaction
	if tx.UnmarshalBinary(job.Signed) != nil || tx.Value().BitLen() > 256 || tx.GasFeeCap().BitLen() > 256 {
		return nil, invalidf("invalid transaction: its encoding is malformed")
	}
	if err := checkForm(evm, &tx); err != nil {
		return nil, err
	}
	sender, ok := recoverSender(&tx)
	if !ok {
		return nil, invalidf("invalid sender: the transaction has no valid signature")
	}

	m := &message{nonce: tx.Nonce(), accesses: tx.AccessList(), authorizations: tx.SetCodeAuthorizations()}
	m.Sender, m.Gas, m.Data, m.Creates = sender, tx.Gas(), tx.Data(), tx.To() == nil
	tx.Value().FillBytes(m.Value[:])
	if !m.Creates {
		m.To = *tx.To()
	}
	if !job.HasFees {
		return m, nil
	}

	tip, err := tx.EffectiveGasTip(evm.Context.BaseFee)
	switch {
	case tx.GasTipCapIntCmp(tx.GasFeeCap()) > 0:
		return nil, invalidf("max priority fee per gas higher than max fee per gas")
	case err != nil:
		return nil, invalidf("max fee per gas less than block base fee, which is %d", job.BaseFee)
	}
	m.feeCap.SetFromBig(tx.GasFeeCap())
	m.price.AddUint64(uint256.MustFromBig(tip), job.BaseFee)
	return m, nil
}

// recoverSender returns the address that has signed a transaction, whose form must have been checked.
func recoverSender(tx *types.Transaction) (common.Address, bool) {
	var signer types.Signer = types.HomesteadSigner{}
	if tx.Protected() {
		signer = types.NewPragueSigner(tx.ChainId())
	}
	sender, err := types.Sender(signer, tx)
	return sender, err == nil
}

func checkForm(evm *vm.EVM, tx *types.Transaction) error {
	rules, chain := evm.GetRules(), evm.ChainConfig().ChainID
	setsCode := tx.Type() == types.SetCodeTxType
	switch {
	case tx.Type() > types.DynamicFeeTxType && (!setsCode || !rules.IsPrague):
		return invalidf("transaction type not supported: %d", tx.Type())
	case setsCode && len(tx.SetCodeAuthorizations()) == 0:
		return invalidf("invalid transaction: it has no authorization")
	case tx.Protected() && tx.ChainId().Cmp(chain) != 0:
		return invalidf("invalid chain id: this is chain %d", chain)
	case tx.Nonce() == math.MaxUint64:
		return invalidf("nonce has max value")
	case rules.IsOsaka && tx.Gas() > params.MaxTxGas:
		return invalidf("transaction gas limit too high: the fork allows %d", params.MaxTxGas)
	}
	return nil
}

// recipient returns nil for a message that creates a contract.
func (m *message) recipient() *common.Address {
	if m.Creates {
		return nil
	}
	return (*common.Address)(&m.To)
}

// fixedGas returns a message's intrinsic gas, and the floor on its total gas from EIP-7623.
func (m *message) fixedGas(rules params.Rules) (intrinsic, floor uint64) {
	size, zeros := uint64(len(m.Data)), uint64(bytes.Count(m.Data, []byte{0}))
	intrinsic = params.TxGas
	if m.Creates {
		intrinsic = params.TxGasContractCreation + (size+31)/32*params.InitCodeWordGas
	}
	intrinsic += zeros*params.TxDataZeroGas + (size-zeros)*params.TxDataNonZeroGasEIP2028
	intrinsic += uint64(len(m.accesses)) * params.TxAccessListAddressGas
	intrinsic += uint64(m.accesses.StorageKeys()) * params.TxAccessListStorageKeyGas
	intrinsic += uint64(len(m.authorizations)) * params.CallNewAccountGas

	if rules.IsPrague {
		floor = params.TxGas + (zeros+(size-zeros)*params.TxTokenPerNonZeroByte)*params.TxCostFloorPerToken
	}
	return intrinsic, floor
}
