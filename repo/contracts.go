package repo

import (
	"context"

	"aergo/contract/resolver"
	"aergo/ops/contracts"
)

type (
	contractService = contracts.Service
	// Contract is a resolver or a program, and MergeLogic the resolver that decides a branch's conflicts.
	Contract   = contracts.Contract
	MergeLogic = contracts.MergeLogic
	// CallRequest asks for a call, EventsRequest for events, and TracedEvent is one with its call.
	CallRequest   = contracts.CallRequest
	EventsRequest = contracts.EventsRequest
	TracedEvent   = contracts.TracedEvent
)

// MaxContractBytes bounds the source of a contract.
const MaxContractBytes = contracts.MaxBytes

// ErrNoContract says that no contract or built-in merge logic has the given name.
var ErrNoContract = contracts.ErrNoContract

// CompileContract compiles a contract, and returns the results of the test cases in its comments.
func CompileContract(ctx context.Context, source []byte) ([]resolver.Tried, error) {
	return contracts.Compile(ctx, source)
}
