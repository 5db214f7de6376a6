package filetext

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/form"
	"aergo/format/workbook"
	"aergo/internal/lists"
)

// After a merge a workbook has a saved version from each side. The merged form has every change that staging
// could see, and any version can be patched to it. But if another program has saved the file, staging cannot
// tell a change of a chart or a rule from a resave, and it shares no filter criteria. Only that side's bytes
// have such changes:
//
//	one side has them                      the others are patched into its bytes
//	several, and one program saved them    they are compared with each other, and a difference is a conflict
//	several, or those bytes do not fit     a note says what may be missing
//	none                                   a side that has changed only values is patched into the other
//
// The bytes of a side whose program has dropped a part, such as a slicer, are used only if no others fit.

// savedSide is a saved version of a merged workbook.
type savedSide struct {
	Version
	view     View
	program  string
	foreign  []string           // see [workbook.Book.Foreign]
	data     []byte             // uncompressed
	snapshot *workbook.Snapshot // with the present rows; nil if it is not needed, or the version does not fit them

	files map[string]uint32 // the checksums of its files without the tables' values

	patched [][]byte // the keys of the rows in which the snapshot differs from the version

	onlyValues bool     // it has changed no other byte
	hasForm    bool     // it has the merged form
	canBeUsed  bool     // it lacks only details of that form
	isResaved  bool     // it may have changes that the form lacks
	unshared   []string // the topics outside the form that it has changed
	unseen     []string // if it is resaved, the things in which it may have such changes
	lost       []string // the parts that its program has dropped
}

// Choice says which side's bytes a merged workbook gets.
type Choice struct {
	sides     []*savedSide
	used      *savedSide   // nil if any side will do
	newer     form.Details // the details that have changed since the sides parted
	Notes     []string
	Conflicts []string // what differs between the sides
	Settled   []string // likewise, if an upload has chosen between them

	base         *savedSide          // from which the sides have parted; nil if the clone lacks it
	baseRevision string              // a commit that has it
	failure      error               // why the sides cannot be read
	isLarge      bool                // see isLargeBook
	keys         map[string][]string // the key columns of the versions' tables, by sheet
}

// ChooseSide returns the choice among the versions, which it makes once.
func (b *Book) ChooseSide(ctx context.Context) (*Choice, error) {
	if b.choice != nil {
		return b.choice, nil
	}
	b.choice = &Choice{keys: map[string][]string{}}
	if !b.IsMerged() {
		return b.choice, nil
	}
	sides, err := b.compareSides(ctx)
	if err != nil {
		b.choice.failure = err
		return b.choice, ctx.Err() // patching reports a version that cannot be read
	}

	rank := func(side *savedSide) (n int) {
		for _, is := range []bool{
			side.canBeUsed, len(side.lost) == 0, side.isResaved, !side.isOverruled(sides),
			len(side.unshared) > 0, !side.onlyValues, side.hasForm, side.ID() == b.Own,
		} {
			n *= 2
			if is {
				n++
			}
		}
		return n
	}
	isLesser := func(side *savedSide) bool { return side.onlyValues || len(side.lost) > 0 }
	best := slices.MaxFunc(sides, func(x, y *savedSide) int { return rank(x) - rank(y) })
	if best.hasForm || best.canBeUsed && (best.isResaved || len(best.unshared) > 0 || slices.ContainsFunc(sides, isLesser)) {
		b.choice.used = best
	}
	b.choice.sides = sides
	b.choice.listLosses()
	return b.choice, nil
}

// Preferred returns the version whose bytes the workbook gets, or nil if any will do.
func (b *Book) Preferred(ctx context.Context) (*Version, error) {
	choice, err := b.ChooseSide(ctx)
	if choice.used == nil {
		return nil, err
	}
	return &choice.used.Version, err
}

// isOverruled reports whether an upload has preferred the formatting of another side.
func (side *savedSide) isOverruled(sides []*savedSide) bool {
	return side.view.Looks == "theirs" ||
		slices.ContainsFunc(sides, func(other *savedSide) bool {
			return other.view.Looks == "mine" && other.Clock > side.Clock
		})
}

func (side *savedSide) differences(other *savedSide, shared form.Details) []string {
	return side.snapshot.Differences(other.snapshot, shared, slices.Concat(side.patched, other.patched))
}

