package vm

import (
	"errors"
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/repo/editions"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

// reserveTables declares whole tables for a call whose rows cannot be predicted, and reports whether these
// hold all that the call can reach. They do not if it calls other contracts, if a table may have a guard, or
// if the rules of a written table keep entries elsewhere.
func (f *accessRecorder) reserveTables(call *Call) (bool, error) {
	if !editions.Of(f.rt.Edition()).ReservedTables {
		return false, nil
	}
	_, fn, err := f.rt.findFunction(f.base, call.Contract, call.Function)
	if err != nil {
		return false, err
	}
	if !fn.HasUses || fn.Upgrade || fn.CallsAny || len(fn.Calls) > 0 {
		return false, nil
	}

	names := slices.Concat(fn.Writes, fn.Reads)
	for i, name := range names {
		t, err := f.rt.open(f.reader, name)
		if err != nil && !errors.As(err, new(*lang.Refusal)) {
			return false, err
		}
		if t == nil || strings.Contains(name, ".") {
			return false, nil
		}
		if i < len(fn.Writes) && t.set != nil && (t.set.AffectsEntries(nil) || t.set.Referenced || t.set.Handovers != nil) {
			return false, nil
		}
	}

	for _, name := range names {
		f.add(execution.Access{Key: key.TablePrefix(name), Part: execution.PartBelow, Mode: execution.Read})
	}
	for _, name := range fn.Writes {
		f.add(execution.Access{Key: key.TablePrefix(name), Part: execution.PartAll, IsReserved: true})
	}
	return true, nil
}
