package transfer

import (
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
)

// nonceBytes is the length of the nonce that identifies a merge.
const nonceBytes = 16

// merge is the message that requests a merge. The server then requests objects from the client, and finally
// answers with a mergeReply.
type merge struct {
	Nonce [nonceBytes]byte // unchanged when the request is repeated after a lost connection
	repo.RemoteMerge
}

// mergeReply answers a merge with its result, or with the reason why it failed. A failure may come with a
// report of the attempt.
type mergeReply struct {
	Failed refusal // Code is empty on success
	repo.RemoteMergeResult
}

func (m *merge) fields(c *coder) {
	number := uint64(numberMerge)
	if m.HoldsFailed {
		number = numberHoldingMerge
	}
	c.begin(number, 8)
	c.Fixed(m.Nonce[:], "nonce")
	c.name(&m.Branch)
	c.Hash(&m.Head)
	c.List(&m.Tags, maxRefs, c.tag)
	c.UintMax(&m.Mode, object.ModeResolve)
	c.Bool(&m.Strict)
	c.Text(&m.Message, object.MaxMessageBytes)
}

func (m *mergeReply) fields(c *coder) {
	c.begin(numberMerged, 10)
	c.refusal(&m.Failed)
	c.mergeReport(&m.Merged)
	c.List(&m.Merged.Excluded, maxExclusions, c.exclusion)
	// A failed merge may have no branch to report.
	if c.optional(m.Branch.Name != "") {
		c.branch(&m.Branch)
	}
	c.Bool(&m.Created)
	c.List(&m.Tags, maxRefs, c.tag)
	c.List(&m.Refused, maxRefs, func(t *repo.TagConflict) {
		c.Array(3)
		c.name(&t.Name)
		c.Hash(&t.Ours)
		c.Hash(&t.Theirs)
	})
	c.Array(3)
	c.Uint(&m.Transfer.Objects)
	c.Uint(&m.Transfer.Bytes)
	c.Uint(&m.Transfer.Blocks)
}

const (
	maxBases      = 1 << 12  // merge bases of two heads
	maxExclusions = 64 << 20 // in the report of a merge
)

func (c *coder) mergeReport(m *repo.MergeResult) {
	c.Array(14)
	c.optionalName(&m.Target)
	c.Hash(&m.Source)
	c.hashes(&m.Bases, maxBases)
	c.Hash(&m.Block)
	c.Uint(&m.Height)
	for _, yes := range [...]*bool{&m.UpToDate, &m.FastForward, &m.DryRun} {
		c.Bool(yes)
	}
	for _, n := range [...]*uint64{&m.Applied, &m.Noop, &m.Resolved, &m.Inherited, &m.Dropped, &m.Already, &m.Forced} {
		c.Uint(n)
	}
}

func (c *coder) exclusion(x *repo.Exclusion) {
	parts := 8
	if x.Words != "" {
		parts++
	}
	parts = c.Length(parts, 9)
	c.check(parts >= 8, "exclusion of %d parts", parts)
	c.Hash(&x.Transaction.Batch)
	c.Uint(&x.Transaction.Index)
	c.UintMax(&x.Reason, 255)
	c.Uint(&x.Op)
	c.Text(&x.Table, object.MaxNameBytes)
	tuple := rowkey.Append(nil, x.Key...)
	c.copiedBytes(&tuple, object.MaxStateKeyBytes)
	if c.IsDecoding() && len(tuple) > 0 {
		key, err := rowkey.Decode(tuple)
		c.check(err == nil, "%v", err)
		x.Key = key
	}
	c.Text(&x.Field, object.MaxNameBytes)
	c.Hash(&x.Block)
	if parts > 8 {
		c.Text(&x.Words, object.MaxReasonBytes)
	}
}