// listLosses sets the notes and conflicts about the sides whose bytes are not used. Without a chosen side,
// the workbook is built from the form, which has the bytes of any of them.
func (c *Choice) listLosses() {
	c.Notes, c.Conflicts, c.Settled = nil, nil, nil
	for i, side := range c.sides {
		if side != c.used {
			c.compare(side, cmp.Or(c.used, c.sides[(i+1)%len(c.sides)]))
		}
	}
	slices.Sort(c.Conflicts)
	c.Notes, c.Conflicts = slices.Compact(c.Notes), slices.Compact(c.Conflicts)
}

// compare records what may be lost if the workbook has the bytes of used instead of side.
func (c *Choice) compare(side, used *savedSide) {
	isComparable := side.snapshot != nil && used.snapshot != nil && side.snapshot.IsComparable(used.snapshot)
	var differences []string
	if side.isResaved && isComparable {
		differences = side.differences(used, c.newer)
	}
	isKnown := side.isResaved && isComparable && (side.view.Stored == used.view.Stored || len(differences) == 0)
	switch {
	case isKnown && side.isOverruled(c.sides):
		c.Settled = append(c.Settled, differences...)
	case isKnown:
		c.Conflicts = append(c.Conflicts, differences...)
	case side.isResaved && len(side.unseen) > 0:
		c.Notes = append(c.Notes, fmt.Sprintf("it has the formatting %s; one side has saved it with %s, where a change "+
			"cannot be told from saving, and may be missing in: %s",
			c.describeUsed(), workbook.NameProgram(side.program), strings.Join(side.unseen, "; ")))
	}
	if gone := workbook.Lost(used.lost, side.lost); c.used != nil && len(gone) > 0 {
		c.Notes = append(c.Notes, fmt.Sprintf("it lacks the %s, which %s has left out",
			strings.Join(gone, " and "), workbook.NameProgram(used.program)))
	}

	lost := side.unshared
	if isComparable {
		differing := side.snapshot.UnsharedDifferences(used.snapshot)
		lost = slices.DeleteFunc(slices.Clone(lost), func(topic string) bool { return !slices.Contains(differing, topic) })
	}
	if len(lost) > 0 {
		c.Notes = append(c.Notes, "it may lack one side's "+strings.Join(lost, " and "))
	}
}

func (c *Choice) describeUsed() string {
	if c.used == nil {
		return "that was last stored as a whole"
	}
	return "of the version that " + workbook.NameProgram(c.used.program) + " has saved"
}

// compareSides reads the sides, and compares each with the version from which they have parted. If the clone
// lacks that version, any side may have been resaved.
func (b *Book) compareSides(ctx context.Context) (sides []*savedSide, _ error) {
	details, err := b.readDetails(ctx, b.File)
	if err != nil {
		return nil, err
	}
	var base *savedSide
	var gone form.Details
	stored, storedBefore := DigestForm(b.File.Row), ""
	b.choice.newer = details
	if v, rev, err := b.findBase(ctx); err == nil {
		if base, err = b.readSide(ctx, v); err != nil {
			return nil, err
		}
		row, then, err := b.readFormAt(ctx, rev)
		if err != nil {
			return nil, err
		}
		b.choice.base, b.choice.baseRevision, storedBefore = base, rev, DigestForm(row)
		b.choice.newer, gone = form.CompareDetails(then, details)
	}

	for _, v := range b.Versions {
		side, err := b.readSide(ctx, v)
		if err != nil {
			return nil, err
		}
		side.hasForm = side.view.Form == DigestWithDetails(stored, details)
		side.view.Stored = cmp.Or(side.view.Stored, storedBefore) // aergo 0.6 did not record it
		side.canBeUsed = side.hasForm || side.view.Stored == stored && len(gone) == 0
		side.isResaved = base == nil || side.program != base.program
		side.unseen = []string{"formatting"}
		if base != nil && side.isResaved {
			side.lost = workbook.Lost(base.foreign, side.foreign)
		}
		sides = append(sides, side)
	}
	if err := b.takeSnapshots(ctx, base, sides); err != nil {
		return nil, err
	}

	for _, side := range sides {
		switch {
		case base == nil || base.snapshot == nil || side.snapshot == nil: // nothing more is known
		case side.isResaved:
			side.unseen = side.snapshot.UnseenSince(base.snapshot)
		default:
			side.onlyValues = maps.Equal(side.files, base.files)
			side.unshared = side.snapshot.UnsharedDifferences(base.snapshot)
			// Another program may have saved it in between.
			side.isResaved = side.view.Stored == storedBefore && len(side.differences(base, b.choice.newer)) > 0
		}
	}
	return sides, nil
}

