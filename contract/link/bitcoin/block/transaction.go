package block

import (
	"encoding/binary"
	"errors"
	"slices"

	"aergo/internal/hint"
)

var (
	errTransaction = hint.With(errors.New("this is not a Bitcoin transaction"),
		"check that the link gets its data from a Bitcoin node, or try another node")
	errBlock = hint.With(errors.New("this is not a Bitcoin block"),
		"check that the link gets its data from a Bitcoin node, or try another node")
)

// maxSatoshis is Bitcoin's maximum supply.
const maxSatoshis = 21_000_000 * 100_000_000

// Transaction is a transaction without its segregated witnesses, which is the form that a header's Merkle
// root commits to.
type Transaction struct {
	Bytes      []byte // the encoding whose hash is the ID
	Outputs    []Output
	IsCoinbase bool
}

// Output is an amount, and the script that says who may spend it.
type Output struct {
	Satoshis int64
	Script   []byte
}

// ID returns the transaction's ID.
func (t Transaction) ID() Hash { return Sum(t.Bytes) }

// Data returns the payload of an output whose script is OP_RETURN and one push, and nil for other outputs.
func (o Output) Data() []byte {
	const opReturn, opPushData1 = 0x6a, 0x4c
	switch s := o.Script; {
	case len(s) < 2 || s[0] != opReturn:
	case s[1] < opPushData1 && int(s[1]) == len(s)-2:
		return s[2:]
	case s[1] == opPushData1 && len(s) > 2 && int(s[2]) == len(s)-3:
		return s[3:]
	}
	return nil
}

// Parse reads a whole block.
func Parse(b []byte) (Header, []Transaction, error) {
	r := reader{rest: b}
	header := Header(r.take(HeaderBytes))

	var all []Transaction
	for n := r.count(); n > 0 && !r.failed; n-- {
		all = append(all, r.transaction())
	}
	if r.failed || len(r.rest) > 0 || len(all) == 0 {
		return header, nil, errBlock
	}
	return header, all, nil
}

// ParseTransaction reads a transaction, with its segregated witnesses or without.
func ParseTransaction(b []byte) (Transaction, error) {
	r := reader{rest: b}
	t := r.transaction()
	if r.failed || len(r.rest) > 0 {
		return Transaction{}, errTransaction
	}
	return t, nil
}

// reader consumes bytes from the front of a buffer. After a failure it returns zeros.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) take(n int) []byte {
	if n > len(r.rest) {
		r.rest, r.failed = nil, true
		return make([]byte, n)
	}
	taken := r.rest[:n:n]
	r.rest = r.rest[n:]
	return taken
}

// count reads a variable-length count of items. It fails if the count exceeds the remaining bytes, since each
// item takes at least one.
func (r *reader) count() int {
	n := uint64(r.take(1)[0])
	if n >= 0xfd {
		var wide [8]byte
		copy(wide[:], r.take(2<<(n-0xfd)))
		n = binary.LittleEndian.Uint64(wide[:])
	}
	if n > uint64(len(r.rest)) {
		r.rest, r.failed = nil, true
		return 0
	}
	return int(n)
}

func (r *reader) transaction() (t Transaction) {
	version := r.take(4)
	hasWitnesses := len(r.rest) > 1 && r.rest[0] == 0 && r.rest[1] == 1
	if hasWitnesses {
		r.take(2)
	}

	body := r.rest
	inputs := r.count()
	for i := 0; i < inputs && !r.failed; i++ {
		spent := r.take(36)
		t.IsCoinbase = inputs == 1 && Hash(spent[:32]) == Hash{}
		r.take(r.count()) // the script
		r.take(4)         // the sequence
	}
	for n := r.count(); n > 0 && !r.failed; n-- {
		satoshis := binary.LittleEndian.Uint64(r.take(8))
		t.Outputs = append(t.Outputs, Output{Satoshis: int64(satoshis), Script: r.take(r.count())})
		r.failed = r.failed || satoshis > maxSatoshis
	}
	body = body[:len(body)-len(r.rest)]

	for i := 0; hasWitnesses && i < inputs && !r.failed; i++ {
		for range r.count() {
			r.take(r.count())
		}
	}
	t.Bytes = slices.Concat(version, body, r.take(4))
	r.failed = r.failed || inputs == 0 || len(t.Outputs) == 0
	return t
}
