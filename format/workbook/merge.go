package workbook

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"aergo/format/formula"
	"aergo/internal/lists"
)

// Merge holds the saved versions from which a workbook has been merged.
//
// The merge of tables and details knows which rows are new, but not whether an author has extended a sum over
// a new row, or left a formula out of it. Only the saved versions show that, so [Format.MergeFormulas] checks
// each formula against them. A side has edited a formula if moving the base's rows as a spreadsheet would
// does not reproduce it. The merged formula must read, among the rows of each such side, exactly the rows
// that the side's own formula reads.
//
// If Ann and Ben each append a row, and both extend SUM(C2:C7) to it, the result is SUM(C2:C9). If only Ben
// does, and Ann's row comes first, there is no such range, and the cell is a conflict.
type Merge struct {
	Base  []byte
	Sides []Side              // oldest first
	Keys  map[string][]string // the key columns of each table, by its sheet in the merged workbook
	// Edited has the details that have been stored since the base, by their place in the merged workbook.
	Edited []Address
}

// Side is the workbook that one side of a merge has saved.
type Side struct {
	Data      []byte
	IsPatched bool // aergo has written the rows of an older side into it
}

// HasFormulas reports whether a cell of the workbook has a formula, or cannot be read.
func (f Format) HasFormulas(file []byte) (found bool) {
	b, err := f.OpenBytes(file)
	for i := 0; err == nil && !found && i < len(b.Sheets()); i++ {
		if finder, ok := b.(FormulaFinder); ok && !finder.MayHaveFormulas(i) {
			continue
		}
		err = b.Sheets()[i].Each(func(_ int, cells []Cell) (bool, error) {
			found = slices.ContainsFunc(cells, func(c Cell) bool { return c.IsFormula })
			return !found, nil
		})
	}
	return found || err != nil
}

// Inputs returns the texts of some cells, names and objects of a workbook, with only the ranges of an object.
func (f Format) Inputs(file []byte, at []Address) (Changes, error) {
	v, err := f.readVersion(file)
	if err != nil {
		return nil, err
	}
	for name, a := range v.objects {
		v.Details[a] = v.Details[name]
	}
	texts := Changes{}
	for _, a := range at {
		texts[a] = v.Details[a].Text
	}
	return texts, nil
}

// MergeResult is a merged workbook whose formulas have been checked.
type MergeResult struct {
	Data      []byte
	Conflicts []Address // the formulas, charts and rules that do not agree with all sides, by their place in Data
}

// MergeFormulas corrects the formulas, charts and rules of a merged workbook that lie on a table's sheet,
// or read one, and the types of the tables' cells.
func (f Format) MergeFormulas(merged []byte, m Merge) (MergeResult, error) {
	out := MergeResult{Data: merged}
	changes, conflicts, ok := f.mergeExcerpts(merged, m)
	if !ok {
		all, err := f.readVersions(m.files(merged))
		if err != nil {
			return out, err
		}
		changes, conflicts = newMerger(all, m).merge()
	}
	out.Conflicts = conflicts
	if len(changes) == 0 {
		return out, nil
	}

	b, err := f.OpenBytes(merged)
	if err != nil {
		return out, err
	}
	out.Conflicts = append(out.Conflicts, b.SetDetails(nil, changes)...)
	out.Data, err = b.Bytes()
	return out, err
}

// merge returns the corrections that the merged workbook needs, and its conflicts.
func (g *merger) merge() (changes Changes, conflicts []Address) {
	changes = Changes{}
	for _, a := range g.formulaAddresses() {
		var text string
		var ok, isChanged bool
		if a.Aspect.IsObject() {
			text, ok = g.mergeObject(a)
			a, isChanged = g.merged.objects[a], text != ""
		} else {
			text, ok = g.mergeCell(a)
			isChanged = !isSameFormula(text, g.merged.Details[a].Text)
		}
		if !ok {
			conflicts = append(conflicts, a)
		} else if isChanged {
			changes[a] = text
		}
	}
	g.restoreTypes(changes)
	return changes, conflicts
}

type merger struct {
	base, merged *version
	toMerged     pairing // from the base
	sides        []mergeSide
	keys         map[string][]string
	edited       []Address
	pattern      *regexp.Regexp
	hasOtherRows bool // a table has rows that no side has saved, such as rows from SQL
}

type mergeSide struct {
	*version
	fromBase, toMerged pairing
}

