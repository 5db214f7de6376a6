package object

import "unicode/utf8"

// Run is a range of consecutive transactions of one batch that have the same verdict.
type Run struct {
	First   uint64
	Count   uint64
	Verdict Verdict
}

// Entry lists the transactions that a block takes from one batch, in execution order, with their verdicts. It
// is never empty. Block validation, not the decoder, checks that no transaction is taken twice.
//
// Excluded has one element for each excluded or partial transaction, in the order of the runs.
type Entry struct {
	Batch    Hash
	Order    uint64 // 1 + index of the order that authorizes the entry; 0 if the author may write
	Runs     []Run
	Excluded []Exclusion
}

// Body holds a block's signed instructions ([Order]), and the transactions that it takes from each batch
// ([Entry]). The entries' ranges of transactions, in sequence, define the order in which the block's
// transactions run.
type Body struct {
	Orders  []Hash
	Entries []Entry
}

// Transactions returns the number of transactions in the block.
func (b *Body) Transactions() uint64 {
	var n uint64
	for i := range b.Entries {
		for _, run := range b.Entries[i].Runs {
			n += run.Count
		}
	}
	return n
}

// Encode returns the canonical encoding of b. It may be larger than an object: see Split.
func (b *Body) Encode() []byte {
	out := appendRecord(make([]byte, 0, (minEntryBytes+8)*(1+len(b.Entries))), KindBody, 2)
	out = AppendList(out, b.Orders, AppendHash)
	out = AppendArray(out, len(b.Entries))
	for i := range b.Entries {
		e := &b.Entries[i]
		out = AppendArray(out, 4)
		out = AppendHash(out, e.Batch)
		out = AppendUint(out, e.Order)
		out = AppendRuns(out, e.Runs)
		out = AppendExclusions(out, e.Excluded)
	}
	return out
}

// AppendRuns appends an array of runs.
func AppendRuns(out []byte, runs []Run) []byte {
	out = AppendArray(out, len(runs))
	for _, run := range runs {
		out = AppendArray(out, 3)
		out = AppendUint(out, run.First)
		out = AppendUint(out, run.Count)
		out = AppendUint(out, uint64(run.Verdict))
	}
	return out
}

// AppendExclusions appends an array of exclusions.
func AppendExclusions(out []byte, list []Exclusion) []byte {
	out = AppendArray(out, len(list))
	for i := range list {
		out = appendExclusion(out, &list[i])
	}
	return out
}

func appendExclusion(out []byte, x *Exclusion) []byte {
	out = AppendArray(out, 7)
	out = AppendUint(out, x.Index)
	out = AppendUint(out, uint64(x.Reason))
	out = AppendUint(out, x.Op)
	out = AppendBytes(out, x.Key)
	out = AppendText(out, x.Field)
	out = AppendBytes(out, x.Found)
	return AppendOptionalHash(out, x.Block)
}

// DecodeBody decodes the body of a block.
func DecodeBody(data []byte) (*Body, error) {
	r := NewReader(data)
	r.recordHeader(KindBody, 2)
	b := &Body{}
	if n := r.sizedArray(MaxOrderItems, 2+HashSize); n > 0 {
		b.Orders = make([]Hash, n)
	}
	for i := range b.Orders {
		b.Orders[i] = r.Hash()
	}
	if n := r.sizedArray(MaxLargeBytes, minEntryBytes); n > 0 {
		b.Entries = make([]Entry, n)
	}
	var total uint64
	for i := range b.Entries {
		if r.err != nil {
			break
		}
		total += r.entry(&b.Entries[i], len(b.Orders))
		if total > MaxBatchItems {
			r.Fail("more than %d transactions", uint64(MaxBatchItems))
		}
	}
	if err := r.finish(KindBody); err != nil {
		return nil, err
	}
	return b, nil
}

// Minimum encoded sizes of a body's elements.
const (
	minEntryBytes     = 1 + 2 + HashSize + 3
	minRunBytes       = 4
	minExclusionBytes = 8
)

