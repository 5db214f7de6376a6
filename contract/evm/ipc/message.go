// Package ipc connects aergo to the separate program that runs the Ethereum Virtual Machine. It finds and
// starts that program, and implements both ends of the protocol.
//
// aergo sends a Job. The machine requests the state that it needs from its Host, one request at a time, and
// finishes with a Result. It keeps no state between jobs that could affect a result. Each process serves one
// call at a time.
//
// The package neither interprets bytecode nor stores accounts.
package ipc

// Program is the name of the program that has the machine.
const Program = "aergo-evm"

// greeting is the first thing that the machine says. Its number changes with the messages, and with whatever
// a job comes to.
const greeting = Program + " 1\n"

type (
	// Address is an account's address.
	Address = [20]byte
	// Word is a hash, or a number with its highest byte first.
	Word = [32]byte
)

// Host is what a running job can ask of the ledger. An error ends the job.
type Host interface {
	// Admit comes first. It returns the accounts of the sender and of the recipient, if the message may run.
	Admit(m *Admission) ([2]Account, error)
	// Account returns an account; zeros if there is none.
	Account(a Address) (Account, error)
	// Code returns the code of an account that has been read.
	Code(hash Word) ([]byte, error)
	// Slot returns a word of an account's storage.
	Slot(a Address, key Word) (Word, error)
	// Call makes changes, and then calls a contract of another language.
	Call(c *Outcall) (CallResult, error)
	// Undo takes back the last Call that is not taken back yet, with its changes.
	Undo() error
}

// Job is a message to run.
type Job struct {
	Chain
	// Signed is a transaction as Ethereum encodes it. If there is none, the job runs Message and charges no
	// fee.
	Signed []byte
	Message
	// IsCall says that the message is no transaction: it uses no nonce, and it creates by Salt, as CREATE2
	// does.
	IsCall bool
	Salt   Word
	// IsInner says that another job waits for this one. Transient is its transient storage, in any order.
	IsInner   bool
	Transient []Slot
}

// Chain is the rules and the block of a job.
type Chain struct {
	Fork         string
	ID, GasLimit uint64
	HasFees      bool // else gas is free, whatever a transaction offers
	BaseFee      uint64
	Coinbase     Address
	Number       uint64
	Seconds      uint64 // since the Unix epoch
	Parent       Word
}

// Route is who sends a message to whom.
type Route struct {
	Sender, To Address
	Creates    bool // a contract, so that there is no recipient
}

// Message is what a sender asks for.
type Message struct {
	Route
	Value Word
	Gas   uint64
	Data  []byte
}

// Admission is what a host has to know of a message before it runs.
type Admission struct {
	Route
	Gas   uint64
	Nonce uint64 // of a signed transaction
}

// Account is an account without its code and its storage.
type Account struct {
	Balance  Word
	Nonce    uint64
	CodeHash Word // zeros without code
}

// Changes is what a job has done since it began, or since its last Outcall.
type Changes struct {
	Accounts []AccountChange
	Slots    []Slot
	Logs     []Log
}

// AccountChange is what has become of an account.
type AccountChange struct {
	Address Address
	Account
	Code        []byte // if it is new
	IsDestroyed bool   // with its storage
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

// Outcall is a call of the bridge, the account by which contracts of other languages are reached.
type Outcall struct {
	Changes
	Transient []Slot
	Caller    Address
	Input     []byte
	Gas       uint64 // that it may use
}

// CallResult is how a call has ended.
type CallResult struct {
	Failure string // empty if it has succeeded
	Output  []byte // what it has returned, or reverted with
	Gas     uint64 // that it has used, before refunds
}

// Result is what a job has come to.
type Result struct {
	Refusal string // why the message is invalid, so that only its gas counts; empty if it is valid
	CallResult
	Refund  uint64 // of the gas
	Created Address
	Changes
}

// Failures that a host distinguishes. All are stored in blocks.
const (
	Reverted  = "execution reverted"
	OutOfGas  = "out of gas"
	Collision = "contract address collision"
)

// The bridge's functions, by the first four bytes of their input. Both take (string signature, bytes
// arguments).
const (
	RunSelector  = "\xb5\x3a\xd8\x0f"
	ReadSelector = "\x84\x1d\x0e\xd7"
)
