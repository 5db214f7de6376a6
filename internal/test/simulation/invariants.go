package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// violation is a broken promise of the product.
type violation struct {
	promise string // a short name, which shrinking preserves
	detail  string
	probe   string // a shell command that fails while the bug is present; may be empty
}

func violationf(promise, probe, format string, args ...any) *violation {
	return &violation{promise: promise, detail: fmt.Sprintf(format, args...), probe: probe}
}

// audit compares the view of one repository with its model.
type audit struct {
	*view
	site  *site
	model *model
	edits branchEdits // the edits on the checked-out branch, including pending edits
}

// invariants returns the checks that every repository passes after every command.
func invariants() []func(audit) *violation {
	return []func(audit) *violation{
		checkBranches, checkValues, checkNothingElse, checkRemovals, checkRivalRows,
		checkCounters, checkAccounts, checkReferences, checkReplies, checkChaincode,
	}
}

// checkInvariants checks a snapshot of the simulated repository s against the model, and returns the first
// violation of an invariant, or nil.
func checkInvariants(m *model, s *site) *violation {
	a := audit{view: s.view, site: s, model: m, edits: m.list(s.repo.checkedOut().all())}
	for _, check := range invariants() {
		if v := check(a); v != nil {
			v.detail = s.name + ": " + v.detail
			return v
		}
	}
	return nil
}

// checkBranches checks that all branches whose head is the same block have the same edits in the model. It
// also checks which branch is checked out, that branch's merge logic, and whether it has pending edits.
func checkBranches(a audit) *violation {
	r := a.site.repo
	for _, name := range slices.Sorted(maps.Keys(r.branches)) {
		head, exists := a.heads[name]
		if !exists {
			return violationf("branches", a.site.name+" log "+name, "branch %s is gone", name)
		}
		want := r.branches[name].committed
		got, known := a.model.versions[head]
		if known && !a.model.differOnlyInDecisions(got, want) {
			return violationf("branches", "", "branch %s is at an earlier head, which lacks %v and has %v",
				name, a.model.list(want.minus(got)), a.model.list(got.minus(want)))
		}
	}

	switch b := r.checkedOut(); {
	case a.branch != r.current:
		return violationf("branches", "", "%s is checked out in place of %s", a.branch, r.current)
	case a.logic != b.logic:
		return violationf("merge logic", "", "%s has the merge logic %q in place of %q", a.branch, a.logic, b.logic)
	case a.pending > 0 && b.pending.isEmpty():
		return violationf("pending", "", "%d transactions are pending, and nothing should be", a.pending)
	case a.pending == 0 && !b.pending.isEmpty():
		return violationf("pending", "", "nothing is pending, and %v should be", a.model.list(b.pending))
	}
	return nil
}

// checkValues checks that every acknowledged value is shown once, is listed as a conflict, or was replaced by
// a person who saw it, and that a replaced value does not come back.
func checkValues(a audit) *violation {
	for _, e := range a.edits {
		if e.word == "" {
			continue
		}
		export := a.exportCommand(e.table)
		switch fate, count := a.edits.fateOf(e), a.shown[e.word]; {
		case fate == due && count == 0 && !a.listed[e.word] && !a.isHidden(e.cell):
			probe := fmt.Sprintf("{ %s || :; %s conflicts; } | grep -w %s", export, a.site.name, e.word)
			return violationf("value lost", probe, "%v is neither shown nor listed", e)
		case fate == void && count > 0 && !a.isOpen(e.cell):
			return violationf("value back", fmt.Sprintf("! %s | grep -w %s", export, e.word), "%v was replaced, and is shown", e)
		case e.kind == element && count > 1:
			probe := fmt.Sprintf(`[ "$(%s | grep -ow %s | wc -l)" -eq 1 ]`, export, e.word)
			return violationf("value doubled", probe, "%v is shown %d times", e, count)
		}
	}
	return nil
}

// checkNothingElse checks that a branch shows no edit that was dropped, or was never merged into it.
func checkNothingElse(a audit) *violation {
	has := a.site.repo.checkedOut().all()
	for _, e := range a.model.edits {
		if e.word != "" && !has.has(e) && a.shown[e.word] > 0 {
			probe := fmt.Sprintf("! %s | grep -w %s", a.exportCommand(e.table), e.word)
			return violationf("stray value", probe, "%v is shown, and does not belong to the branch", e)
		}
	}
	return nil
}

// checkRemovals checks that a deleted row stays deleted, or is in conflict, until a person knowingly keeps
// it.
func checkRemovals(a audit) *violation {
	for _, e := range a.edits {
		if e.kind != removal || e.row == "" || !a.exists(e.cell) || a.isOpen(e.cell) {
			continue
		}
		if a.edits.fateOf(e) == due && !a.edits.isOverruled(e.cell) && !a.edits.wasMadeTwice(e.cell) {
			probe := fmt.Sprintf("! %s get %s %s", a.site.name, a.table(e.table).name, e.row)
			return violationf("row back", probe, "%v has no effect, and is not listed", e)
		}
	}
	return nil
}

