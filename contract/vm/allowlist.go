package vm

import (
	"bytes"
	"errors"
	"fmt"

	"aergo/contract/lang"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/roweffect"
)

// MaySet is the function by which a governor limits the programs of a ledger:
//
//	may_set(contract TEXT, hash BYTES) RETURNS BOOLEAN
//
// It is asked while a transaction is executed, so that the answer binds commits, merges, replays and
// validators alike, with or without a network.
const MaySet = "may_set"

// maySetSteps bounds the work of one answer.
const maySetSteps = 20_000

// NotAllowed is part of the words about a program that the governor does not allow.
const NotAllowed = "does not allow contract"

// checkAllowed says why the governor does not allow an effect on the row of a contract, and nothing if it
// does. Only a new source is asked about, so a contract can always be closed, opened or dropped. A function
// that fails allows nothing: an administrator can drop such a governor.
func (rt *Runtime) checkAllowed(view execution.View, tuple []byte, e *execution.Effect, out *execution.Outcome) (string, error) {
	if !editions.Of(rt.Edition()).FoundingFiles || view.Block().Governor == "" {
		return "", nil
	}
	governor, err := rt.Find(view, view.Block().Governor)
	if governor == nil || governor.Function(MaySet) == nil {
		return "", err
	}

	comps, err := key.Decode(tuple)
	if err != nil || len(comps) != 1 { // no call finds such a row
		return "", err
	}
	name := comps[0].String()
	before, exists, err := view.Row(e.Key)
	if err != nil {
		return "", err
	}
	after := before
	for i := range out.Effects { // together they can make a program that none of them makes alone
		if bytes.Equal(out.Effects[i].Key, e.Key) {
			after, exists, _ = roweffect.Apply(nil, after, exists, &out.Effects[i]) // the executor refuses an effect that fails
		}
	}
	hash := programHash(after)
	if hash.IsZero() || hash == programHash(before) {
		return "", nil
	}

	w := rt.newCallState(view, nil)
	w.frames = append(w.frames, frame{Contract: governor})
	answer, _, err := w.run(governor.Function(MaySet), []lang.Value{lang.OfText(name), lang.OfBytes(string(hash[:]))}, maySetSteps)
	out.Timed = out.Timed || w.isTimed
	if err != nil && !errors.As(err, new(*lang.Refusal)) {
		return "", err
	}
	if err == nil && answer.IsTrue() {
		return "", nil
	}
	return fmt.Sprintf("%s: the governor %s %s %s with the hash %s", ContractTable, governor.Name, NotAllowed, name, hash), nil
}

// programHash returns the SHA-256 of the source in a contract's row, and zero if the row is no program. The
// row of a packed source has that hash, and checkContractRow has compared the two.
func programHash(row []byte) object.Hash {
	if !isProgram(row) {
		return object.Hash{}
	}
	if source, isText := textIn(row, SourceField); isText {
		return object.Sum([]byte(source))
	}
	checksum, _ := textIn(row, ChecksumField)
	hash, _ := object.ParseHash(checksum)
	return hash
}
