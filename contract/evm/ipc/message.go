// Package ipc connects aergo to the separate program that runs the Ethereum Virtual Machine. It finds and
// starts that program, and implements both ends of the protocol.
//
// aergo sends a Job. The machine requests the state that it needs from its Host, one request at a time, and
// finishes with a Result. It keeps no state between jobs that could affect a result. Each process serves one
// call at a time.
//
// The package neither interprets bytecode nor stores accounts.
package ipc

// Program is the name of the executable that contains the virtual machine.
const Program = "aergo-evm"

// greeting is the first line that the EVM process writes. Its version number must change whenever the
// protocol changes, or the result of any execution changes.
const greeting = Program + " 1\n"

type (
	// Address is an account's address.
	Address = [20]byte
	// Word is a hash or a big-endian number.
	Word = [32]byte
)

// Host is the ledger as a running EVM execution ([Job]) sees it. An error from any method ends the execution.
type Host interface {
	// Admit is the first method that is called on the Host for every [Job], a request to run an Ethereum
	// message. If the message may run, Admit returns the accounts of the sender and the recipient.
	Admit(m *Admission) ([2]Account, error)
	// Account returns an account, or the zero Account if it does not exist.
	Account(a Address) (Account, error)
	// Code returns the code of an account that has been read.
	Code(hash Word) ([]byte, error)
	// Slot returns a word of an account's storage.
	Slot(a Address, key Word) (Word, error)
	// Call applies the changes in c, and then calls a contract in another language.
	Call(c *Outcall) (CallResult, error)
	// Undo rolls back the most recent Call that has not been undone yet, including its changes.
	Undo() error
}

// Job asks the virtual machine to execute one Ethereum transaction or call.
type Job struct {
	Chain
	// Signed is a signed transaction in Ethereum's encoding. If it is empty, the EVM runs the field Message
	// instead, and charges no fee.
	Signed []byte
	Message
	// IsCall is set if the message is not a transaction. It then uses no nonce, and the address of a new
	// contract is derived from Salt, as with CREATE2.
	IsCall bool
	Salt   Word
	// IsInner is set if this Job runs inside another Job, which is waiting for its result. Transient is then
	// the outer Job's transient storage, in any order.
	IsInner   bool
	Transient []Slot
}

// Chain holds the chain parameters and the block context in which a [Job] runs.
type Chain struct {
	Fork         string
	ID, GasLimit uint64
	HasFees      bool // if false, gas is free, whatever a transaction offers
	BaseFee      uint64
	Coinbase     Address
	Number       uint64
	Seconds      uint64 // since the Unix epoch
	Parent       Word
}

// Route is the sender and the recipient of a message.
type Route struct {
	Sender, To Address
	Creates    bool // the message creates a contract, and has no recipient
}

// Message is an unsigned call or contract creation.
type Message struct {
	Route
	Value Word
	Gas   uint64
	Data  []byte
}

// Admission describes an Ethereum message to the ledger ([Host]) before the EVM runs the message, so that the
// ledger can decide whether it may run.
type Admission struct {
	Route
	Gas   uint64
	Nonce uint64 // set only for a signed transaction
}

// Account is an account without its code and its storage.
type Account struct {
	Balance  Word
	Nonce    uint64
	CodeHash Word // zero if the account has no code
}

// Changes holds the changes that a running Ethereum message ([Job]) has made since it began, or since its
// last call of a contract in another language ([Outcall]).
type Changes struct {
	Accounts []AccountChange
	Slots    []Slot
	Logs     []Log
}

// AccountChange is the new state of an account.
type AccountChange struct {
	Address Address
	Account
	Code        []byte // set if the code is new
	IsDestroyed bool   // the account and its storage are deleted
}

// Slot is a word of an account's storage.
type Slot struct {
	Address    Address
	Key, Value Word
}

// Log is an event of a contract.
type Log struct {
	Address Address
	Topics  []Word
	Data    []byte
}

// Outcall is a call of the bridge, the account through which the EVM reaches contracts in other languages.
type Outcall struct {
	Changes
	Transient []Slot
	Caller    Address
	Input     []byte
	Gas       uint64 // gas available to the call
}

// CallResult is the outcome of a call.
type CallResult struct {
	Failure string // empty on success
	Output  []byte // return data or revert data
	Gas     uint64 // gas used, before refunds
}

// Result is the outcome of running an Ethereum message ([Job]).
type Result struct {
	Refusal string // why the message is invalid, in which case only Gas is meaningful
	CallResult
	Refund  uint64 // gas to refund
	Created Address
	Changes
}

// The EVM failure messages that the host process tells apart. Each of these texts is stored in blocks.
const (
	Reverted  = "execution reverted"
	OutOfGas  = "out of gas"
	Collision = "contract address collision"
)

// The selectors of the functions through which Solidity calls contracts in other languages. Both take (string
// signature, bytes arguments).
const (
	RunSelector  = "\xb5\x3a\xd8\x0f"
	ReadSelector = "\x84\x1d\x0e\xd7"
)
