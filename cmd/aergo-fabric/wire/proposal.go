package wire

// EndorserTransaction is the value of a ChannelHeader's type that marks a message as a chaincode transaction.
const EndorserTransaction = 3

// The statuses of a Response. Any status of StatusRefused or above is a failure.
const (
	StatusOK      = 200
	StatusRefused = 400
	StatusError   = 500
)

// Timestamp is a time since 1970.
type Timestamp struct {
	Seconds int64 `pb:"1"`
	Nanos   int32 `pb:"2"`
}

// Identity is a client or an endorser. A client's certificate is in PEM.
type Identity struct {
	MSP         string `pb:"1"`
	Certificate []byte `pb:"2"`
}

// SignedMessage is an encoded message with its author's signature: a Proposal, a Payload, a
// CommitStatusRequest or an EventsRequest.
type SignedMessage struct {
	Message   []byte `pb:"1"`
	Signature []byte `pb:"2"`
}

// Proposal asks endorsers to run chaincode.
type Proposal struct {
	Header  Header          `pb:"1"`
	Payload ProposalPayload `pb:"2"`
}

// Header identifies the channel and the sender of a proposal or transaction.
type Header struct {
	Channel   ChannelHeader   `pb:"1"`
	Signature SignatureHeader `pb:"2"`
}

// ChannelHeader names a transaction and its channel.
type ChannelHeader struct {
	Type      int32           `pb:"1"`
	Time      Timestamp       `pb:"3"`
	Channel   string          `pb:"4"`
	TxID      string          `pb:"5"`
	Extension HeaderExtension `pb:"7"`
}

// HeaderExtension names the chaincode of a proposal.
type HeaderExtension struct {
	Chaincode ChaincodeID `pb:"2"`
}

// SignatureHeader holds a client's encoded Identity and a nonce. The hash of the two is the transaction's ID.
type SignatureHeader struct {
	Creator []byte `pb:"1"`
	Nonce   []byte `pb:"2"`
}

// ProposalPayload holds the arguments of a proposal. The transient data is omitted: chaincode decodes it from
// the proposal itself.
type ProposalPayload struct {
	Invocation Invocation `pb:"1"`
}

// Invocation wraps a ChaincodeSpec.
type Invocation struct {
	Spec ChaincodeSpec `pb:"1"`
}

// ChaincodeSpec is a call of chaincode.
type ChaincodeSpec struct {
	Chaincode ChaincodeID `pb:"2"`
	Input     Input       `pb:"3"`
}

// ChaincodeID names chaincode.
type ChaincodeID struct {
	Name string `pb:"2"`
}

// Input has the function's name and its arguments.
type Input struct {
	Args   [][]byte `pb:"1"`
	IsInit bool     `pb:"3"`
}

// Response is the result of chaincode.
type Response struct {
	Status  int32  `pb:"1"`
	Message string `pb:"2"`
	Payload []byte `pb:"3"`
}

// ProposalResponse is an endorser's answer to a proposal.
type ProposalResponse struct {
	Response    Response        `pb:"4"`
	Payload     ResponsePayload `pb:"5"`
	Endorsement Endorsement     `pb:"6"`
}

// ResponsePayload wraps a ChaincodeAction.
type ResponsePayload struct {
	Action ChaincodeAction `pb:"2"`
}

// ChaincodeAction has the effects and the result of chaincode. Results is opaque to clients.
type ChaincodeAction struct {
	Results  []byte   `pb:"1"`
	Response Response `pb:"3"`
}

// Endorsement is an endorser's signature.
type Endorsement struct {
	Endorser  []byte `pb:"1"`
	Signature []byte `pb:"2"`
}

// Payload is the part of an endorsed transaction that its client signs.
type Payload struct {
	Header      Header      `pb:"1"`
	Transaction Transaction `pb:"2"`
}

// Transaction is the content of a [Payload] that submits a Fabric transaction: the results of chaincode
// calls, with their endorsers' signatures.
type Transaction struct {
	Actions []TransactionAction `pb:"1"`
}

// TransactionAction wraps an ActionPayload.
type TransactionAction struct {
	Payload ActionPayload `pb:"2"`
}

// ActionPayload wraps an EndorsedAction.
type ActionPayload struct {
	Action EndorsedAction `pb:"2"`
}

// EndorsedAction is the result of running a chaincode, with the endorsers' signatures on that result.
type EndorsedAction struct {
	Payload      ResponsePayload `pb:"1"`
	Endorsements []Endorsement   `pb:"2"`
}
