package transfer

import (
	"fmt"
	"strings"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Limits of messages. Exceeding one violates the protocol.
const (
	maxWant    = 512     // objects in one want
	maxAhead   = 16      // requests that may be unanswered at a time
	maxHistory = 4 << 10 // blocks in one answer to a history
	maxFiles   = 1 << 14 // files in one bring
	maxHeads   = 64      // heads in one history

	maxDownloadHeads = 1 << 16 // heads in one download
	maxRefs          = 1 << 18 // branches, or tags, in one list
	maxTextBytes     = 4 << 10
	maxCodeBytes     = 64
	maxPathBytes     = 8 * (ref.NameMaxBytes + 1)
)

// Message numbers. A number is never reused: 4 and 25 belong to earlier versions.
const (
	numberHello   = 0
	numberWelcome = 1
	numberRefusal = 2
	numberList    = 3
	numberHistory = 5
	numberBlocks  = 6
	numberWant    = 7
	numberObjects = 8
	numberMerge   = 9
	numberWorking = 10
	numberMerged  = 11

	numberSubmit    = 12
	numberFollow    = 13
	numberSubmitted = 14

	numberAttest   = 15
	numberAttested = 16

	numberDownload = 17
	numberFrames   = 18

	numberBring   = 19
	numberBrought = 20

	numberCreate  = 21
	numberCreated = 22

	numberWatch    = 23
	numberAncestor = 24

	numberManage   = 26
	numberManaged  = 27
	numberIdentify = 28
	numberIdentity = 29
	numberLink     = 30
	numberLinked   = 31
	numberWarrant  = 32

	numberInvite  = 33
	numberInvited = 34
	numberJoin    = 35

	numberDescribe    = 36
	numberDescription = 37
	numberDetails     = 38
	numberSucceed     = 39
	numberCommit      = 40

	numberHoldingMerge = 41
	numberReinstate    = 42

	numberEncryptedDescription = 43
)

// message is implemented by a pointer to each message type of the protocol.
type message interface {
	// append appends the canonical encoding of the message, which begins with its number.
	append(b []byte) []byte
	// read decodes the fields that follow the message's number. It must not retain the reader's bytes, except
	// in the message type [objects].
	read(r *object.Reader)
	// size returns the number of elements in the encoded array, including the message number.
	size() int
}

// hello is the client's first message on a stream. It names the repository that the client wants.
type hello struct {
	Min, Max   uint64 // the range of versions that the client supports
	Repository string
	Lineage    object.Hash // the lineage that the repository must have; zero for any
}

// welcome is the server's reply to the client's first message, [hello].
type welcome struct {
	Version uint64
	repo.Home
}

// refusal ends a conversation, or says why a request failed.
type refusal struct {
	Code    Code
	Fault   branch.Fault
	Text    string
	Details *Details // travels as a message of its own; nil if none was sent
}

// list is the describe of versions up to 10. It is decoded only to refuse a server that answers a create with
// it.
type list struct{}

// history is the message that requests the IDs of blocks reachable from Heads. It is answered by a blocks
// message.
type history struct {
	Heads []object.Hash
	Limit uint64
}

// blocks is the reply to a [history] message. It lists block IDs in breadth-first order: each is one of the
// requested heads, or is referred to by an earlier block in the list.
type blocks struct{ IDs []object.Hash }

// want is the message that requests objects. It is answered by one or more objects messages.
type want struct{ Hashes []object.Hash }

// keepAlive is the message by which a server shows that it is still working on a request.
type keepAlive struct{}

// newMessage returns an empty message of the kind that has the given number, or nil if there is no such kind.
func newMessage(number uint64) message {
	if number >= uint64(len(kinds)) || kinds[number] == nil {
		return nil
	}
	return kinds[number]()
}

// kinds has a constructor for each type of message, indexed by the message's number.
var kinds = [...]func() message{
	numberHello:       func() message { return &hello{} },
	numberWelcome:     func() message { return &welcome{} },
	numberRefusal:     func() message { return &refusal{} },
	numberList:        func() message { return &list{} },
	numberHistory:     func() message { return &history{} },
	numberBlocks:      func() message { return &blocks{} },
	numberWant:        func() message { return &want{} },
	numberObjects:     func() message { return &objects{} },
	numberMerge:       func() message { return &merge{} },
	numberWorking:     func() message { return &keepAlive{} },
	numberMerged:      func() message { return &mergeReply{} },
	numberSubmit:      func() message { return &submit{} },
	numberFollow:      func() message { return &follow{} },
	numberSubmitted:   func() message { return &submitReply{} },
	numberAttest:      func() message { return &attest{} },
	numberAttested:    func() message { return &attestReply{} },
	numberDownload:    func() message { return &download{} },
	numberFrames:      func() message { return &noFrames{} },
	numberBring:       func() message { return &bring{} },
	numberBrought:     func() message { return &bringReply{} },
	numberCreate:      func() message { return &create{} },
	numberCreated:     func() message { return &createReply{} },
	numberWatch:       func() message { return &watch{} },
	numberAncestor:    func() message { return &ancestor{} },
	numberManage:      func() message { return &manage{} },
	numberManaged:     func() message { return &manageReply{} },
	numberIdentify:    func() message { return &identify{} },
	numberIdentity:    func() message { return &identity{} },
	numberLink:        func() message { return &linkNote{} },
	numberLinked:      func() message { return &linkReply{} },
	numberWarrant:     func() message { return &Warrant{} },
	numberInvite:      func() message { return &invite{} },
	numberInvited:     func() message { return &inviteReply{} },
	numberJoin:        func() message { return &join{} },
	numberDescribe:    func() message { return &describe{} },
	numberDescription: func() message { return &description{} },
	numberDetails:     func() message { return &Details{} },
	numberSucceed:     func() message { return &succeed{} },
	numberReinstate:   func() message { return &reinstate{} },
	numberCommit:      func() message { return &commit{} },

	numberHoldingMerge: func() message { return &merge{RemoteMerge: repo.RemoteMerge{HoldsFailed: true}} },

	numberEncryptedDescription: func() message { return &description{RemoteRefs: repo.RemoteRefs{IsEncrypted: true}} },
}

// decode decodes a message. It accepts only the canonical encoding.
func decode(b []byte) (message, error) {
	r := object.NewReader(b)
	elements := r.Array(16)
	number := r.Uint()
	m := newMessage(number)
	switch {
	case r.Err() != nil:
	case m == nil:
		r.Fail("message number %d", number)
	case elements != m.size():
		r.Fail("message number %d with %d elements", number, elements)
	default:
		m.read(r)
	}
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("message: %w", err)
	}
	return m, nil
}

