package consensus

import (
	"aergo/repo/key"
	"aergo/repo/object"
)

// Engine is the consensus engine of one node. It is not safe for concurrent use.
type Engine interface {
	// Step handles one input and returns the resulting outputs, in the order in which the driver must carry
	// them out. It ignores invalid messages from peers.
	Step(Input) []Output
	// Status returns the head and the last final block.
	Status() Status
	// Records returns a compact list of records from which Protocol.NewEngine restores this engine. The
	// driver may atomically replace all earlier records with it. The list begins with a RecordState, and
	// includes the vote state of this node's delegate.
	Records() []Record
	// State returns the encoded engine state after a block, which must be the head or another block that the
	// engine may still build on. For other blocks it returns false. All nodes compute the same state, and the
	// validity of the next block depends on nothing else.
	State(block object.Hash) ([]byte, bool)
	// Body returns the body that a block on top of parent must have. Some operations, such as convictions for
	// double signing, can be verified only by the engine. The result keeps the valid operations of that kind
	// from the given body, and adds the operations that follow from c, the block's change to the electorate.
	// A producer puts the result into its block. A validator passes in the body of the block that it checks,
	// and compares the result with that body. parent must be a block for which State returns true.
	Body(parent object.Hash, body []byte, c Change) []byte
	// Turn returns the delegates at the block with the valid header h, and the turns to make a block that
	// delegates have missed before that block. The block need not have been built yet. Turn returns false if
	// the engine can no longer build on the block's parent. All nodes get the same result.
	Turn(h *Header) (Turn, bool)
	// Producers returns the producers of n slots starting at fromSlot, as far as the head determines them. If
	// the head is in that slot or later, the list starts after the head.
	Producers(fromSlot uint64, n int) []key.Public
	// View returns the proposer schedule and the election, for display.
	View() View
}

// Status is the head and the last final block of an engine.
type Status struct {
	Head        object.Hash // block that the next block is built on
	HeadHeight  uint64
	HeadSlot    uint64
	Final       object.Hash // last final block; never reverted
	FinalHeight uint64
}

// Turn describes the delegates at a block, and the turns that they missed before it. The block's header does
// not state these facts. The caller must not modify the lists.
type Turn struct {
	Delegates []key.Public // the delegates that take turns at the block, ascending
	Elected   []key.Public // the delegates once all handovers up to the block's parent are complete, ascending
	Missed    []Miss       // turns that were missed between the parent and the block, oldest first
	Jailed    []key.Public // the delegates that the engine has convicted up to the parent, ascending
	Credited  key.Public   // the delegate for whom the block counts; zero for its producer
}

// Miss is a turn in which a delegate produced no block although a block was needed.
type Miss struct {
	Delegate key.Public
	Slot     uint64
}

// Signer signs for one delegate. key.Private implements it.
type Signer interface {
	Public() key.Public
	Sign(d key.Domain, lineage, id object.Hash) key.Signature
}

// Verifier verifies a signature. *key.Cache implements it.
type Verifier interface {
	Verify(pub key.Public, d key.Domain, lineage, id object.Hash, sig key.Signature) error
}

// Peer is the number by which the driver identifies another node to the engine. Peer 0 is Everyone.
type Peer uint32

// Everyone addresses a message to all other nodes.
const Everyone Peer = 0

// Input is an event for an engine.
type Input interface{ input() }

// Tick gives the engine the time, in milliseconds since 1970. A driver sends at least four ticks per slot.
type Tick struct{ NowMillis uint64 }

// Delivery delivers a message from a peer. The message is untrusted, and the engine verifies it.
type Delivery struct {
	From    Peer
	Message Message
}

// SyncResult reports that all writes up to and including the numbered write are durable.
type SyncResult struct{ Write uint64 }

// BuildResult answers a Produce. Raw is the encoding of Produce.Header with Content and Operations filled in;
// Operations is the hash of Body. The engine retains both slices.
type BuildResult struct{ Raw, Body []byte }

// Work tells an engine whether this node has work for a block. It applies to engines that make a block as
// soon as there is work (Genesis.Prompt). The engine forgets the work when it asks for a block and when a
// block becomes final, so the code that drives the engine must then report any remaining work again.
type Work struct {
	NowMillis uint64
	Waits     bool // some work may need a block; unless Own is set, the other delegates have it too
	Own       bool // some of the work can only go into a block that this node produces
}

