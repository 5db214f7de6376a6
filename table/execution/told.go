package execution

import "aergo/repo/object"

// Told is what a call has answered and emitted in a block. The block's receipts hold its hash, so that it can
// be proved without a copy of the repository.
type Told struct {
	Answer []byte // encoded; nil for none
	Events []Event
}

// Bounds of what a call tells.
const (
	MaxEvents    = 1000
	maxToldBytes = 1 << 20
)

// Encode returns the one encoding of t:
//
//	[answer, [[contract, name, [value, ...]], ...]]
//
// where values are bytes, as package table/value encodes them, and no answer is no bytes.
func (t *Told) Encode() []byte {
	b := object.AppendBytes(object.AppendArray(nil, 2), t.Answer)
	b = object.AppendArray(b, len(t.Events))
	for _, e := range t.Events {
		b = object.AppendText(object.AppendText(object.AppendArray(b, 3), e.Contract), e.Name)
		b = object.AppendArray(b, len(e.Values))
		for _, v := range e.Values {
			b = object.AppendBytes(b, v)
		}
	}
	return b
}

// DecodeTold reads what Encode returns. The caller must check the values before it shows them. The error
// wraps object.ErrMalformed.
func DecodeTold(data []byte) (*Told, error) {
	r := object.NewReader(data)
	r.ArrayOf(2)
	t := &Told{Answer: r.Bytes(maxToldBytes)}
	for n := r.Array(MaxEvents); n > 0 && r.Err() == nil; n-- {
		r.ArrayOf(3)
		e := Event{Contract: r.Text(object.MaxNameBytes), Name: r.Text(object.MaxNameBytes)}
		for n := r.Array(maxToldBytes); n > 0 && r.Err() == nil; n-- {
			e.Values = append(e.Values, r.Bytes(maxToldBytes))
		}
		t.Events = append(t.Events, e)
	}
	return t, r.End()
}

// Told returns what a transaction has told, nil for nothing.
func (o *Outcome) Told() *Told {
	if !o.Verdict.Applied() || len(o.Events) == 0 && len(o.Result) == 0 {
		return nil
	}
	return &Told{Answer: o.Result, Events: o.Events}
}