// appendHead appends the array header and the number of a message.
func appendHead(b []byte, m message, number uint64) []byte {
	return object.AppendUint(object.AppendArray(b, m.size()), number)
}

func (m *hello) size() int { return 5 }
func (m *hello) append(b []byte) []byte {
	b = appendHead(b, m, numberHello)
	b = object.AppendUint(b, m.Min)
	b = object.AppendUint(b, m.Max)
	b = object.AppendText(b, m.Repository)
	return object.AppendHash(b, m.Lineage)
}

func (m *hello) read(r *object.Reader) {
	m.Min, m.Max, m.Repository, m.Lineage = r.Uint(), r.Uint(), r.Text(maxPathBytes), r.Hash()
	if m.Min > m.Max {
		r.Fail("versions %d to %d", m.Min, m.Max)
	}
}

func (m *welcome) size() int { return 4 }
func (m *welcome) append(b []byte) []byte {
	b = object.AppendUint(appendHead(b, m, numberWelcome), m.Version)
	return object.AppendHash(object.AppendHash(b, m.Lineage), m.Directory)
}

func (m *welcome) read(r *object.Reader) {
	m.Version, m.Lineage, m.Directory = r.Uint(), r.Hash(), r.Hash()
}

func (m *refusal) size() int { return 3 }
func (m *refusal) append(b []byte) []byte {
	return m.appendTo(appendHead(b, m, numberRefusal))
}

