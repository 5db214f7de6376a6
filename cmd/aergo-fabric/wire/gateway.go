package wire

// ValidationCode is the outcome of a transaction.
type ValidationCode int32

// Fabric's validation codes for the outcomes that a transaction can have in aergo.
const (
	Valid            ValidationCode = 0
	DuplicateTxID    ValidationCode = 9
	PolicyFailure    ValidationCode = 10
	ReadConflict     ValidationCode = 11
	PhantomRead      ValidationCode = 12
	InvalidOtherwise ValidationCode = 255
)

// Request is the request of the methods Evaluate, Endorse and Submit. It carries a signed [Proposal] for the
// first two, and a signed [Payload] for Submit.
type Request struct {
	Signed        SignedMessage `pb:"3"`
	Organizations []string      `pb:"4"` // the organizations that should run the proposal; empty for any
}

// EvaluateResponse has the result of chaincode.
type EvaluateResponse struct {
	Result Response `pb:"1"`
}

// EndorseResponse has a Payload for the client to sign.
type EndorseResponse struct {
	Prepared SignedMessage `pb:"1"`
}

// Empty is a message without fields. It is the response of Submit, and the type of fields whose mere presence
// selects an option.
type Empty struct{}

// CommitStatusRequest asks for the outcome of a transaction.
type CommitStatusRequest struct {
	TxID     string `pb:"1"`
	Channel  string `pb:"2"`
	Identity []byte `pb:"3"`
}

// CommitStatusResponse has the outcome of a transaction.
type CommitStatusResponse struct {
	Code   ValidationCode `pb:"1"`
	Height uint64         `pb:"2"`
}

// EventsRequest asks for the events of chaincode.
type EventsRequest struct {
	Channel   string   `pb:"1"`
	Chaincode string   `pb:"2"`
	Identity  []byte   `pb:"3"`
	Start     Position `pb:"4"`
	AfterTx   string   `pb:"5"`
}

// Position is the block at which a stream of events begins. If no field is set, the stream begins at the next
// block.
type Position struct {
	Newest    *Empty  `pb:"1"`
	Oldest    *Empty  `pb:"2"`
	Specified *Height `pb:"3"`
}

// Height is the number of a block.
type Height struct {
	Number uint64 `pb:"1"`
}

// EventsResponse has events of one block.
type EventsResponse struct {
	Events []Event `pb:"1"`
	Height uint64  `pb:"2"`
}

// Event is the event of a transaction.
type Event struct {
	Chaincode string `pb:"1"`
	TxID      string `pb:"2"`
	Name      string `pb:"3"`
	Payload   []byte `pb:"4"`
}

// ErrorDetail says why an endorser has failed.
type ErrorDetail struct {
	Address string `pb:"1"`
	Message string `pb:"3"`
}
