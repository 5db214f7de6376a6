package term

import (
	"aergo/consensus"
	"aergo/repo/object"
)

// MaxRollBytes is the maximum size of an encoded [Roll], the record of terms and seats.
const MaxRollBytes = 8 << 20

const (
	rollItems    = 15
	maxNameBytes = 256
)

// Encode returns the canonical encoding of r, and nil if r is nil.
func (r *Roll) Encode() []byte {
	if r == nil {
		return nil
	}

	b := object.AppendArray(make([]byte, 0, 128+96*len(r.Records)), rollItems)
	b = object.AppendUint(b, consensus.Version)
	b = object.AppendBool(object.AppendUint(b, r.Length), r.BySlot)
	b = object.AppendUint(object.AppendUint(b, r.Term), r.End)
	b = appendRecords(b, r.Records)
	b = object.AppendHash(object.AppendUint(b, r.Ended.Term), r.Ended.Seed)
	b = appendRecords(b, r.Ended.Records)

	b = object.AppendList(b, r.Ranking, object.AppendText)
	b = object.AppendBool(object.AppendUint(b, uint64(r.Seats)), r.Elected)
	return consensus.AppendKeys(consensus.AppendKeys(consensus.AppendKeys(b, r.Seated), r.Convicted), r.Unreported)
}

func appendRecords(b []byte, all []Record) []byte {
	b = object.AppendArray(b, len(all))
	for _, r := range all {
		b = object.AppendBytes(object.AppendArray(b, 5), r.Key[:])
		for _, n := range [...]uint64{r.Made, r.Missed, r.Originated} {
			b = object.AppendUint(b, n)
		}
		b = object.AppendBool(b, r.Convicted)
	}
	return b
}

// DecodeRoll decodes the result of Roll.Encode, which may be empty. The error wraps object.ErrMalformed.
func DecodeRoll(data []byte) (*Roll, error) {
	if len(data) == 0 {
		return nil, nil
	}

	r := object.NewReader(data)
	r.ArrayOf(rollItems)
	consensus.ReadVersion(r)
	roll := &Roll{
		Schedule: Schedule{Length: r.Uint(), BySlot: r.UintMax(1) == 1}, Term: r.Uint(), End: r.Uint(), Records: readRecords(r),
		Ended: Report{Term: r.Uint(), Seed: r.Hash(), Records: readRecords(r)},
	}
	for range r.Array(MaxRanking) {
		roll.Ranking = append(roll.Ranking, r.Text(maxNameBytes))
	}
	roll.Seats = int(r.UintMax(consensus.MaxDelegates))
	roll.Elected = r.UintMax(1) == 1
	roll.Seated = consensus.ReadKeys(r, consensus.MaxDelegates)
	roll.Convicted = consensus.ReadKeys(r, maxConvicted)
	roll.Unreported = consensus.ReadKeys(r, maxConvicted)

	if roll.Length == 0 {
		r.Fail("terms have no length")
	}
	if err := r.End(); err != nil {
		return nil, err
	}
	return roll, nil
}

func readRecords(r *object.Reader) []Record {
	var all []Record
	for range r.Array(maxRecords) {
		r.ArrayOf(5)
		all = append(all, Record{
			Key: consensus.ReadKey(r), Made: r.Uint(), Missed: r.Uint(), Originated: r.Uint(), Convicted: r.UintMax(1) == 1,
		})
	}
	return all
}

// Commit returns the hash that a block's content carries. The hash covers the consensus engine's state and
// the [Roll] r, both as they are after the block's parent. If r is nil, it is the hash of the state alone.
func Commit(state []byte, r *Roll) object.Hash {
	if r == nil {
		return object.Sum(state)
	}
	b := object.AppendHash(object.AppendArray(nil, 2), object.Sum(state))
	return object.Sum(object.AppendHash(b, object.Sum(r.Encode())))
}
