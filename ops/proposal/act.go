package proposal

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/branch/approval"
	"aergo/internal/hint"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Kind is the type of an [Act], a user's action on a proposal.
type Kind string

// The kinds of actions that a user can take on a proposal.
const (
	Open           Kind = "open"
	Comment        Kind = "comment"
	Approve        Kind = "approve"
	RequestChanges Kind = "request-changes" // also withdraws the signer's approval
	Close          Kind = "close"
	Reopen         Kind = "reopen"
	Merge          Kind = "merge"
	// RemoveComment hides a comment from all readers. Its Title is the comment's place among the events.
	RemoveComment Kind = "remove-comment"

	// The reports of a [Status].
	Pass    Kind = "pass"
	Fail    Kind = "fail"
	Pending Kind = "pending"
	// Require belongs to no proposal. Its Text lists the statuses that the branch Into requires.
	Require Kind = "require"
)

// Limits on the signed actions on a proposal, such as comments and approvals.
const (
	MaxTitleBytes = 256
	MaxTextBytes  = 16 << 10
	maxCellBytes  = 2 << 10 // limit for each field of a Cell
	// MaxActs limits the number of actions on one proposal, since they are all read together. A proposal at
	// the limit can still be closed or merged.
	MaxActs = 2000
)

// domain is the signature domain of an [Act], a user's signed action on a proposal.
const domain key.Domain = "aergo/proposal/v1"

// Cell is the subject of a comment: a table, a row of the table, or a field of the row.
type Cell struct {
	Table string
	Row   string // the row's key, as keytext.Format writes it
	Field string
}

// Act is a user's signed action on a proposal.
type Act struct {
	Kind       Kind
	Number     uint64      // the proposal's number; 0 in the opening act
	Target     object.Hash // ID of the target branch, which also identifies the repository
	Into, From ref.Name    // target and source branch; set only in the opening act
	Head       object.Hash // the head of From that the signer saw
	Title      string      // set in the opening act and by RemoveComment, and to the name of a status
	Text       string
	Cell       Cell
	By         key.Public
	TimeMillis uint64        // by the signer's clock
	Approval   key.Signature // set for Approve; the signature that the merge's block carries
	Seal       key.Signature // signature of all other fields
}

// actItems is the number of items, including the version, in the array that encodes an action on a proposal.
const actItems = 15

// encode returns the encoding of a, which is the data that its author signs.
func (a *Act) encode() []byte {
	b := object.AppendUint(object.AppendArray(nil, actItems), 1)
	b = object.AppendUint(object.AppendText(b, string(a.Kind)), a.Number)
	b = object.AppendHash(object.AppendHash(b, a.Target), a.Head)
	for _, text := range [...]string{string(a.Into), string(a.From), a.Title, a.Text, a.Cell.Table, a.Cell.Row, a.Cell.Field} {
		b = object.AppendText(b, text)
	}
	b = object.AppendUint(object.AppendBytes(b, a.By[:]), a.TimeMillis)

	if a.Kind != Approve {
		return object.AppendBytes(b, nil)
	}
	return object.AppendBytes(b, a.Approval[:])
}

// id returns the hash of a's encoding.
func (a *Act) id() object.Hash { return object.Sum(a.encode()) }

// sign sets the signer and the signatures.
func (a *Act) sign(lineage object.Hash, by key.Private) {
	a.By = by.Public()
	if a.Kind == Approve {
		a.Approval = approval.Subject{Lineage: lineage, Branch: a.Target, Head: a.Head}.Sign(by).Signature
	}
	a.Seal = by.Sign(domain, lineage, a.id())
}

// verify checks the signatures. The error wraps key.ErrBadSignature.
func (a *Act) verify(keys *key.Cache, lineage object.Hash) error {
	if err := keys.Verify(a.By, domain, lineage, a.id(), a.Seal); err != nil || a.Kind != Approve {
		return err
	}
	return approval.Subject{Lineage: lineage, Branch: a.Target, Head: a.Head}.Verify(keys, a.approval())
}

func (a *Act) approval() approval.Approval {
	return approval.Approval{Key: a.By, Signature: a.Approval}
}

// submission wraps the signed action a in a submission to the branch that stores proposals. The submission's
// Batch field holds the encoded action instead of a batch.
func (a *Act) submission() mempool.Submission {
	return mempool.Submission{Branch: Branch, Batch: a.encode(), Seal: a.Seal[:]}
}

