package simulation

import (
	"fmt"
	"maps"
	"slices"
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
		checkCounters, checkAccounts, checkShop, checkFares, checkAddedTables,
		checkReferences, checkReplies, checkChaincode, checkInvoices, checkSchemas, checkStatus,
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

// checkStatus checks that aergo status reports conflicts if and only if aergo conflicts lists some.
func checkStatus(a audit) *violation {
	if a.pending == 0 && (a.open > 0) != (len(a.conflicts) > 0) {
		return violationf("one answer", "", "status reports %d waiting transactions, and %d conflicts are listed", a.open, len(a.conflicts))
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
		fate, count := a.edits.fateOf(e), a.shown[e.word]
		isMissing, isBack := count == 0 && !a.listed[e.word], fate == void && count > 0
		a.model.exempts("a missing value whose fate is open", 85, fate == optional && isMissing)
		isHidden := a.model.exempts("a value that a conflict hides", 20, fate == due && isMissing && a.isHidden(e.cell))
		isOpen := a.model.exempts("a replaced value that a conflict shows", 3, isBack && a.isOpen(e.cell))
		switch {
		case fate == due && isMissing && !isHidden:
			probe := fmt.Sprintf("{ %s || :; %s conflicts; } | grep -w %s", export, a.site.name, e.word)
			return violationf("value lost", probe, "%v is neither shown nor listed", e)
		case isBack && !isOpen:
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
		isBack := a.edits.fateOf(e) == due && !a.edits.isOverruled(e.cell)
		if !a.model.exempts("a deleted row that was made twice", 40, isBack && a.edits.wasMadeTwice(e.cell)) && isBack {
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
