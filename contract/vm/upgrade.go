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

// An upgrade function runs once, on whichever branch and after whichever merges: the contract's row lists
// those that have. Until all have, the contract takes no other call, for its tables are not what its
// functions expect.

// Upgrading begins the words about a call of a contract whose upgrade has not run.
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

// upgradeMarker returns what the contract's row lists when an upgrade function has run.
func upgradeMarker(f *lang.Function) string {
	if f.Version == "" {
		return f.Name
	}
	return f.Name + "@" + f.Version
}

// upgradesAfter returns what the contract's row lists after an upgrade function, which brings it to its
// present version.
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

// HasRun reports whether a function of the contract is one of an upgrade that is over.
func (c *Contract) HasRun(f *lang.Function) bool { return f.Upgrade && !slices.Contains(c.Waits, f) }

// checkUpgradeOrder refuses all functions but the next one of an upgrade that is under way.
func (c *Contract) checkUpgradeOrder(f *lang.Function) error {
	if len(c.Waits) == 0 || c.Waits[0] == f {
		return nil
	}
	return lang.Refuse("%s: %s.%s has to run first", Upgrading, c.Name, c.Waits[0].Name)
}

// upgrade refuses a caller who may not upgrade a contract, and else notes in its row that the function has
// run.
func (w *callState) upgrade(c *Contract, f *lang.Function) error {
	closed, err := w.rt.IsClosed(w.view, c)
	if err != nil {
		return err
	}
	if closed && !w.view.Administers() {
		return lang.Refuse("contract %s is closed, %s upgrades it", c.Name, OnlyAdministrators)
	}

	note := execution.Effect{Kind: execution.EffectFields}
	roweffect.AddField(&note, upgradesField, listOf(c.upgradesAfter(f)))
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