// takeSnapshots describes the sides and their base, which may be nil. In a large workbook that is worth its
// cost only if several sides were resaved, since the bytes of just one can be kept.
func (b *Book) takeSnapshots(ctx context.Context, base *savedSide, sides []*savedSide) error {
	wanted := slices.DeleteFunc(append([]*savedSide{base}, sides...), func(side *savedSide) bool { return side == nil })
	b.choice.isLarge = isLargeBook(ctx, sides[0].data)
	if b.choice.isLarge {
		wanted = slices.DeleteFunc(wanted, func(side *savedSide) bool { return !side.isResaved })
	}
	if len(wanted) < 2 || wanted[0] == base && b.snapshotExcerpts(ctx, wanted) {
		return nil
	}
	for _, side := range wanted {
		if err := b.takeSnapshot(ctx, side); err != nil {
			return err
		}
	}
	return nil
}

// snapshotExcerpts describes a base and its sides without their common rows. That is enough if they have the
// same rows and looks: they need no patch then, and a column's usual format is of no concern.
func (b *Book) snapshotExcerpts(ctx context.Context, all []*savedSide) bool {
	if slices.ContainsFunc(all, func(side *savedSide) bool { return side.isResaved || len(side.view.Tables) == 0 }) {
		return false
	}
	x := b.File.kind().CutCommonRows(lists.Map(all, func(side *savedSide) []byte { return side.data }), b.choice.keys)
	if x == nil || !x.HasSameStyles {
		return false
	}

	for i, side := range all {
		d := &Draft{}
		for _, t := range side.view.Tables {
			part, _, err := readTable(ctx, b, b.File.Name, t, x.Files[i])
			if err != nil {
				return false
			}
			d.Parts = append(d.Parts, part)
		}
		if side.describe(d) != nil || !side.snapshot.HasRowsOf(all[0].snapshot) || len(side.differences(all[0], nil)) > 0 {
			return false
		}
	}
	return true
}

func (b *Book) readSide(ctx context.Context, v Version) (side *savedSide, err error) {
	side = &savedSide{Version: v}
	if side.view, err = v.ReadView(ctx); err != nil {
		return nil, err
	}
	if side.data, err = v.readStored(ctx); err != nil {
		return nil, err
	}
	opened, err := b.File.kind().OpenBytes(side.data)
	if err != nil {
		return nil, err
	}
	side.program, side.foreign = opened.Program(), opened.Foreign()
	for _, t := range side.view.Tables {
		if shown, err := b.Open(ctx, t.Table); err == nil { // building the workbook reports both errors
			if at, err := workbook.Choose(opened.Sheets(), format.Options{Sheet: t.Reading.Sheet, Key: shown.Schema.Key}); err == nil {
				b.choice.keys[opened.Sheets()[at].Name] = shown.Schema.Key
			}
		}
	}
	return side, nil
}

func (b *Book) takeSnapshot(ctx context.Context, side *savedSide) error {
	side.snapshot = nil
	if len(side.view.Tables) == 0 {
		return nil
	}
	d, err := PatchRows(ctx, b, b.File.Name, side.view, side.data)
	if err != nil { // only its program is known then
		return ctx.Err()
	}
	side.patched = lists.Map(d.Patched, func(c format.Change) []byte { return c.Tuple })
	return side.describe(d)
}

func (side *savedSide) describe(d *Draft) error {
	stripped, err := d.Book().Strip()
	if err != nil {
		return err
	}
	side.snapshot = stripped.Snapshot(side.view.Outline)
	side.files, err = stripped.Checksums()
	return err
}

// addNewerDetails gives the draft of the chosen side the details that the other sides have changed. It
// reports false if that needs a sheet, row or column which the side has removed. No side is
// preferred from then on.
func (b *Book) addNewerDetails(ctx context.Context, d *Draft) (bool, error) {
	f, err := ReadForm(ctx, b, b.File.Row)
	if err != nil {
		return false, err
	}
	manifest, err := f.Manifest(b.File.Format)
	if err != nil {
		return false, err
	}
	if d.Outline == nil {
		stripped, err := d.Book().Strip()
		if err != nil {
			return false, err
		}
		d.Outline = workbook.PlainOutline(stripped.Sheets)
	}
	to, _ := manifest.Outline.With(f.Details, manifest.TableSheets())
	if d.Outline.Restores(to) {
		b.choice.used = nil
		b.choice.listLosses()
		return false, nil
	}
	return true, d.Update(to, b.choice.newer)
}
