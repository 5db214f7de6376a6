package vm

import (
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// An upgrade function runs only once, on any branch and after any merges, because the contract's row lists
// the upgrades that have run. Until all have run, the contract accepts no other call, since its tables are
// not in the state that its functions expect.

// Upgrading is the start of the error message for calling a contract that has not yet run its upgrade
// function.
const Upgrading = "the contract waits for its upgrade"

// upgrades returns the names of the upgrade functions that have run.
func (c *Contract) upgrades() (names []string) {
	list, _ := table.Lookup(c.row, upgradesField)
	if value.KindOf(list) != value.KindList {
		return nil
	}
	for enc := range value.Elements(list) {
		name, _ := value.AsText(enc)
		names = append(names, string(name))
	}
	return names
}

// upgradeMarker returns the entry that the contract's row gets when the upgrade function f has run.
func upgradeMarker(f *lang.Function) string {
	if f.Version == "" {
		return f.Name
	}
	return f.Name + "@" + f.Version
}

// upgradesAfter returns the list of completed upgrades to store in the contract's row. The argument ran is
// the upgrade function that has just finished. The list also marks every other upgrade function that has a
// Version as done at its current version.
func (c *Contract) upgradesAfter(ran *lang.Function) []string {
	notes := c.upgrades()
	if ran.Version == "" {
		notes = append(notes, ran.Name)
	}
	for _, f := range c.Functions {
		if f.Version != "" {
			notes = append(slices.DeleteFunc(notes, func(note string) bool { return strings.HasPrefix(note, f.Name+"@") }), upgradeMarker(f))
		}
	}
	return notes
}

// HasRun reports whether f is an upgrade function of the contract that is no longer pending.
func (c *Contract) HasRun(f *lang.Function) bool { return f.Upgrade && !slices.Contains(c.Waits, f) }

// checkUpgradeOrder refuses a call of f while the contract has upgrade functions that have not run yet,
// unless f is the next of these.
func (c *Contract) checkUpgradeOrder(f *lang.Function) error {
	if len(c.Waits) == 0 || c.Waits[0] == f {
		return nil
	}
	return lang.Refuse("%s: %s.%s has to run first", Upgrading, c.Name, c.Waits[0].Name)
}

// upgrade records in the contract's row that the upgrade function f has run. It refuses a caller who may not
// upgrade the contract.
func (w *callState) upgrade(c *Contract, f *lang.Function) error {
	closed, err := w.rt.IsClosed(w.view, c)
	if err != nil {
		return err
	}
	if closed && !w.view.Administers() {
		return lang.Refuse("contract %s is closed, %s upgrades it", c.Name, OnlyAdministrators)
	}

	note := execution.Effect{Kind: execution.EffectFields}
	roweffect.AddField(&note, upgradesField, value.AppendTexts(nil, c.upgradesAfter(f)))
	row, _, err := roweffect.Apply(nil, c.row, true, &note)
	if err != nil {
		return lang.Refuse("the row of contract %s has no room for another upgrade", c.Name)
	}
	k, err := contractKey(c.Name)
	if err != nil {
		return err
	}
	w.changes.set(&stagedRow{key: k, before: c.row, existed: true}, row)
	return nil
}