// appendTo appends the refusal's code and then its text. If m.Fault names a rule that a block breaks, the
// code is followed by a slash and m.Fault.
func (m *refusal) appendTo(b []byte) []byte {
	code := string(m.Code)
	if m.Fault != "" {
		code += "/" + string(m.Fault)
	}
	return object.AppendText(object.AppendText(b, code), clip(m.Text))
}

func (m *refusal) read(r *object.Reader) {
	code, fault, more := strings.Cut(r.Text(maxCodeBytes), "/")
	if more && (code == "" || fault == "") {
		r.Fail("half of a code")
	}
	m.Code, m.Fault, m.Text = Code(code), branch.Fault(fault), r.Text(maxTextBytes)
}

func (m *list) size() int              { return 1 }
func (m *list) append(b []byte) []byte { return appendHead(b, m, numberList) }
func (m *list) read(*object.Reader)    {}

func (m *history) size() int { return 3 }
func (m *history) append(b []byte) []byte {
	return object.AppendUint(appendHashes(appendHead(b, m, numberHistory), m.Heads), m.Limit)
}

func (m *history) read(r *object.Reader) {
	m.Heads, m.Limit = readHashes(r, maxHeads), r.UintMax(maxHistory)
}

func (m *blocks) size() int              { return 2 }
func (m *blocks) append(b []byte) []byte { return appendHashes(appendHead(b, m, numberBlocks), m.IDs) }
func (m *blocks) read(r *object.Reader)  { m.IDs = readHashes(r, maxHistory) }

func (m *want) size() int              { return 2 }
func (m *want) append(b []byte) []byte { return appendHashes(appendHead(b, m, numberWant), m.Hashes) }
func (m *want) read(r *object.Reader) {
	m.Hashes = readHashes(r, maxWant)
	if len(m.Hashes) == 0 {
		r.Fail("nothing is wanted")
	}
}

func (m *keepAlive) size() int              { return 1 }
func (m *keepAlive) append(b []byte) []byte { return appendHead(b, m, numberWorking) }
func (m *keepAlive) read(*object.Reader)    {}

// appendHashes appends hashes, concatenated into one byte string.
func appendHashes(b []byte, all []object.Hash) []byte {
	joined := make([]byte, 0, len(all)*object.HashSize)
	for _, h := range all {
		joined = append(joined, h[:]...)
	}
	return object.AppendBytes(b, joined)
}

func readHashes(r *object.Reader, max int) []object.Hash {
	joined := r.Bytes(max * object.HashSize)
	if len(joined)%object.HashSize != 0 {
		r.Fail("%d bytes of hashes", len(joined))
		return nil
	}
	all := make([]object.Hash, len(joined)/object.HashSize)
	for i := range all {
		all[i] = object.Hash(joined[i*object.HashSize:])
	}
	return all
}

func readBool(r *object.Reader) bool { return r.UintMax(1) == 1 }

// clip returns s as valid UTF-8, truncated to maxTextBytes.
func clip(s string) string {
	s = strings.ToValidUTF8(s, "?")
	if len(s) <= maxTextBytes {
		return s
	}
	return strings.ToValidUTF8(s[:maxTextBytes-3], "") + "..."
}

// CheckRepository validates a repository name: one to eight parts, separated by slashes, each valid for
// ref.ParseName. Such a name cannot escape the folder in which it is looked up. The error wraps
// ref.ErrBadName.
func CheckRepository(name string) error {
	parts := strings.Split(name, "/")
	if len(parts) > 8 {
		return hint.With(fmt.Errorf("repository: %w", &ref.NameError{Name: name, Rule: "must not have more than 8 parts"}),
			"use a repository name with at most 7 slashes")
	}
	for _, part := range parts {
		if err := ref.Name(part).Check(); err != nil {
			return fmt.Errorf("repository: %w", err)
		}
	}
	return nil
}
