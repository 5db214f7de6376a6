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
	c.fixed(m.Nonce[:])
	c.name(&m.Branch)
	c.hash(&m.Head)
	c.list(&m.Tags, maxRefs, c.tag)
	c.uintMax(&m.Mode, object.ModeResolve)
	c.bool(&m.Strict)
	c.text(&m.Message, object.MaxMessageBytes)
}

func (m *mergeReply) fields(c *coder) {
	c.begin(numberMerged, 10)
	c.refusal(&m.Failed)
	c.mergeReport(&m.Merged)
	c.list(&m.Merged.Excluded, maxExclusions, c.exclusion)
	// A failed merge may have no branch to report.
	if c.optional(m.Branch.Name != "") {
		c.branch(&m.Branch)
	}
	c.bool(&m.Created)
	c.list(&m.Tags, maxRefs, c.tag)
	c.list(&m.Refused, maxRefs, func(t *repo.TagConflict) {
		c.array(3)
		c.name(&t.Name)
		c.hash(&t.Ours)
		c.hash(&t.Theirs)
	})
	c.array(3)
	c.uint(&m.Transfer.Objects)
	c.uint(&m.Transfer.Bytes)
	c.uint(&m.Transfer.Blocks)
}

const (
	maxBases      = 1 << 12  // merge bases of two heads
	maxExclusions = 64 << 20 // in the report of a merge
)

func (c *coder) mergeReport(m *repo.MergeResult) {
	c.array(14)
	c.optionalName(&m.Target)
	c.hash(&m.Source)
	c.hashes(&m.Bases, maxBases)
	c.hash(&m.Block)
	c.uint(&m.Height)
	for _, yes := range [...]*bool{&m.UpToDate, &m.FastForward, &m.DryRun} {
		c.bool(yes)
	}
	for _, n := range [...]*uint64{&m.Applied, &m.Noop, &m.Resolved, &m.Inherited, &m.Dropped, &m.Already, &m.Forced} {
		c.uint(n)
	}
}

func (c *coder) exclusion(x *repo.Exclusion) {
	parts := 8
	if x.Words != "" {
		parts++
	}
	parts = c.length(parts, 9)
	c.check(parts >= 8, "exclusion of %d parts", parts)
	c.hash(&x.Transaction.Batch)
	c.uint(&x.Transaction.Index)
	c.uintMax(&x.Reason, 255)
	c.uint(&x.Op)
	c.text(&x.Table, object.MaxNameBytes)
	tuple := rowkey.Append(nil, x.Key...)
	c.bytes(&tuple, object.MaxStateKeyBytes)
	if c.isDecoding() && len(tuple) > 0 {
		key, err := rowkey.Decode(tuple)
		c.check(err == nil, "%v", err)
		x.Key = key
	}
	c.text(&x.Field, object.MaxNameBytes)
	c.hash(&x.Block)
	if parts > 8 {
		c.text(&x.Words, object.MaxReasonBytes)
	}
}
