package message

import (
	"crypto/sha256"
	"encoding/hex"
	"math"

	"aergo/contract/lang"
	"aergo/contract/link"
)

// Envelope is a message on its way between two ledgers.
type Envelope struct {
	Source, Target string // lineages, in hexadecimal digits
	Number         int64  // 1-based sequence number among messages from Source to Target

	Origin string     // path of links from Source back to the sender's ledger; empty if that is Source
	Sender string     // the sending contract
	Passed lang.Value // list of the lineages passed before Source
	Route  string     // remaining links after Target; empty if Target runs the function

	Contract, Function string
	Arguments          lang.Value // a list
	Fee                int64      // the most that a hub may charge

	Blocks     int64 // blocks allowed per hop; 0 for no limit
	LastHeight int64 // last height at which Target accepts the message; 0 for no limit
	LastTime   int64 // last block time, in milliseconds since the Unix epoch

	InOrder bool
	After   string // ID of the message that Target must decide first; may be empty
}

// envelopeMark is the first element of an encoded envelope.
const envelopeMark = "aergo/message/1"

// field pairs a column's name with a pointer to the field of an [Envelope] that the column stores.
type field struct {
	name string
	at   any // *string, *int64, *bool, or *lang.Value for a list
}

// fields returns the columns in the order of the encoding.
func (e *Envelope) fields() []field {
	return []field{
		{"source", &e.Source}, {"target", &e.Target}, {"number", &e.Number},
		{"origin", &e.Origin}, {"sender", &e.Sender}, {"passed", &e.Passed}, {"route", &e.Route},
		{"contract", &e.Contract}, {"function", &e.Function}, {"arguments", &e.Arguments}, {"fee", &e.Fee},
		{"blocks", &e.Blocks}, {"last_height", &e.LastHeight}, {"last_time", &e.LastTime},
		{"in_order", &e.InOrder}, {"after", &e.After},
	}
}

// get returns the field's value and its column type.
func (f field) get() (v lang.Value, typ string) {
	switch at := f.at.(type) {
	case *string:
		return lang.OfText(*at), "text"
	case *int64:
		return lang.OfInt(*at), "integer"
	case *bool:
		return lang.OfBool(*at), "bool"
	}

	v = *f.at.(*lang.Value)
	if !v.HasElements() {
		v, _ = lang.OfList(nil) // an empty list is always valid
	}
	return v, "list"
}

// EnvelopeOf returns the envelope in a row of an outbox or inbox. A column that is NULL or has the wrong type
// gives the zero value.
func EnvelopeOf(r Row) Envelope {
	var e Envelope
	for _, f := range e.fields() {
		switch at := f.at.(type) {
		case *string:
			*at = r.Text(f.name)
		case *int64:
			*at = r.Int(f.name)
		case *bool:
			*at = r[f.name].IsTrue()
		case *lang.Value:
			*at = r[f.name]
		}
	}
	return e
}

// Row returns the fields of e as a table row, by column name.
func (e *Envelope) Row() Row {
	r := Row{}
	for _, f := range e.fields() {
		r[f.name], _ = f.get()
	}
	return r
}

// Encode returns the envelope as one list. It refuses arguments that are nested too deep for that.
func (e *Envelope) Encode() (lang.Value, error) {
	values := []lang.Value{lang.OfText(envelopeMark)}
	for _, f := range e.fields() {
		v, _ := f.get()
		values = append(values, v)
	}
	return lang.OfList(values)
}

// decode decodes the output of Envelope.Encode, and refuses any other input.
func decode(list lang.Value) (Envelope, error) {
	values, err := list.AllElements()
	if err != nil {
		return Envelope{}, err
	}

	r := Row{}
	for i, f := range new(Envelope).fields() {
		if i+1 < len(values) {
			r[f.name] = values[i+1]
		}
	}
	e := EnvelopeOf(r)
	if again, err := e.Encode(); err != nil || again.Text() != list.Text() {
		return Envelope{}, lang.Refuse("this is not a message envelope")
	}
	return e, nil
}

// ID returns the message's ID: the SHA-256 of its encoding, in hexadecimal.
func (e *Envelope) ID() (string, error) {
	list, err := e.Encode()
	sum := sha256.Sum256([]byte(list.Text()))
	return hex.EncodeToString(sum[:]), err
}

// IsLate reports whether a block of the target with the given height and time is past the message's deadline.
// If so, all later blocks are too.
func (e *Envelope) IsLate(height, timeMillis int64) bool {
	return e.LastHeight > 0 && height > e.LastHeight || timeMillis > e.LastTime
}

// IsOver reports whether the message can no longer arrive in time: every block after b in the receiving
// ledger is past the message's deadline.
func (e *Envelope) IsOver(b link.Block) bool {
	return e.IsLate(int64(min(b.Height, math.MaxInt64-1))+1, int64(b.TimeMillis))
}

// Caller returns the value of caller() for the message when it arrives over the named link.
func (e *Envelope) Caller(name string) string { return Path(name, e.Origin) + ":" + e.Sender }

// Path joins two paths of link names, either of which may be empty.
func Path(first, rest string) string {
	if first == "" || rest == "" {
		return first + rest
	}
	return first + "/" + rest
}
