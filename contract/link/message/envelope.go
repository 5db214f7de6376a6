package message

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/link"
)

// Envelope is a message on its way between two ledgers.
type Envelope struct {
	Source, Target string // lineages, in hexadecimal digits
	Number         int    // among those from the source to the target, from 1

	Origin string     // the links from the source back to the ledger of the sender; empty if that is the source
	Sender string     // the contract
	Passed lang.Value // a list of the lineages before the source
	Route  string     // the links from the target on; empty if the function is the target's

	Contract, Function string
	Arguments          lang.Value // a list
	Fee                int        // the most that a hub may charge

	Blocks     int // that each ledger on the way is given; 0 for any number
	LastHeight int // of the last block of the target that takes it; 0 for any
	LastTime   int // of that block, in milliseconds since the Unix epoch

	InOrder bool
	After   string // the id of the message that the target has to decide first; may be empty
}

// mark begins the encoding of an envelope.
const mark = "aergo/message/1"

// field is a column of an envelope.
type field struct {
	name string
	at   any // *string, *int, *bool, or *lang.Value for a list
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

// get returns the content of the field, and its type as a column has it.
func (f field) get() (v lang.Value, typ string) {
	switch at := f.at.(type) {
	case *string:
		return lang.OfText(*at), "text"
	case *int:
		return lang.OfInt(int64(*at)), "integer"
	case *bool:
		return lang.OfBool(*at), "bool"
	}

	if v = *f.at.(*lang.Value); !v.HasElements() {
		v, _ = lang.OfList(nil) // which refuses no empty one
	}
	return v, "list"
}

// EnvelopeOf returns the envelope in a row of an outbox or inbox. What is NULL or of another type counts as
// empty.
func EnvelopeOf(r Row) Envelope {
	var e Envelope
	for _, f := range e.fields() {
		switch at := f.at.(type) {
		case *string:
			*at = r.Text(f.name)
		case *int:
			*at = r.Int(f.name)
		case *bool:
			*at = r[f.name].IsTrue()
		case *lang.Value:
			*at = r[f.name]
		}
	}
	return e
}

// Row returns the columns of the envelope.
func (e *Envelope) Row() Row {
	r := Row{}
	for _, f := range e.fields() {
		r[f.name], _ = f.get()
	}
	return r
}

// Encode returns the envelope as one list. It refuses arguments that are nested too deep for that.
func (e *Envelope) Encode() (lang.Value, error) {
	values := []lang.Value{lang.OfText(mark)}
	for _, f := range e.fields() {
		v, _ := f.get()
		values = append(values, v)
	}
	return lang.OfList(values)
}

// decode reads what Encode returns, and refuses anything else.
func decode(list lang.Value) (Envelope, error) {
	values, err := elements(list)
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

// ID returns the name of the message: the SHA-256 of its encoding, in hexadecimal digits.
func (e *Envelope) ID() (string, error) {
	list, err := e.Encode()
	sum := sha256.Sum256([]byte(list.Text()))
	return hex.EncodeToString(sum[:]), err
}

// IsLate reports whether a block of the target comes too late for the message. So do all blocks behind it.
func (e *Envelope) IsLate(height, timeMillis int) bool {
	return e.LastHeight > 0 && height > e.LastHeight || timeMillis > e.LastTime
}

// IsOver reports whether all blocks of the target come too late that are behind one.
func (e *Envelope) IsOver(b link.Block) bool {
	return e.IsLate(int(min(b.Height, math.MaxInt-1))+1, int(b.TimeMillis))
}

// Caller returns what caller() is for the message where it arrives by the link of a name.
func (e *Envelope) Caller(name string) string { return Path(name, e.Origin) + ":" + e.Sender }

// Path joins names of links, of which any may be empty.
func Path(first, rest string) string {
	if first == "" || rest == "" {
		return first + rest
	}
	return first + "/" + rest
}

// cutPath splits a path behind its first link.
func cutPath(path string) (first, rest string) {
	first, rest, _ = strings.Cut(path, "/")
	return first, rest
}

// elements returns those of a list; none of anything else.
func elements(list lang.Value) (all []lang.Value, err error) {
	if !list.HasElements() {
		return nil, nil
	}
	err = list.Elements(0, func(v lang.Value) (bool, error) {
		all = append(all, v)
		return true, nil
	})
	return all, err
}
