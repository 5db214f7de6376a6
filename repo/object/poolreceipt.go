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
	return Encode(appendRecord(nil, KindPoolReceipt, 11), p.layout)
}

// DecodePoolReceipt reads a pool receipt.
func DecodePoolReceipt(data []byte) (*PoolReceipt, error) {
	return decodeRecord(data, KindPoolReceipt, 11, (*PoolReceipt).layout)
}

func (p *PoolReceipt) layout(c *Coder) {
	c.Hash(&p.Lineage)
	c.Hash(&p.Branch)
	c.Field(&p.Base, appendMark, (*Reader).mark)
	c.Uint(&p.Position)
	c.OptionalHash(&p.Previous)
	c.Hash(&p.Batch)

	c.Field(&p.Runs, AppendRuns, (*Reader).Runs)
	if len(p.Runs) == 0 {
		c.Fail("it promises nothing")
	}
	for i := 1; i < len(p.Runs); i++ {
		if p.Runs[i].First < p.Runs[i-1].First+p.Runs[i-1].Count {
			c.Fail("run %d does not ascend", i)
		}
	}
	c.Field(&p.Excluded, AppendExclusions, func(r *Reader) []Exclusion { return r.Exclusions(p.Runs) })

	c.Uint(&p.TimeMillis)
	c.Field(&p.Producer, appendIdentity, (*Reader).identity)
	c.Field(&p.Extensions, appendExtensions, (*Reader).extensions)
}
