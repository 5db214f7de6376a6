package vm

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"

	"aergo/contract/lang"
	"aergo/internal/lists"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// Call is a call of a contract's function. It is the payload of a transaction of kind object.TransactionCall:
//
//	[1, contract, function, digest, caller, time, [argument, ...]]
//
// The 1 is the version of this encoding. The elements contract, function, digest and caller are indices into
// the chunk's dictionary of names, where the digest and the caller are written in hexadecimal. The
// transaction's cost limit bounds the call's steps.
type Call struct {
	Contract, Function string
	// Digest identifies the version of the function that the caller saw.
	Digest [32]byte
	// Caller is the key that signs the call.
	Caller [object.PublicSize]byte
	// TimeMillis is the time of signing, in milliseconds since the Unix epoch.
	TimeMillis uint64
	Args       [][]byte // encoded values

	hasStrayFile bool // a file argument is missing from the dictionary, and so is not retained
}

// MaxArguments bounds the arguments of a call.
const MaxArguments = 256

const callVersion = 1

// AppendPayload appends the payload of the call to dst, and adds its names and files to the dictionary names.
func (c *Call) AppendPayload(dst []byte, names table.Namer) []byte {
	dst = object.AppendUint(object.AppendArray(dst, 7), callVersion)
	for _, name := range [...]string{c.Contract, c.Function, hex.EncodeToString(c.Digest[:]), hex.EncodeToString(c.Caller[:])} {
		dst = object.AppendUint(dst, uint64(names.Name(name)))
	}
	dst = object.AppendArray(object.AppendUint(dst, c.TimeMillis), len(c.Args))
	for _, a := range c.Args {
		if ref, ok := value.AsFile(a); ok {
			names.Name(ref.Name())
		}
		dst = append(dst, a...)
	}
	return dst
}

// Chunk returns an encoded chunk with a single transaction that is equivalent to tx. c must be the call that
// ReadCall has decoded from tx. Chunk returns nil if a file argument is missing from the list of names (the
// dictionary) of tx's chunk: the new chunk would list the file, and so would not be equivalent.
func (c *Call) Chunk(tx *object.Transaction) []byte {
	if c.hasStrayFile {
		return nil
	}
	chunk, alone := object.NewChunkBuilder(), *tx
	alone.Payload = c.AppendPayload(nil, chunk)
	chunk.Add(&alone)
	return chunk.Encode()
}

// ReadCall decodes the call in a transaction. dict is the result of Runtime.Prepare. The error wraps
// object.ErrMalformed.
func ReadCall(tx *object.Transaction, dict any) (*Call, error) {
	names, ok := dict.(*table.Dict)
	if _, critical := object.UnknownCritical(tx.Extensions); !ok || critical || tx.Kind != object.TransactionCall || len(tx.FeePayer) != 0 {
		return nil, fmt.Errorf("call: %w", object.ErrMalformed)
	}
	r := object.ReaderOf(tx.Payload)
	r.ArrayOf(7)
	r.UintMax(callVersion)
	name := func() string {
		s, ok := names.Name(r.Uint())
		if !ok {
			r.Fail("a name is not in the dictionary")
		}
		return s
	}
	c := &Call{Contract: name(), Function: name()}
	for _, to := range [...][]byte{c.Digest[:], c.Caller[:]} {
		var digits [64]byte
		text := name()
		if _, err := hex.Decode(to, digits[:copy(digits[:], text)]); err != nil || len(text) != len(digits) {
			r.Fail("a name is no hash")
		}
	}
	c.TimeMillis = r.Uint()
	n := r.Array(MaxArguments)
	c.Args = slices.Grow(c.Args, n)
	for i := 0; i < n && r.Err() == nil; i++ {
		c.Args = append(c.Args, value.ReadStored(&r))
		if ref, ok := value.AsFile(c.Args[i]); ok && !names.HasFile(ref) {
			c.hasStrayFile = true
		}
	}
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("call: %w", err)
	}
	return c, nil
}

// values decodes the arguments for the called contract.
func (c *Call) values(to *Contract) ([]lang.Value, error) {
	read := lang.OfAny
	if to.isFirstLanguage() {
		read = lang.Of
	} else if c.hasStrayFile {
		return nil, lang.Refuse("an argument is a file that the dictionary of the chunk does not name")
	}
	return lists.TryMap(c.Args, read)
}

// stepLimit returns the step limit of a transaction: the limit that it states, capped by the repository's
// limit.
func (rt *Runtime) stepLimit(tx *object.Transaction, view execution.View) int {
	allowed := uint64(0)
	if editions.Of(rt.Edition()).StepLimits {
		allowed = view.CallSteps()
	}
	stated := cmp.Or(tx.CostLimit, allowed, lang.DefaultSteps)
	return int(min(stated, cmp.Or(allowed, stated), lang.MaxSteps))
}
