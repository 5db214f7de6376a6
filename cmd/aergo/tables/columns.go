package tables

import (
	"aergo/cmd/aergo/ui"
	"aergo/ops/display"
	"aergo/repo"
)

// printColumns describes how the columns of a table have changed.
func (a Commands) printColumns(d repo.Difference) {
	a.UI.Printf("%s\n", a.UI.Strong("~ "+d.Table+": columns"))
	for _, f := range d.Fields {
		a.UI.Printf("    %s\n", ui.Clean(display.DescribeSchemaField(f)))
	}
}