// ExecuteResult is the answer to an [Execute] request. It says whether the content of the block is valid.
type ExecuteResult struct {
	ID    object.Hash
	Valid bool
}

func (Tick) input()          {}
func (Delivery) input()      {}
func (SyncResult) input()    {}
func (BuildResult) input()   {}
func (ExecuteResult) input() {}
func (Work) input()          {}

// Output is a request or a decision of an engine.
type Output interface{ output() }

// Write asks the driver to append a record. Writes are numbered from 1 and become durable in order, so a
// crash loses at most a suffix of the unsynced writes. The driver syncs promptly and answers with SyncResult.
type Write struct {
	Number uint64
	Record Record
}

// Send asks the driver to send a message. The message may be lost, delayed or duplicated.
type Send struct {
	To      Peer
	Message Message
}

// Produce asks the driver to build this node's block for the current slot. The driver answers with
// BuildResult before the slot ends, or not at all.
//
// The driver fills in Content and Operations of Header, and changes nothing else. Operations is the HashBody
// of Engine.Body. Without work the driver builds an idle block, which has a zero Content and serves only to
// vote, or it may skip the block if Rests is set.
//
// An engine with Genesis.Prompt always gets an answer, however late. An empty BuildResult means no block.
type Produce struct {
	Header Header
	Body   []byte // operations that the engine wants in the block; may be empty
	Rests  bool   // no block is needed if there is no work
}

// Execute asks the driver to validate the content of a block whose parent is known to be valid. The block
// cannot become the head until the driver has answered with ExecuteResult.
type Execute struct{ Block *Block }

// HeadEvent announces the new head. It may be on another fork than the old head, and always descends from the
// last final block.
type HeadEvent struct {
	ID     object.Hash
	Height uint64
}

// FinalityEvent announces that a block and all its ancestors are final.
type FinalityEvent struct {
	ID     object.Hash
	Height uint64
}

// ConvictionEvent reports a delegate that has signed two contradicting headers.
type ConvictionEvent struct{ Evidence Evidence }

// CertificateEvent reports the complete certificate of a final block.
type CertificateEvent struct {
	Certificate *Certificate
	Delegates   []key.Public // the delegate set that the certificate names, ascending
}

// Renew asks the driver to register a new hash chain for this node's delegate in the Directory, because the
// current chain is nearly used up. The engine repeats the request until the chain is registered.
type Renew struct{ Anchor object.Hash }

func (Write) output()            {}
func (Send) output()             {}
func (Produce) output()          {}
func (Execute) output()          {}
func (HeadEvent) output()        {}
func (FinalityEvent) output()    {}
func (ConvictionEvent) output()  {}
func (CertificateEvent) output() {}
func (Renew) output()            {}

// Message is a message between engines. An engine wraps messages in formats of its own in a Note.
type Message interface{ message() }

// Announce is a message that sends blocks to another engine. Each block in it comes before its children.
type Announce struct{ Blocks []*Block }

// Want requests a block and the ancestors that the sender lacks. The answer is an Announce with as many of
// the blocks as fit, lowest first.
type Want struct {
	ID   object.Hash
	Have []object.Hash // blocks that the sender has, newest first, at growing distances
}

// PeerStatus announces the sender's head and final height. Nodes send it periodically, so that a peer that
// has lost messages notices that it is behind.
type PeerStatus struct {
	Head  object.Hash
	Final uint64       // height of the last final block
	Vote  *Attestation // a recent attestation by the sender; may be nil
}

// Attestation is one delegate's signature on a final block. A quorum of attestations forms a Certificate.
type Attestation struct {
	Height    uint64
	ID        object.Hash
	Delegates object.Hash // HashKeys of the set that made the block final
	Signer    key.Public
	Signature key.Signature
}

// Accuse carries evidence that a delegate has signed conflicting headers.
type Accuse struct{ Evidence Evidence }

func (Announce) message()    {}
func (Want) message()        {}
func (PeerStatus) message()  {}
func (Attestation) message() {}
func (Accuse) message()      {}
func (Note) message()        {}
