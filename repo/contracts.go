package repo

import "aergo/ops/contracts"

type (
	contractService = contracts.Service
	// Contract is code that is stored in a repository: a resolver, which resolves merge conflicts, or a
	// program with functions to call.
	Contract = contracts.Contract
	// MergeLogic is the program that resolves the conflicts of a branch.
	MergeLogic = contracts.MergeLogic
	// CallRequest asks for a call of a contract's function.
	CallRequest = contracts.CallRequest
	// EventsRequest selects the events that contracts have emitted.
	EventsRequest = contracts.EventsRequest
	// TracedEvent is an event with the transaction and block that emitted it.
	TracedEvent = contracts.TracedEvent
)

// MaxContractBytes bounds the source of a contract.
const MaxContractBytes = contracts.MaxBytes

// ErrNoContract says that no contract or built-in merge logic has the given name.
var ErrNoContract = contracts.ErrNoContract