// decodeAct is the inverse of Act.submission. It verifies no signature. The error wraps object.ErrMalformed,
// or comes from Act.check.
func decodeAct(s mempool.Submission) (Act, error) {
	var a Act
	r := object.NewReader(s.Batch)
	r.ArrayOf(actItems)
	r.Version(1)
	a.Kind, a.Number, a.Target, a.Head = Kind(r.Text(MaxTitleBytes)), r.Uint(), r.Hash(), r.Hash()
	a.Into, a.From = ref.Name(r.Text(ref.NameMaxBytes)), ref.Name(r.Text(ref.NameMaxBytes))
	a.Title, a.Text = r.Text(MaxTitleBytes), r.Text(MaxTextBytes)
	a.Cell = Cell{r.Text(maxCellBytes), r.Text(maxCellBytes), r.Text(maxCellBytes)}
	a.By, a.TimeMillis = key.Public(r.Hash()), r.Uint()
	copy(a.Approval[:], r.Bytes(len(a.Approval)))

	if len(s.Seal) != len(a.Seal) || len(s.Chunks) > 0 || r.Err() == nil && a.id() != object.Sum(s.Batch) {
		r.Fail("it is not a signed request")
	}
	if err := r.End(); err != nil {
		return Act{}, fmt.Errorf("proposal request: %w", err)
	}
	copy(a.Seal[:], s.Seal)
	return a, a.check()
}

// SignerOf returns the key that a submitted act or batch names as its signer, or zero if it is malformed.
func SignerOf(s mempool.Submission) key.Public {
	if batch, err := object.DecodeBatch(s.Batch); err == nil {
		return batch.Author.Key
	}
	a, _ := decodeAct(s) // Accept reports the error
	return a.By
}

// check validates the fields of a, without looking at the proposal that a refers to. The error wraps
// ErrBadAct or plumbing.ErrTooLarge.
func (a *Act) check() error {
	c, opens := a.Cell, a.Kind == Open
	bad := func(why string) error { return fmt.Errorf("%w: %s", ErrBadAct, why) }
	isInvalid := func(text string) bool { return !utf8.ValidString(text) }

	switch {
	case len(a.Title) > MaxTitleBytes || len(a.Text) > MaxTextBytes || max(len(c.Table), len(c.Row), len(c.Field)) > maxCellBytes:
		return hint.With(fmt.Errorf("%w: the limits are %d bytes for a title, %d for a text and %d for a key",
			plumbing.ErrTooLarge, MaxTitleBytes, MaxTextBytes, maxCellBytes),
			"shorten the title or the text, and try again; nothing was changed")
	case a.Kind == Require && a.Number == 0 && a.From == "" && a.Title == "" && c == Cell{}:
		return checkStatusNames(strings.Fields(a.Text)...)
	case !slices.Contains([]Kind{Open, Comment, Approve, RequestChanges, Close, Reopen, Merge, RemoveComment, Pass, Fail, Pending}, a.Kind):
		return bad(fmt.Sprintf("unknown action %q", a.Kind))
	case slices.ContainsFunc([]string{a.Title, a.Text, c.Table, c.Row, c.Field}, isInvalid):
		return bad("the text is not valid UTF-8")
	case opens && (strings.TrimSpace(a.Title) == "" || strings.ContainsFunc(a.Title, unicode.IsControl)):
		return bad("the title must be one line of text")
	case opens != (a.Number == 0), !opens && (a.Into != "" || a.From != "" || a.Title != "" && !a.Kind.IsStatus() && a.Kind != RemoveComment):
		return bad("a new proposal needs a title and branches; any other action needs only the proposal's number")
	case (a.Kind == Comment || a.Kind == RequestChanges) && strings.TrimSpace(a.Text) == "":
		return bad("the text is empty")
	case a.Kind == RemoveComment && a.Text != "":
		return bad("the removal of a comment has no text")
	case c != Cell{} && (a.Kind != Comment || c.Table == "" || c.Row == "" && c.Field != ""):
		return bad("only a comment can refer to a cell, and it must give the table, row and field")
	case a.Kind.IsStatus():
		return a.checkStatus()
	}
	return nil
}