// files returns the base, the sides, and merged unless it is nil.
func (m Merge) files(merged []byte) [][]byte {
	all := append([][]byte{m.Base}, lists.Map(m.Sides, func(side Side) []byte { return side.Data })...)
	return slices.DeleteFunc(append(all, merged), func(file []byte) bool { return file == nil })
}

func (f Format) readVersions(files [][]byte) (all []*version, err error) {
	all = make([]*version, len(files))
	for i := 0; i < len(files) && err == nil; i++ {
		all[i], err = f.readVersion(files[i])
	}
	return all, err
}

// newMerger takes the versions of m.files.
func newMerger(all []*version, m Merge) *merger {
	g := &merger{base: all[0], merged: all[len(all)-1], keys: m.Keys, edited: m.Edited, pattern: refPattern()}
	g.toMerged = pairVersions(g.base, g.merged, m.Keys)
	for i, side := range m.Sides {
		v := all[i+1]
		s := mergeSide{v, pairVersions(g.base, v, m.Keys), pairVersions(v, g.merged, m.Keys)}
		if side.IsPatched {
			g.forgetPatchedRows(s)
		}
		g.sides = append(g.sides, s)
	}

	for sheet := range m.Keys {
		for _, c := range g.merged.cells[sheet] {
			g.hasOtherRows = g.hasOtherRows || !g.isInSide(sheet, c.row)
		}
	}
	return g
}

// isInSide reports whether a side has a row of the merged workbook.
func (g *merger) isInSide(sheet string, row int) bool {
	return slices.ContainsFunc(g.sides, func(s mergeSide) bool {
		at, _ := s.toMerged.back(Address{Sheet: sheet, Row: row})
		return at.Row > 0
	})
}

// forgetPatchedRows takes from s the say about the new rows of the older sides.
func (g *merger) forgetPatchedRows(s mergeSide) {
	for _, sheet := range s.toMerged {
		l := &sheet.rows
		for _, now := range l.now {
			if inBase, _ := s.fromBase.back(Address{Sheet: sheet.old, Row: l.from[now]}); inBase.Row == 0 && g.isInSide(sheet.name, now) {
				l.from[now], l.isWhole = 0, false
			}
		}
		l.now = lists.Filter(l.now, func(now int) bool { return l.from[now] > 0 })
		l.old = slices.Sorted(slices.Values(lists.Map(l.now, l.from.Of)))
	}
}

// formulaAddresses returns the cells, names and objects that concern a table in a side or the result.
func (g *merger) formulaAddresses() []Address {
	all := Changes{}
	add := func(a Address, text string, p pairing) {
		if KindOfInput(text) != FormulaInput || a.Aspect == NamedRange && !hasPortableGist(a) {
			return
		}
		if _, isObject := g.merged.objects[a]; !isObject && a.Aspect != Content && a.Aspect != NamedRange {
			return
		}
		for _, r := range append(refsOf(text), formula.Ref{}) {
			if _, isTable := g.keys[cmp.Or(p.sheetName(r.Sheet), a.Sheet)]; isTable {
				all[a] = text
			}
		}
	}
	for a, d := range g.merged.Details {
		add(a, d.Text, nil)
	}
	for _, s := range g.sides {
		for a, d := range s.Details {
			if to, ok := s.toMerged.forward(a); ok {
				add(to, d.Text, s.toMerged)
			}
		}
	}
	return all.Addresses()
}

// claim is one side's version of a merged cell.
type claim struct {
	cellPair          // from the side to the result
	base     cellPair // from the base to the side; zero for a cell in a new row or column
}

// mergeCell returns the input that a cell or a name should have, or false if the sides conflict.
func (g *merger) mergeCell(a Address) (text string, ok bool) {
	var claims []claim
	for _, s := range g.sides {
		at, has := s.toMerged.back(a)
		if !has {
			continue
		}
		c := claim{cellPair: cellPair{s.version, s.toMerged, at, a}}
		if old, had := s.fromBase.back(at); had {
			c.base = cellPair{g.base, s.fromBase, old, at}
		}
		if _, isOnTable := g.keys[a.Sheet]; isOnTable || c.base.version != nil || c.text() != "" {
			claims = append(claims, c)
		}
	}
	has := g.merged.Details[a].Text
	if len(claims) == 0 {
		return has, true
	}

	// Of the two endings, take the one that explains more sides, or else the one that the merge has taken.
	fewest := len(claims) + 1
	for _, e := range []ending{deletedEnd, clearedEnd} {
		edits := slices.DeleteFunc(slices.Clone(claims), func(c claim) bool {
			return c.base.version != nil && isSameFormula(g.moved(c.base, e), c.text())
		})
		if found, fits := g.choose(has, claims, edits, e); len(edits) < fewest || len(edits) == fewest && fits && found == has {
			text, ok, fewest = found, fits, len(edits)
		}
		if ok && text == has && fewest == 0 {
			break
		}
	}
	return text, ok
}

