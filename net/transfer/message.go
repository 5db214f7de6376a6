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
	numberBorrow      = 46

	numberHoldingMerge = 41
	numberReinstate    = 42

	numberEncryptedDescription = 43
	numberRestore              = 44

	numberSubmitGroup = 45
)

// message is implemented by a pointer to each message type of the protocol.
type message interface {
	// fields describes the canonical encoding of the message, from [coder.begin] on. It must not retain a
	// decoder's input, except in the message types [objects] and [submitGroup].
	fields(c *coder)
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
	numberBorrow:      func() message { return &borrow{} },

	numberHoldingMerge: func() message { return &merge{RemoteMerge: repo.RemoteMerge{HoldsFailed: true}} },

	numberEncryptedDescription: func() message { return &description{RemoteRefs: repo.RemoteRefs{IsEncrypted: true}} },
	numberRestore:              func() message { return &succeed{IsRestore: true} },

	numberSubmitGroup: func() message { return &submitGroup{} },
}

// decode decodes a message. It accepts only the canonical encoding.
func decode(b []byte) (message, error) {
	head := object.NewReader(b)
	head.Array(16)
	number := head.Uint()
	m := newMessage(number)
	if m == nil {
		head.Fail("message number %d", number)
	}
	if err := head.Err(); err != nil {
		return nil, fmt.Errorf("message: %w", err)
	}

	r := object.NewReader(b)
	m.fields(&coder{r.Coder()})
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("message: %w", err)
	}
	return m, nil
}

// appendMessage appends the encoding of m to b.
func appendMessage(b []byte, m message) []byte {
	return object.Encode(b, func(c *object.Coder) { m.fields(&coder{c}) })
}

func (m *hello) fields(c *coder) {
	c.begin(numberHello, 5)
	c.Uint(&m.Min)
	c.Uint(&m.Max)
	c.Text(&m.Repository, maxPathBytes)
	c.Hash(&m.Lineage)
	c.check(m.Min <= m.Max, "versions %d to %d", m.Min, m.Max)
}

func (m *welcome) fields(c *coder) {
	c.begin(numberWelcome, 4)
	c.Uint(&m.Version)
	c.Hash(&m.Lineage)
	c.Hash(&m.Directory)
}

func (m *refusal) fields(c *coder) {
	c.begin(numberRefusal, 3)
	c.refusal(m)
}

// refusal codes a refusal's code and then its text. If m.Fault names a rule that a block breaks, the code is
// followed by a slash and m.Fault.
func (c *coder) refusal(m *refusal) {
	joined := string(m.Code)
	if m.Fault != "" {
		joined += "/" + string(m.Fault)
	}
	c.Text(&joined, maxCodeBytes)
	if c.IsDecoding() {
		code, fault, hasFault := strings.Cut(joined, "/")
		c.check(!hasFault || code != "" && fault != "", "half of a code")
		m.Code, m.Fault = Code(code), branch.Fault(fault)
	}
	c.sentence(&m.Text)
}

func (m *list) fields(c *coder) { c.begin(numberList, 1) }

func (m *history) fields(c *coder) {
	c.begin(numberHistory, 3)
	c.hashes(&m.Heads, maxHeads)
	c.UintMax(&m.Limit, maxHistory)
}

func (m *blocks) fields(c *coder) {
	c.begin(numberBlocks, 2)
	c.hashes(&m.IDs, maxHistory)
}

func (m *want) fields(c *coder) {
	c.begin(numberWant, 2)
	c.hashes(&m.Hashes, maxWant)
	c.check(len(m.Hashes) > 0, "nothing is wanted")
}

func (m *keepAlive) fields(c *coder) { c.begin(numberWorking, 1) }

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
