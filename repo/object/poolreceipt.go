package object

// PoolReceipt is a block producer's signed promise for a batch that is not in a block yet. It states the
// verdicts of the batch's transactions when they run on the head of the branch, after the batches accepted
// earlier. Two receipts for different batches at the same position prove that the producer equivocated.
type PoolReceipt struct {
	Lineage    Hash
	Branch     Hash   // id of the branch
	Base       Mark   // the head that the batch ran on
	Position   uint64 // the number of accepted batches that ran before this batch on Base
	Previous   Hash   // hash of the preceding receipt; zero for none
	Batch      Hash
	Runs       []Run       // ascending; covers the transactions that the branch had not decided yet
	Excluded   []Exclusion // one for each transaction of a run whose verdict is excluded, in order
	TimeMillis uint64      // since the Unix epoch, by the producer's clock
	Producer   Identity
	Extensions []Extension
}

// Encode returns the canonical encoding of p.
func (p *PoolReceipt) Encode() []byte {
	out := appendRecord(nil, KindPoolReceipt, 11)
	out = AppendHash(out, p.Lineage)
	out = AppendHash(out, p.Branch)
	out = appendMark(out, p.Base)
	out = AppendUint(out, p.Position)
	out = AppendOptionalHash(out, p.Previous)
	out = AppendHash(out, p.Batch)
	out = AppendRuns(out, p.Runs)
	out = AppendExclusions(out, p.Excluded)
	out = AppendUint(out, p.TimeMillis)
	out = appendIdentity(out, p.Producer)
	return appendExtensions(out, p.Extensions)
}

// DecodePoolReceipt reads a pool receipt.
func DecodePoolReceipt(data []byte) (*PoolReceipt, error) {
	r := NewReader(data)
	r.recordHeader(KindPoolReceipt, 11)
	p := &PoolReceipt{
		Lineage:  r.Hash(),
		Branch:   r.Hash(),
		Base:     r.mark(),
		Position: r.Uint(),
		Previous: r.OptionalHash(),
		Batch:    r.Hash(),
		Runs:     r.Runs(),
	}
	if r.err == nil && len(p.Runs) == 0 {
		r.Fail("it promises nothing")
	}
	for i := 1; i < len(p.Runs) && r.err == nil; i++ {
		if p.Runs[i].First < p.Runs[i-1].First+p.Runs[i-1].Count {
			r.Fail("run %d does not ascend", i)
		}
	}
	p.Excluded = r.Exclusions(p.Runs)
	p.TimeMillis = r.Uint()
	p.Producer = r.identity()
	p.Extensions = r.extensions()
	if err := r.finish(KindPoolReceipt); err != nil {
		return nil, err
	}
	return p, nil
}
