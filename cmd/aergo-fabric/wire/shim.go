package wire

// MessageType is the type of a Message.
type MessageType int32

// The message types that aergo-fabric supports.
const (
	Register        MessageType = 1
	Registered      MessageType = 2
	Ready           MessageType = 4
	Invoke          MessageType = 5 // TRANSACTION in Fabric
	Completed       MessageType = 6
	Error           MessageType = 7
	GetState        MessageType = 8
	PutState        MessageType = 9
	DeleteState     MessageType = 10
	InvokeChaincode MessageType = 11
	Reply           MessageType = 13 // RESPONSE in Fabric
	GetRange        MessageType = 14
	GetQueryResult  MessageType = 15
	QueryNext       MessageType = 16
	QueryClose      MessageType = 17
	KeepAlive       MessageType = 18
	GetHistory      MessageType = 19
	GetMetadata     MessageType = 20
	PutMetadata     MessageType = 21
	GetPrivateHash  MessageType = 22
	PurgePrivate    MessageType = 23
	WriteBatch      MessageType = 24
	GetMultiple     MessageType = 25
)

// Message is exchanged between a peer and chaincode. Type determines the format of Payload.
type Message struct {
	Type     MessageType    `pb:"1"`
	Payload  []byte         `pb:"3"`
	TxID     string         `pb:"4"`
	Proposal *SignedMessage `pb:"5"`
	Event    *Event         `pb:"6"`
	Channel  string         `pb:"7"`
}

// Capabilities is the payload of Ready. Newer shims send WriteBatch and GetMultiple if the peer offers them.
type Capabilities struct {
	HasWriteBatch  bool   `pb:"1"`
	MaxWriteBatch  uint32 `pb:"2"`
	HasGetMultiple bool   `pb:"3"`
	MaxGetMultiple uint32 `pb:"4"`
}

// KeyRequest asks to read or delete a key, or for its history.
type KeyRequest struct {
	Key        string `pb:"1"`
	Collection string `pb:"2"`
}

// KeysRequest asks to read several keys.
type KeysRequest struct {
	Keys       []string `pb:"1"`
	Collection string   `pb:"2"`
}

// KeysResponse has a value for each key of a KeysRequest. The value of a missing key is empty.
type KeysResponse struct {
	Values [][]byte `pb:"1"`
}

// BatchRequest asks for several writes, in their order.
type BatchRequest struct {
	Writes []Write `pb:"1"`
}

// Write asks to write a key. Type is set only in a [BatchRequest], and holds the type of the
// message that would carry this write if it were sent by itself.
type Write struct {
	Key        string      `pb:"1"`
	Value      []byte      `pb:"2"`
	Collection string      `pb:"3"`
	Type       MessageType `pb:"5"`
}

// QueryRequest asks for the results of a query in CouchDB's language.
type QueryRequest struct {
	Query      string `pb:"1"`
	Collection string `pb:"2"`
	Page       Page   `pb:"3"`
}

// RangeRequest asks for the keys in [Start, Stop). An empty Stop means no upper bound.
type RangeRequest struct {
	Start      string `pb:"1"`
	Stop       string `pb:"2"`
	Collection string `pb:"3"`
	Page       Page   `pb:"4"`
}

// Page has the wanted size of a page in a request, and its real size in a response.
type Page struct {
	Size     int32  `pb:"1" zero:"send"` // the Node.js shim treats an empty message as missing
	Bookmark string `pb:"2"`
}

// IteratorRequest asks to continue or close an iterator.
type IteratorRequest struct {
	ID string `pb:"1"`
}

// QueryResponse has the next results of an iterator.
type QueryResponse struct {
	Results []QueryResult `pb:"1"`
	HasMore bool          `pb:"2"`
	ID      string        `pb:"3"`
	Page    *Page         `pb:"4"`
}

// QueryResult is an encoded KeyValue or KeyChange.
type QueryResult struct {
	Data []byte `pb:"1"`
}

// KeyValue is a result of a range or a query.
type KeyValue struct {
	Chaincode string `pb:"1"`
	Key       string `pb:"2"`
	Value     []byte `pb:"3"`
}

// KeyChange is one result of a history query.
type KeyChange struct {
	TxID     string     `pb:"1"`
	Value    []byte     `pb:"2"`
	Time     *Timestamp `pb:"3"`
	IsDelete bool       `pb:"4"`
}