// entry decodes one [Entry] of a block's body into e, and returns the entry's number of transactions. The
// argument orders is the number of [Order] records in the body.
func (r *Reader) entry(e *Entry, orders int) (taken uint64) {
	r.ArrayOf(4)
	e.Batch = r.Hash()
	e.Order = r.UintMax(uint64(orders))
	e.Runs, taken = r.runs()
	if r.err == nil && len(e.Runs) == 0 {
		r.Fail("entry takes nothing")
	}
	e.Excluded = r.Exclusions(e.Runs)
	return taken
}

// Exclusions reads an array of exclusions. They must correspond, in order, to the transactions in runs whose
// verdict is excluded or partial.
func (r *Reader) Exclusions(runs []Run) []Exclusion {
	n := r.sizedArray(MaxLargeBytes, minExclusionBytes)
	if n == 0 {
		r.matchExclusions(runs, nil)
		return nil
	}
	list := make([]Exclusion, n)
	for i := range list {
		if r.err != nil {
			break
		}
		list[i] = r.exclusion()
	}
	r.matchExclusions(runs, list)
	return list
}

// matchExclusions checks that list has exactly one exclusion, in order, for each transaction that is excluded
// or only partly applied.
func (r *Reader) matchExclusions(runs []Run, list []Exclusion) {
	next := 0
	for _, run := range runs {
		if !run.Verdict.Explained() || r.err != nil {
			continue
		}
		for i := range run.Count {
			if next == len(list) || list[next].Index != run.First+i {
				r.Fail("exclusion of transaction %d is not where it belongs", run.First+i)
				return
			}
			next++
		}
	}
	if r.err == nil && next != len(list) {
		r.Fail("%d exclusions too many", len(list)-next)
	}
}

// Runs reads an array of [Run] values, each a range of transactions with one verdict. It rejects a run that
// continues the previous run, since that would be a second encoding of one longer run. Neither the end of a
// run nor the total count may exceed MaxBatchItems. Overlap and order are for the caller to check.
func (r *Reader) Runs() []Run {
	runs, _ := r.runs()
	return runs
}

// runs reads an array of [Run] values, and also returns the total number of transactions in them.
func (r *Reader) runs() (runs []Run, total uint64) {
	n := r.sizedArray(MaxLargeBytes, minRunBytes)
	if n > 0 {
		runs = make([]Run, 0, n)
	}
	for i := 0; i < n && r.err == nil; i++ {
		r.ArrayOf(3)
		run := Run{First: r.UintMax(MaxBatchItems), Count: r.UintMax(MaxBatchItems), Verdict: Verdict(r.UintMax(verdictCount - 1))}
		if run.Count == 0 {
			r.Fail("run %d is empty", i)
		}
		total += run.Count
		if max(run.First+run.Count, total) > MaxBatchItems {
			r.Fail("run %d goes beyond %d transactions", i, uint64(MaxBatchItems))
		}
		if i > 0 && runs[i-1].First+runs[i-1].Count == run.First && runs[i-1].Verdict == run.Verdict {
			r.Fail("run %d continues the one before it", i)
		}
		runs = append(runs, run)
	}
	return runs, total
}

func (r *Reader) exclusion() Exclusion {
	r.ArrayOf(7)
	x := Exclusion{
		Index:  r.UintMax(MaxBatchItems),
		Reason: Reason(r.UintMax(reasonCount - 1)),
		Op:     r.UintMax(MaxSizeBytes),
		Key:    r.Bytes(MaxStateKeyBytes),
		Field:  r.Text(MaxNameBytes),
		Found:  r.Bytes(MaxReasonBytes),
		Block:  r.OptionalHash(),
	}
	if r.err == nil && !x.Reason.Valid() {
		r.Fail("exclusion without a reason")
	}
	switch {
	case r.err != nil:
	case x.Reason.HasWords() && !utf8.Valid(x.Found):
		r.Fail("reason is not UTF-8")
	case !x.Reason.HasWords() && len(x.Found) != 0 && len(x.Found) != FoundSize:
		r.Fail("hash found of %d bytes", len(x.Found))
	}
	if r.err == nil && (x.Reason == ReasonInherited) == x.Block.IsZero() {
		r.Fail("exclusion %s with deciding block %q", x.Reason, x.Block.Short())
	}
	return x
}