// choose returns an input that agrees with the edits among claims. has is the input that the merge has left.
func (g *merger) choose(has string, claims, edits []claim, e ending) (text string, ok bool) {
	// A rewrite is an edit that concerns more than the side's own new rows. It decides for all rows.
	rewrites := slices.DeleteFunc(slices.Clone(edits), func(c claim) bool {
		return c.base.version != nil && g.skeleton(c.base.text()) == g.skeleton(c.text()) && c.base.readsSame(c.text(), e)
	})
	if g.isDecidedElsewhere(has, claims, rewrites) {
		return has, true
	}
	if len(rewrites) > 0 {
		claims = edits
	}

	var candidates []string
	if g.hasOtherRows {
		candidates = append(candidates, has)
	}
	if len(edits) == 0 {
		candidates = append(candidates, g.moved(cellPair{g.base, g.toMerged, claims[0].base.at, claims[0].to}, e))
	}
	models := slices.Concat(rewrites, edits, claims)
	candidates = append(candidates, lists.Map(models, func(c claim) string { return g.moved(c.cellPair, e) })...)
	for _, text := range append(candidates, has) {
		differs := func(c claim) bool { return g.skeleton(c.text()) != g.skeleton(text) }
		readsOther := func(c claim) bool { return !c.readsSame(text, e) && !isSameFormula(g.moved(c.cellPair, e), text) }
		isDeleted := len(rewrites) == 0 && strings.Contains(text, formula.Invalid) // a side has deleted the cell that it read
		if (isDeleted || !differs(models[0])) && !slices.ContainsFunc(rewrites, differs) && !slices.ContainsFunc(claims, readsOther) {
			return text, true
		}
	}
	return has, false
}

// isDecidedElsewhere reports whether the stored form decides about a cell. It does if several sides have
// rewritten it, which is a conflict of that form, and if it has a formula that no saved version has.
func (g *merger) isDecidedElsewhere(has string, claims, rewrites []claim) bool {
	_, isOnTable := g.keys[claims[0].to.Sheet]
	if isOnTable && slices.ContainsFunc(rewrites, func(c claim) bool { return g.skeleton(c.text()) == "" }) {
		return false // a form does not record that a table's cell has no formula
	}
	if len(rewrites) == 0 && slices.Contains(g.edited, claims[0].to) && !claims[0].readsSame(has, deletedEnd) {
		return true // as after aergo put or revert
	}
	own := g.skeleton(has)
	if isOnTable && own == "" && !slices.Contains(g.edited, claims[0].to) {
		return false // a row that is written anew, as for another key, has only the results of some formulas
	}
	isSaved := func(c claim) bool {
		isUsual := isOnTable && c.inColumn[Address{Sheet: c.at.Sheet, Column: c.at.Column, Key: own}] // a row with a new key gets it
		return isUsual || own == g.skeleton(c.text()) || own == g.skeleton(c.base.text())
	}
	return len(rewrites) > 1 && !isOnTable || !slices.ContainsFunc(claims, isSaved)
}

// moved returns the input of a cell as the other version would have it.
func (g *merger) moved(c cellPair, e ending) string {
	if KindOfInput(c.text()) != FormulaInput {
		return c.text()
	}
	text := formula.Rewrite(c.text(), func(r formula.Ref) string { return c.follow(r, e).String() })
	return formula.Replace(text, g.pattern, c.sheetName, func(_, ref string) string { return ref })
}

// skeleton returns a formula without its references, and "" for any other input.
func (g *merger) skeleton(text string) string {
	if KindOfInput(text) != FormulaInput {
		return ""
	}
	return withoutRefs(text, g.pattern)
}

// isSameFormula reports whether two inputs are the same formula, or both no formula.
func isSameFormula(a, b string) bool {
	return a == b || KindOfInput(a) != FormulaInput && KindOfInput(b) != FormulaInput || NormalizeFormula(a) == NormalizeFormula(b)
}
