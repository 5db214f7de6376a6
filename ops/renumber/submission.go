package renumber

import (
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/keytext"
)

// GuardSubmission returns a runtime for writing one submission. It fails with ErrOtherRow for a transaction
// that names a row by a number which an earlier call of the submission has computed.
//
// Other people's calls may run first, and take that number. Only the author can check this, since the
// receiver does not know which accepted submissions the author has seen.
func GuardSubmission(runtime branch.Runtime) branch.Runtime {
	return &submissionGuard{Runtime: runtime, computed: map[string][]rowkey.Component{}}
}

// The keys in built-in tables, and those as long as a digest or an address, follow from a call's arguments.
const (
	builtinPrefix  = "aergo."
	minDigestBytes = 32
)

func isDigest(c rowkey.Component) bool { return len(c.String()) >= minDigestBytes }

type submissionGuard struct {
	branch.Runtime
	computed map[string][]rowkey.Component // the rows that calls have numbered, and their numbers
	tables   []string                      // the tables of these rows
}

// Run implements branch.Runtime.
func (g *submissionGuard) Run(
	tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	isCall := tx.Kind == object.TransactionCall
	if !isCall && len(g.computed) == 0 {
		return g.Runtime.Run(tx, dict, view, m, out)
	}

	t := branch.TxTrace{IsOfContract: isCall}
	if err := g.Runtime.Run(tx, dict, readRecorder{view, g.computed, &t.Read}, m, out); err != nil || out.Verdict != object.VerdictApplied {
		return err
	}
	args, err := listArguments(tx, dict)
	if err != nil {
		return err
	}
	if err := g.addEffects(&t, view, out.Effects); err != nil {
		return err
	}

	var used []string
	for row, how := range newFootprint(&t, g.tables).rows {
		if how != created && g.computed[row] != nil && (!isCall || sharesComponent(g.computed[row], args)) {
			used = append(used, row)
		}
	}
	if len(used) > 0 {
		return hint.With(fmt.Errorf("%w: it uses %s, but an earlier call of this submission creates that row, and may get another key",
			ErrOtherRow, keytext.NameRow(slices.Min(used))), "submit the lines before this one with aergo submit; "+
			"then run aergo fetch, look up the new key, and submit the rest")
	}
	if isCall {
		g.recordComputed(&t, append(args, readCaller(tx, dict, view)))
	}
	return nil
}

// readCaller returns the name by which a valid call's function knows its caller.
func readCaller(tx *object.Transaction, dict any, view execution.View) rowkey.Component {
	call, _ := vm.ReadCall(tx, dict)
	name, _ := view.Bearer(call.Caller)
	return rowkey.Text(name)
}

// addEffects adds effects to t, with their rows as they are in view and as they become.
func (g *submissionGuard) addEffects(t *branch.TxTrace, view execution.View, effects []execution.Effect) error {
	for i := range effects {
		before, exists, err := view.Row(effects[i].Key)
		if err != nil {
			return err
		}
		var after []byte
		if len(g.computed) > 0 { // only references need it, and the overlay reports an effect that does not fit
			after, _, _ = g.Apply(before, exists, &effects[i])
		}
		if !exists {
			before = nil
		}
		t.Before, t.After = append(t.Before, before), append(t.After, after)
	}
	t.Effects = effects
	return nil
}

func (g *submissionGuard) recordComputed(call *branch.TxTrace, args []rowkey.Component) {
	for i, e := range call.Effects {
		kind, name, _, err := rowkey.Split(e.Key)
		if err != nil || kind != rowkey.KindRow || call.Before[i] != nil || strings.HasPrefix(name, builtinPrefix) {
			continue
		}
		numbers := slices.DeleteFunc(listComputed(string(e.Key), args), isDigest)
		if len(numbers) == 0 {
			continue
		}
		g.computed[string(e.Key)] = numbers
		if !slices.Contains(g.tables, name) {
			g.tables = append(g.tables, name)
		}
	}
}

// readRecorder is a view that lists the watched rows which are looked up through it.
type readRecorder struct {
	execution.View
	watched map[string][]rowkey.Component
	read    *[]string
}

func (r readRecorder) record(k []byte) {
	if r.watched[string(k)] != nil {
		*r.read = append(*r.read, string(k))
	}
}

func (r readRecorder) Exists(k []byte) (bool, error) {
	r.record(k)
	return r.View.Exists(k)
}

func (r readRecorder) Field(k []byte, name string) ([]byte, bool, error) {
	r.record(k)
	return r.View.Field(k, name)
}

func (r readRecorder) Row(k []byte) ([]byte, bool, error) {
	r.record(k)
	return r.View.Row(k)
}
