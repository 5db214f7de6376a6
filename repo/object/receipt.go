package object

// Receipt is the outcome of a transaction apart from its changes to the state. It never holds intermediate
// values, so that commuting transactions have the same receipts in any order.
type Receipt struct {
	Verdict Verdict
	Cost    uint64 // in cost units
	Events  Hash   // always zero: Result covers the events
	Result  Hash   // hash of a call's return value and events; zero if it has neither
	// Written counts the bytes that a call has written to rows. Only a network with a governing contract
	// records it, to charge for these bytes.
	Written uint64
}

// ReceiptRun is the receipt that Count consecutive transactions of a block share.
type ReceiptRun struct {
	Count   uint64
	Receipt Receipt
}

// Receipts holds the receipts of a block in block order, run-length encoded.
type Receipts struct{ Runs []ReceiptRun }

// Add records that each of the next count transactions has the given [Receipt], which holds its verdict and
// cost.
func (rs *Receipts) Add(count uint64, receipt Receipt) {
	if count == 0 {
		return
	}
	if n := len(rs.Runs); n > 0 && rs.Runs[n-1].Receipt == receipt {
		rs.Runs[n-1].Count += count
		return
	}
	rs.Runs = append(rs.Runs, ReceiptRun{Count: count, Receipt: receipt})
}

// Encode returns the canonical encoding of rs. It may be larger than an object: see Split.
func (rs *Receipts) Encode() []byte {
	out := appendRecord(nil, KindReceipts, 1)
	out = AppendArray(out, len(rs.Runs))
	for i := range rs.Runs {
		run := &rs.Runs[i]
		out = AppendArray(out, 5+int(min(run.Receipt.Written, 1)))
		out = AppendUint(out, run.Count)
		out = AppendUint(out, uint64(run.Receipt.Verdict))
		out = AppendUint(out, run.Receipt.Cost)
		out = AppendOptionalHash(out, run.Receipt.Events)
		out = AppendOptionalHash(out, run.Receipt.Result)
		if run.Receipt.Written > 0 {
			out = AppendUint(out, run.Receipt.Written)
		}
	}
	return out
}

// minReceiptRunBytes is the encoded size of a [ReceiptRun] with the smallest numbers and no hashes.
const minReceiptRunBytes = 6

// DecodeReceipts reads receipts.
func DecodeReceipts(data []byte) (*Receipts, error) {
	r := NewReader(data)
	r.recordHeader(KindReceipts, 1)
	n := r.sizedArray(MaxLargeBytes, minReceiptRunBytes)
	rs := &Receipts{}
	if n > 0 {
		rs.Runs = make([]ReceiptRun, 0, n)
	}
	var total uint64
	for i := 0; i < n && r.err == nil; i++ {
		fields := r.Array(6)
		if fields < 5 {
			r.Fail("run %d has %d elements", i, fields)
		}
		run := ReceiptRun{Count: r.UintMax(MaxBatchItems), Receipt: Receipt{
			Verdict: Verdict(r.UintMax(verdictCount - 1)), Cost: r.Uint(), Events: r.OptionalHash(), Result: r.OptionalHash(),
		}}
		if fields == 6 {
			run.Receipt.Written = r.Uint()
			if run.Receipt.Written == 0 {
				r.Fail("run %d states that it has written nothing", i)
			}
		}
		if run.Count == 0 || i > 0 && rs.Runs[i-1].Receipt == run.Receipt {
			r.Fail("run %d is empty or continues the one before it", i)
		}
		total += run.Count
		if total > MaxBatchItems {
			r.Fail("run %d goes beyond %d transactions", i, uint64(MaxBatchItems))
		}
		rs.Runs = append(rs.Runs, run)
	}
	if err := r.finish(KindReceipts); err != nil {
		return nil, err
	}
	return rs, nil
}
