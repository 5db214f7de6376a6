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

// MaySet is the name of the function by which the governor contract restricts which contracts may be deployed
// on a ledger:
//
//	may_set(contract TEXT, hash BYTES) RETURNS BOOLEAN
//
// It is called while a transaction is executed, so that its result applies to commits, merges, replays and
// validators alike, with or without a network.
const MaySet = "may_set"

// maySetSteps is the step limit for one call of MaySet.
const maySetSteps = 20_000

// NotAllowed is part of the error message for a contract that the governor does not allow.
const NotAllowed = "does not allow contract"

// checkAllowed returns the reason why the governor forbids e, a change to the row that stores a contract, or
// "" if the governor allows the change. The governor is consulted only if the contract's source code changes,
// so a contract can always be closed, opened or dropped. If the call to the governor's function MaySet is
// itself refused, no new source is allowed; an administrator can drop such a governor.
func (rt *Runtime) checkAllowed(view execution.View, tuple []byte, e *execution.Effect, out *execution.Outcome) (string, error) {
	if !editions.Of(rt.Edition()).FoundingFiles || view.Block().Governor == "" {
		return "", nil
	}
	governor, err := rt.Find(view, view.Block().Governor)
	if governor == nil || governor.Function(MaySet) == nil {
		return "", err
	}

	comps, err := key.Decode(tuple)
	if err != nil || len(comps) != 1 { // such a key names no contract
		return "", err
	}
	name := comps[0].String()
	before, exists, err := view.Row(e.Key)
	if err != nil {
		return "", err
	}
	after := before
	for i := range out.Effects { // several effects may combine to a program
		if bytes.Equal(out.Effects[i].Key, e.Key) {
			after, exists, _ = roweffect.Apply(nil, after, exists, &out.Effects[i]) // the executor refuses an effect that fails
		}
	}
	hash := programHash(after)
	if hash.IsZero() || hash == programHash(before) {
		return "", nil
	}

	w := newCallState(rt, view, nil)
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

// programHash returns the SHA-256 of the source in a contract's row, or zero if the row is not a program. For
// a packed source it trusts the row's checksum, which checkContractRow has verified.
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
