package imports

import (
	"fmt"

	"aergo/contract/table/manner"
)

// notes names the columns in which several cells change as if a spreadsheet had only written them anew.
// Without a base nobody knows, so an import takes them as they are.
func (d *rowDiffer) notes() (notes []string) {
	const advice = "if only a spreadsheet has written them so, import the file with --base HEAD"
	for _, kind := range d.restyled.Kinds() {
		if c := d.restyled[kind]; c.Same > 1 || kind.Manner == manner.LongNumber {
			notes = append(notes, fmt.Sprintf("%s: %d cells change, as %s to %s; %s", kind.Column, c.Same, c.Before, c.After, advice))
		}
	}
	return notes
}
