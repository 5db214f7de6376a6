package execution

import "aergo/repo/object"

// CallOutput is the return value and the events of a contract call. The block's receipts hold its hash, so
// that it can be proven without a copy of the repository.
type CallOutput struct {
	Answer []byte // the encoded return value, or nil
	Events []Event
}

// Limits of a call's output.
const (
	MaxEvents      = 1000
	maxOutputBytes = 1 << 20
)

// Encode returns the canonical encoding of t:
//
//	[answer, [[contract, name, [value, ...]], ...]]
//
// Values are byte strings in the encoding of package value. A missing answer is the empty string.
func (t *CallOutput) Encode() []byte {
	b := object.AppendBytes(object.AppendArray(nil, 2), t.Answer)
	b = object.AppendArray(b, len(t.Events))
	for _, e := range t.Events {
		b = object.AppendText(object.AppendText(object.AppendArray(b, 3), e.Contract), e.Name)
		b = object.AppendList(b, e.Values, object.AppendBytes)
	}
	return b
}

// DecodeCallOutput is the inverse of Encode. It does not validate the encoded values, so the caller must do
// that before showing them. Errors wrap object.ErrMalformed.
func DecodeCallOutput(data []byte) (*CallOutput, error) {
	r := object.NewReader(data)
	r.ArrayOf(2)
	t := &CallOutput{Answer: r.Bytes(maxOutputBytes)}
	for n := r.Array(MaxEvents); n > 0 && r.Err() == nil; n-- {
		r.ArrayOf(3)
		e := Event{Contract: r.Text(object.MaxNameBytes), Name: r.Text(object.MaxNameBytes)}
		for n := r.Array(maxOutputBytes); n > 0 && r.Err() == nil; n-- {
			e.Values = append(e.Values, r.Bytes(maxOutputBytes))
		}
		t.Events = append(t.Events, e)
	}
	return t, r.End()
}

// Output returns the output of an applied call, or nil if there is none.
func (o *Outcome) Output() *CallOutput {
	if !o.Verdict.Applied() || len(o.Events) == 0 && len(o.Result) == 0 {
		return nil
	}
	return &CallOutput{Answer: o.Result, Events: o.Events}
}
