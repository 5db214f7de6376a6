package consensus

import (
	"aergo/repo/key"
	"aergo/repo/object"
)

// Engine is the consensus engine of one node. It is not safe for concurrent use.
type Engine interface {
	// Step handles one input and returns the outputs that follow from it, in the order in which the
	// driver carries them out. It ignores invalid messages of other nodes.
	Step(Input) []Output
	// Status returns the head and the last final block.
	Status() Status
	// Records returns records from which Protocol.NewEngine makes an engine like this one. They can
	// replace all earlier records in one atomic write. The first one is a RecordState, and the promises
	// of this node's delegate are among them.
	Records() []Record
	// State returns the encoded state of the engine after a block: the head, or another block that the
	// engine may still build on. It is false for any other block. The validity of the next block depends
	// on this state alone, and all nodes compute the same one.
	State(block object.Hash) ([]byte, bool)
	// Body returns the operations on delegates that the next block must contain: those in a given body
	// that only the engine can verify, and those that follow from a change of the electorate. Producers
	// make their blocks with it; other nodes call it with the body of the block and compare. The parent
	// must be a block that State knows.
	Body(parent object.Hash, body []byte, c Change) []byte
	// Producers returns the producers of n slots from one on, as far as the head determines them. If the
	// head is in a later slot, it begins after that.
	Producers(fromSlot uint64, n int) []key.Public
	// View returns the proposer schedule and the election, for people.
	View() View
}

// Status is the head and the last final block of an engine.
type Status struct {
	Head        object.Hash // block that the next one is built on
	HeadHeight  uint64
	HeadSlot    uint64
	Final       object.Hash // never taken back
	FinalHeight uint64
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

// Peer is the driver's number for another node. Peer 0 is Everyone.
type Peer uint32

// Everyone addresses a message to all other nodes.
const Everyone Peer = 0

// Input is an event for an engine.
type Input interface{ input() }

// Tick is the time, in milliseconds since 1970. A driver sends at least four in each slot.
type Tick struct{ NowMillis uint64 }

// Received is a message from another node. The engine verifies all of it.
type Received struct {
	From    Peer
	Message Message
}

// Synced says that all writes up to a number survive a crash.
type Synced struct{ Write uint64 }

// Built answers a Produce. Raw is the encoding of Produce.Header with Content and Operations filled in;
// Operations is the hash of Body. The engine keeps both slices.
type Built struct{ Raw, Body []byte }

// Work tells a prompt engine what waits for a block at this node. The engine forgets it when it asks for a
// block and when one is final; the driver then tells it again what is left.
type Work struct {
	NowMillis uint64
	Waits     bool // something may need a block; the other delegates have been sent it, unless it is Own
	Own       bool // something can only be in a block that this node produces
}

// Executed answers an Execute.
type Executed struct {
	ID    object.Hash
	Valid bool
}

func (Tick) input()     {}
func (Received) input() {}
func (Synced) input()   {}
func (Built) input()    {}
func (Executed) input() {}
func (Work) input()     {}

// Output is a request or a decision of an engine.
type Output interface{ output() }

// Write asks to append a record. Writes are numbered from 1 and survive in order: a crash may lose
// the last ones, if they were not synced. The driver syncs soon and answers with Synced.
type Write struct {
	Number uint64
	Record Record
}

// Send asks to send a message. It may be lost, delayed or doubled.
type Send struct {
	To      Peer
	Message Message
}

// Produce asks this node's delegate for a block in the current slot. The driver answers with Built
// before the slot ends, or not at all.
//
// The driver fills in Content and Operations of Header, and changes nothing else. Operations is
// HashBody of Engine.Body. If there is no work, the driver answers with an idle block, which only
// votes: its Content is zero. If Rests is true it need not answer then.
//
// A prompt engine (Genesis.Prompt) always gets an answer, however long it takes: an empty Built for no block.
type Produce struct {
	Header Header
	Body   []byte // operations that the engine wants in the block; may be empty
	Rests  bool   // no block is needed if there is no work
}

// Execute asks to validate the content of a block. The parent's content was found valid before. The block
// cannot become the head until the driver has answered with Executed.
type Execute struct{ Block *Block }

// HeadChanged announces the new head. It may be on another fork than the old one, and always
// descends from the last final block.
type HeadChanged struct {
	ID     object.Hash
	Height uint64
}

// Finalised says that a block and all its ancestors are final.
type Finalised struct {
	ID     object.Hash
	Height uint64
}

// Convicted reports a delegate that has signed two contradicting headers.
type Convicted struct{ Evidence Evidence }

// Certified reports the complete certificate of a final block.
type Certified struct {
	Certificate *Certificate
	Delegates   []key.Public // set that the certificate names, ascending
}

// Renew asks to register another hash chain for this node's delegate in the Directory, because few values
// are left in the current one. The engine repeats it until that has happened.
type Renew struct{ Anchor object.Hash }

func (Write) output()       {}
func (Send) output()        {}
func (Produce) output()     {}
func (Execute) output()     {}
func (HeadChanged) output() {}
func (Finalised) output()   {}
func (Convicted) output()   {}
func (Certified) output()   {}
func (Renew) output()       {}

// Message is a message between engines. An engine that needs others than these has them in a Note.
type Message interface{ message() }

// Announce contains blocks, parents before children.
type Announce struct{ Blocks []*Block }

// Want asks for a block and its ancestors that the sender lacks. The answer is an Announce with as
// many as fit, lowest first.
type Want struct {
	ID   object.Hash
	Have []object.Hash // blocks that the sender has, newest first, with growing distances
}

// Standing is the sender's head and final height. Nodes repeat it, so that lost messages do no harm.
type Standing struct {
	Head  object.Hash
	Final uint64       // height
	Vote  *Attestation // one of the sender's newest; nil if none
}

// Attestation is one delegate's signature under a final block. A quorum of attestations makes a
// Certificate.
type Attestation struct {
	Height    uint64
	ID        object.Hash
	Delegates object.Hash // HashKeys of the set that made the block final
	Signer    key.Public
	Signature key.Signature
}

// Accuse contains evidence against a delegate.
type Accuse struct{ Evidence Evidence }

func (Announce) message()    {}
func (Want) message()        {}
func (Standing) message()    {}
func (Attestation) message() {}
func (Accuse) message()      {}
func (Note) message()        {}
