package explain

import (
	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/repo/object"
	"aergo/table/value"
)

// hideErased replaces the arguments that a call has kept in spite of an erasure.
func hideErased(l *branch.Ledger, ops []exchange.Operation) {
	if len(ops) == 0 || ops[0].Call == nil {
		return
	}
	args := ops[0].Call.Args
	for erased := range l.Erased.Now().Values() {
		for i := range args {
			if !value.IsNumber(args[i]) && object.Sum(args[i]) == erased.Hash {
				args[i] = value.AppendText(nil, "(erased)")
			}
		}
	}
}