// checkRivalRows checks that no row mixes the values of two rows that were created independently under its
// key.
func checkRivalRows(a audit) *violation {
	insertions := a.edits.filter(func(e *edit) bool { return e.kind == insertion && e.word != "" })
	for _, own := range insertions {
		row := a.table(own.table).rows[own.row]
		for _, rival := range insertions {
			if rival == own || rival.cell != own.cell || row[own.column] != own.word {
				continue
			}
			for _, e := range a.edits {
				if e.kind == write && e.wholeRow() == own.wholeRow() && row[e.column] == e.word && e.seen.has(rival) && !e.seen.has(own) {
					probe := fmt.Sprintf("! %s | grep -w %s | grep -w %s", a.exportCommand(e.table), own.word, e.word)
					return violationf("rows mixed", probe, "%v belongs to another row than %v", e, own)
				}
			}
		}
	}
	return nil
}

// checkCounters checks that each addition counts exactly once. Amounts are distinct powers of three, so a
// counter written in base three has one digit for each addition, which says how often it has counted.
func checkCounters(a audit) *violation {
	for _, name := range slices.Sorted(maps.Keys(a.tables)) {
		for _, key := range a.tables[name].keys() {
			counter := cell{name, key, sold}
			got, err := strconv.ParseInt(a.tables[name].rows[key][sold], 10, 64)
			if err != nil && !a.edits.any(func(e *edit) bool { return e.cell == counter }) {
				continue
			}
			if want := a.expectedCount(counter, got); err != nil || got != want {
				return violationf("count", a.cellProbe(counter, want), "%s/%s has sold %q, and its additions come to %d",
					name, key, a.tables[name].rows[key][sold], want)
			}
		}
	}
	return nil
}

// expectedCount returns the sum of the additions that a counter should show. An addition that the model
// allows to be either applied or not is included if the counter's actual value, got, includes it.
func (a audit) expectedCount(counter cell, got int64) int64 {
	var sum int64
	for _, e := range a.edits {
		if e.kind != addition || e.cell != counter {
			continue
		}
		fate := a.edits.fateOf(e)
		if a.waiting[e.amount] || a.edits.wasMadeTwice(counter.wholeRow()) {
			fate = optional
		}
		if fate == due || fate == optional && got/e.amount%3 == 1 {
			sum += e.amount
		}
	}
	return sum
}

// checkAccounts checks that no account is overdrawn, and that the balances result from whole transfers, each
// counted once. That conserves their sum.
func checkAccounts(a audit) *violation {
	rows := a.table(accounts).rows
	unexplained := map[string]int64{}
	for _, key := range a.table(accounts).keys() {
		balance, err := strconv.ParseInt(rows[key]["balance"], 10, 64)
		if err != nil || balance < 0 {
			probe := fmt.Sprintf(`[ "$(%s get %s %s balance)" -ge 0 ]`, a.site.name, accounts, key)
			return violationf("rule", probe, "account %s has the balance %q", key, rows[key]["balance"])
		}
		unexplained[key] = balance - openingBalance
	}

	var doubtful branchEdits
	for _, e := range a.edits.filter(func(e *edit) bool { return e.kind == transfer }) {
		// A transfer and its revert have the same amount, so a waiting transaction with that amount may be
		// either. The revert of a contract call has no amount: it is listed as a waiting put of the old
		// balances.
		isReverted := a.edits.any(func(other *edit) bool { return other.cancels.has(e) })
		mayWait := a.waiting[e.amount] || e.isCall && a.waitingPuts[e.wholeRow()]
		switch fate := a.edits.fateOf(e); {
		case fate == optional || mayWait && isReverted:
			doubtful = append(doubtful, e)
		case fate == due && !a.waiting[e.amount]:
			unexplained[e.row] += e.amount
			unexplained[e.payee] -= e.amount
		}
	}

	if explains(doubtful, unexplained) {
		return nil
	}
	for _, key := range a.table(accounts).keys() {
		if balance, _ := strconv.ParseInt(rows[key]["balance"], 10, 64); unexplained[key] != 0 {
			probe := a.cellProbe(cell{accounts, key, "balance"}, balance-unexplained[key])
			return violationf("sum", probe, "the balances are off by %v, with doubt only about %v", unexplained, doubtful)
		}
	}
	return nil
}

// explains reports whether some subset of transfers accounts exactly for the given differences in balances.
func explains(transfers branchEdits, differences map[string]int64) bool {
	if len(transfers) == 0 {
		return !slices.ContainsFunc(slices.Collect(maps.Values(differences)), func(d int64) bool { return d != 0 })
	}
	first, rest := transfers[0], maps.Clone(differences)
	rest[first.row] += first.amount
	rest[first.payee] -= first.amount
	return explains(transfers[1:], differences) || explains(transfers[1:], rest)
}

// checkReferences checks that every row of the table orders refers to an existing supplier, if that table has
// a rule that requires it.
func checkReferences(a audit) *violation {
	t := a.table(orders)
	for _, key := range t.keys() {
		if supplier := t.rows[key]["supplier"]; t.refersTo != "" && !a.exists(cell{table: t.refersTo, row: supplier}) {
			probe := fmt.Sprintf("%[1]s get %[2]s %[3]s || ! %[1]s schema %[4]s | grep refers", a.site.name, t.refersTo, supplier, t.name)
			return violationf("rule", probe, "order %s refers to %s, which %s lacks", key, supplier, t.refersTo)
		}
	}
	return nil
}

func (a audit) exportCommand(table string) string {
	return fmt.Sprintf("%s export %s --format csv", a.site.name, a.table(table).name)
}

func (a audit) cellProbe(c cell, want int64) string {
	return fmt.Sprintf(`[ "$(%s get %s %s %s)" = %d ]`, a.site.name, a.table(c.table).name, c.row, c.column, want)
}
