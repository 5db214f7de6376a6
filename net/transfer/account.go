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

func (m *merge) size() int { return 8 }

func (m *merge) append(b []byte) []byte {
	number := uint64(numberMerge)
	if m.HoldsFailed {
		number = numberHoldingMerge
	}
	b = object.AppendBytes(appendHead(b, m, number), m.Nonce[:])
	b = object.AppendText(b, string(m.Branch))
	b = object.AppendHash(b, m.Head)
	b = appendTags(b, m.Tags)
	b = object.AppendUint(b, uint64(m.Mode))
	b = object.AppendBool(b, m.Strict)
	return object.AppendText(b, m.Message)
}

func (m *merge) read(r *object.Reader) {
	nonce := r.Bytes(nonceBytes)
	if len(nonce) != nonceBytes {
		r.Fail("nonce of %d bytes", len(nonce))
		return
	}
	m.Nonce = [nonceBytes]byte(nonce)
	m.Branch, m.Head, m.Tags = readName(r), r.Hash(), readTags(r)
	m.Mode, m.Strict, m.Message = object.Mode(r.UintMax(uint64(object.ModeResolve))), readBool(r), r.Text(object.MaxMessageBytes)
}

func (m *mergeReply) size() int { return 10 }

func (m *mergeReply) append(b []byte) []byte {
	b = appendHead(b, m, numberMerged)
	b = m.Failed.appendTo(b)
	b = appendMergeReport(b, &m.Merged)
	b = appendExclusions(b, m.Merged.Excluded)
	// A failed merge may have no branch to report.
	if m.Branch.Name == "" {
		b = object.AppendArray(b, 0)
	} else {
		b = appendBranch(object.AppendArray(b, 1), m.Branch)
	}
	b = object.AppendBool(b, m.Created)
	b = appendTags(b, m.Tags)
	b = object.AppendArray(b, len(m.Refused))
	for _, c := range m.Refused {
		b = object.AppendText(object.AppendArray(b, 3), string(c.Name))
		b = object.AppendHash(object.AppendHash(b, c.Ours), c.Theirs)
	}
	b = object.AppendUint(object.AppendArray(b, 3), m.Transfer.Objects)
	return object.AppendUint(object.AppendUint(b, m.Transfer.Bytes), m.Transfer.Blocks)
}

func (m *mergeReply) read(r *object.Reader) {
	m.Failed.read(r)
	readMergeReport(r, &m.Merged)
	m.Merged.Excluded = readExclusions(r)
	if r.Array(1) == 1 {
		m.Branch = readBranch(r)
	}
	m.Created = readBool(r)
	m.Tags = readTags(r)
	for n := r.Array(maxRefs); n > 0 && r.Err() == nil; n-- {
		r.ArrayOf(3)
		m.Refused = append(m.Refused, repo.TagConflict{Name: readName(r), Ours: r.Hash(), Theirs: r.Hash()})
	}
	r.ArrayOf(3)
	m.Transfer = repo.Transfer{Objects: r.Uint(), Bytes: r.Uint(), Blocks: r.Uint()}
}

func appendMergeReport(b []byte, m *repo.MergeResult) []byte {
	b = object.AppendArray(b, 14)
	b = object.AppendText(b, string(m.Target))
	b = object.AppendHash(b, m.Source)
	b = appendHashes(b, m.Bases)
	b = object.AppendHash(b, m.Block)
	b = object.AppendUint(b, m.Height)
	for _, yes := range [...]bool{m.UpToDate, m.FastForward, m.DryRun} {
		b = object.AppendBool(b, yes)
	}
	for _, n := range [...]uint64{m.Applied, m.Noop, m.Resolved, m.Inherited, m.Dropped, m.Already} {
		b = object.AppendUint(b, n)
	}
	return object.AppendUint(b, m.Forced)
}

const (
	maxBases      = 1 << 12  // merge bases of two heads
	maxExclusions = 64 << 20 // in the report of a merge
)

func readMergeReport(r *object.Reader, m *repo.MergeResult) {
	r.ArrayOf(14)
	m.Target, m.Source, m.Bases, m.Block, m.Height = readOptionalName(r), r.Hash(), readHashes(r, maxBases), r.Hash(), r.Uint()
	if len(m.Bases) == 0 {
		m.Bases = nil
	}
	for _, yes := range [...]*bool{&m.UpToDate, &m.FastForward, &m.DryRun} {
		*yes = readBool(r)
	}
	for _, n := range [...]*uint64{&m.Applied, &m.Noop, &m.Resolved, &m.Inherited, &m.Dropped, &m.Already, &m.Forced} {
		*n = r.Uint()
	}
}

func appendExclusions(b []byte, all []repo.Exclusion) []byte {
	b = object.AppendArray(b, len(all))
	for _, x := range all {
		parts := 8
		if x.Words != "" {
			parts++
		}
		b = object.AppendHash(object.AppendArray(b, parts), x.Transaction.Batch)
		b = object.AppendUint(b, x.Transaction.Index)
		b = object.AppendUint(b, uint64(x.Reason))
		b = object.AppendUint(b, x.Op)
		b = object.AppendText(b, x.Table)
		b = object.AppendBytes(b, rowkey.Append(nil, x.Key...))
		b = object.AppendText(b, x.Field)
		b = object.AppendHash(b, x.Block)
		if x.Words != "" {
			b = object.AppendText(b, x.Words)
		}
	}
	return b
}

func readExclusions(r *object.Reader) []repo.Exclusion {
	var all []repo.Exclusion
	for n := r.Array(maxExclusions); n > 0 && r.Err() == nil; n-- {
		parts := r.Array(9)
		if r.Err() == nil && parts < 8 {
			r.Fail("exclusion of %d parts", parts)
		}
		x := repo.Exclusion{Transaction: repo.TxID{Batch: r.Hash(), Index: r.Uint()}}
		x.Reason, x.Op, x.Table = object.Reason(r.UintMax(255)), r.Uint(), r.Text(object.MaxNameBytes)
		if tuple := r.Bytes(object.MaxStateKeyBytes); len(tuple) > 0 {
			key, err := rowkey.Decode(tuple)
			if err != nil {
				r.Fail("%v", err)
			}
			x.Key = key
		}
		x.Field, x.Block = r.Text(object.MaxNameBytes), r.Hash()
		if parts > 8 {
			x.Words = r.Text(object.MaxReasonBytes)
		}
		all = append(all, x)
	}
	return all
}
