package xlsx

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/format/zipedit"
	"aergo/internal/lists"
	"aergo/table/value"
)

// Two versions of a workbook are compared row by row in their raw XML, which costs little more than
// decompressing it. Each version is then reduced to an excerpt, which omits the table rows that are equal in
// both, and the shared strings that only such rows use. All rows keep their numbers.
//
// Much of a workbook's form refers to rows by key, and an excerpt has only some of the keys. A cell's format
// is also recorded relative to the most common format in its column. Excerpts therefore cannot show every
// change to the form, and are refused unless the versions differ only in values and view settings.

// errNoExcerpt means that two versions of a workbook cannot be reduced to the rows in which they differ, and
// must be compared in full.
var errNoExcerpt = errors.New("the workbooks differ in more than some values")

// version is one of the two workbooks that are compared.
type version struct {
	*document
	items [][]byte // the XML of each shared string
	table sheetText
}

// sheetText is the XML of a sheet, split into rows.
type sheetText struct {
	text     []byte
	from, to int // offsets of the content of sheetData
	prefix   string
	rows     []rowText
}

// rowText holds the offsets of a row in a sheet's XML, including any space before the row.
type rowText struct{ number, from, cells, to int }

// CutExcerpts implements workbook.Excerpter.
func (Kind) CutExcerpts(old, now []byte, req workbook.ExcerptRequest) (before, after workbook.Excerpt, err error) {
	a, err := openVersion(old, req.Sheet)
	if err != nil {
		return before, after, err
	}
	b := a
	if !bytes.Equal(old, now) {
		if b, err = openVersion(now, req.Sheet); err != nil {
			return before, after, err
		}
	}
	c := &versionPair{a: a, b: b, hasSameTexts: slices.EqualFunc(a.items, b.items, bytes.Equal)}
	isKept, ok := c.selectRows(req)
	if !ok || a != b && !c.hasSameOtherParts(req.Sheet) {
		return before, after, errNoExcerpt
	}

	if before, err = a.excerpt(req.Sheet, isKept); err != nil || a == b {
		return before, before, err
	}
	after, err = b.excerpt(req.Sheet, isKept)
	return before, after, err
}

// SplitRows implements workbook.Kind.
func (Kind) SplitRows(file []byte, known workbook.SplitBook) (split workbook.SplitBook, err error) {
	v, err := openVersion(file, 0)
	if err != nil {
		return split, err
	}
	sheets := []sheetText{v.table}
	for _, other := range v.sheets[1:] {
		s, _ := splitSheet(v.Part(other.file)) // on an error it has no rows, and stays whole
		sheets = append(sheets, s)
	}

	var text, resolved []byte
	var ok bool
	isAlike := len(known.Sheets) == len(sheets) && slices.EqualFunc(known.Texts, v.items, bytes.Equal)
	for n, s := range sheets {
		rows, cellEnd := make([]workbook.RawRow, len(s.rows)), []byte("</"+s.prefix+"c>")
		for i, r := range s.rows {
			if isAlike && i < len(known.Sheets[n]) && bytes.Equal(known.Sheets[n][i].XML, s.of(r)) {
				rows[i] = known.Sheets[n][i]
				continue
			}
			cells := bytes.ReplaceAll(s.text[r.cells:r.to], []byte(strconv.Itoa(r.number)+`"`), []byte("\x00\"")) // in their addresses
			text, rows[i].Formulas = workbook.CountFromRow(text[:0], cells, "<"+s.prefix+"f", '<', r.number)
			if resolved, ok = v.appendResolved(resolved[:0], s.prefix, text); !ok {
				return split, errNoExcerpt
			}
			resolved = append(resolved, xmledit.Without(bytes.TrimSpace(s.text[r.from:r.cells]), "r", "spans")...)
			rows[i].Number, rows[i].XML = r.number, s.of(r)
			rows[i].IsBlank, rows[i].Sum = !bytes.Contains(cells, cellEnd), sha256.Sum256(resolved)
		}
		split.Sheets = append(split.Sheets, rows)
	}

	split.Styles, split.Texts = v.Part(stylesPart), v.items
	split.Without = func(omitted []workbook.Numbers) (_ []byte, err error) {
		x := workbook.Excerpt{Data: file}
		for i := 0; i < len(sheets) && err == nil; i++ {
			if len(omitted[i]) > 0 {
				v.table = sheets[i]
				x, err = v.excerpt(i, lists.Map(v.table.rows, func(r rowText) bool { return omitted[i].Of(r.number) == 0 }))
			}
		}
		return x.Data, err
	}
	return split, v.Err()
}

func readDocument(file []byte, needsTexts bool) (*document, error) {
	return openDocument(io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file))), needsTexts)
}

func openVersion(file []byte, sheet int) (v *version, err error) {
	v = &version{}
	if v.document, err = readDocument(file, false); err != nil {
		return nil, err
	}
	if sheet >= len(v.sheets) {
		return nil, errNoExcerpt
	}
	v.eachText(func(_ int, open, inner []byte) { v.items = append(v.items, xmledit.AppendElement(nil, open, inner)) })
	if v.table, err = splitSheet(v.Part(v.sheets[sheet].file)); err != nil {
		return nil, err
	}
	return v, v.Err()
}

// splitSheet finds the rows of a sheet without parsing their cells. It refuses a sheet whose rows lack
// numbers, or in which a comment or CDATA could hide the end of a row.
func splitSheet(text []byte) (s sheetText, err error) {
	const usualRowBytes = 128
	data, ok := xmledit.Next(text, 0)
	for ok && !data.Opens("sheetData") {
		data, ok = xmledit.Next(text, data.To)
	}
	if !ok {
		return sheetText{}, errNoExcerpt
	}
	s = sheetText{text: text, from: data.To, to: data.To, prefix: xmledit.Prefix(text[data.From:data.To])}
	s.rows = make([]rowText, 0, len(text)/usualRowBytes)
	end, last := []byte("</"+s.prefix+"row>"), 0
	for !data.Empty {
		t, ok := xmledit.Next(text, s.to)
		if ok && t.Ends && t.Is("sheetData") {
			break
		}
		if !ok || !t.Opens("row") {
			return sheetText{}, errNoExcerpt
		}
		number, _ := strconv.Atoi(string(xmledit.Raw(text[t.From:t.To], "r")))
		length := 0
		if !t.Empty {
			length = bytes.Index(text[t.To:], end) + len(end)
		}
		if number <= last || !t.Empty && length < len(end) {
			return sheetText{}, errNoExcerpt
		}
		s.rows = append(s.rows, rowText{number, s.to, t.To, t.To + length})
		s.to, last = t.To+length, number
	}
	if hasMarkup(text[s.from:s.to]) {
		return sheetText{}, errNoExcerpt
	}
	return s, nil
}

// hasMarkup reports whether text has CDATA, processing instructions, or comments that this package did not
// write.
func hasMarkup(text []byte) bool {
	for _, mark := range []byte("!?") {
		for at := range indexes(text, []byte{mark}) {
			if at == 0 || text[at-1] != '<' {
				continue
			}
			rest := text[at-1:]
			comment, _, _ := bytes.Cut(rest[1:], []byte("-->"))
			isOwn := bytes.HasPrefix(rest, []byte(exactComment)) || bytes.HasPrefix(rest, []byte(wasComment))
			if !isOwn || bytes.IndexByte(comment, '<') >= 0 {
				return true
			}
		}
	}
	return false
}

// indexes returns an iterator over the offsets at which part occurs in text.
func indexes(text, part []byte) iter.Seq[int] {
	return func(yield func(int) bool) {
		for at := 0; ; at += len(part) {
			i := bytes.Index(text[at:], part)
			if i < 0 || !yield(at+i) {
				return
			}
			at += i
		}
	}
}

func (s *sheetText) of(r rowText) []byte { return s.text[r.from:r.to] }

// cellsOf parses the first limit cells of a row, or all of them if limit is 0, and appends them to dst.
func (s *sheetText) cellsOf(r rowText, limit int, dst []cell) ([]cell, error) {
	text := bytes.TrimSuffix(s.text[r.cells:r.to], []byte("</"+s.prefix+"row>"))
	if limit > 0 {
		end := []byte("</" + s.prefix + "c>")
		for at := range indexes(text, end) {
			limit--
			if limit == 0 {
				text = text[:at+len(end)]
				break
			}
		}
	}
	return parseCells(dst, text, r.number)
}

// mayHaveFormula reports whether text may contain an f element, with any namespace prefix.
func mayHaveFormula(text []byte) bool {
	for at := range indexes(text, []byte("f")) {
		isName := at > 0 && (text[at-1] == '<' || text[at-1] == ':')
		if isName && at+1 < len(text) && strings.IndexByte("> /\t\r\n", text[at+1]) >= 0 {
			return true
		}
	}
	return false
}

// MayHaveFormulas implements workbook.FormulaFinder.
func (b *document) MayHaveFormulas(sheet int) bool {
	file := b.sheets[sheet].file
	return b.File(file) == nil || b.File(file).UncompressedSize64 > zipedit.MaxBytes || mayHaveFormula(b.Part(file))
}

// textReferences calls fn for each cell in text that refers to a shared string, with the string's index and
// the offsets of that index. It reports false if it cannot be sure to have found every such cell.
func textReferences(text []byte, prefix string, fn func(from, to, number int)) bool {
	open := []byte("><" + prefix + "v>")
	for at := range indexes(text, []byte(`"s"`)) {
		tag := bytes.IndexByte(text[at:], '>')
		if tag < 0 || !bytes.HasPrefix(text[at+tag:], open) {
			return false
		}
		from := at + tag + len(open)
		to := from + max(bytes.IndexByte(text[from:], '<'), 0)
		number, err := strconv.Atoi(string(text[from:to]))
		if err != nil || number < 0 || !bytes.HasSuffix(text[:at], []byte(" t=")) {
			return false
		}
		fn(from, to, number)
	}
	return bytes.IndexByte(text, '\'') < 0 || !bytes.Contains(text, []byte("'s'"))
}

// versionPair compares two versions of a workbook.
type versionPair struct {
	a, b         *version
	hasSameTexts bool
	resolved     [2][]byte
}

// isSameRow reports whether the XML of a row is equal in both versions, apart from the indexes of shared
// strings, which spreadsheets reassign when they save.
func (c *versionPair) isSameRow(prefix string, a, b []byte) bool {
	if c.hasSameTexts {
		return bytes.Equal(a, b)
	}
	var okA, okB bool
	c.resolved[0], okA = c.a.appendResolved(c.resolved[0][:0], prefix, a)
	c.resolved[1], okB = c.b.appendResolved(c.resolved[1][:0], prefix, b)
	return okA && okB && bytes.Equal(c.resolved[0], c.resolved[1])
}

// appendResolved appends the XML of a row, with its shared strings in place of their indexes.
func (v *version) appendResolved(dst []byte, prefix string, row []byte) (_ []byte, ok bool) {
	done, isWhole := 0, true
	ok = textReferences(row, prefix, func(from, to, number int) {
		isWhole = isWhole && number < len(v.items)
		if isWhole {
			dst, done = append(append(dst, row[done:from]...), v.items[number]...), to
		}
	})
	return append(dst, row[done:]...), ok && isWhole
}

// hasSameLooks reports whether two rows differ only in values and in the results of formulas.
func hasSameLooks(a, b *sheetText, i int) bool {
	looks := func(s *sheetText) (all []string, err error) {
		r := s.rows[i]
		all = append(all, string(xmledit.Without(bytes.TrimSpace(s.text[r.from:r.cells]), "spans")))
		cells, err := s.cellsOf(r, 0, nil)
		for _, c := range cells {
			if c.style() != 0 || c.f != nil {
				all = append(all, strconv.Itoa(c.column), strconv.Itoa(c.style()))
			}
			if c.f != nil {
				all = append(all, string(c.f.open), c.f.text)
			}
		}
		return all, err
	}
	before, errBefore := looks(a)
	after, errAfter := looks(b)
	return errBefore == nil && errAfter == nil && slices.Equal(before, after)
}

// changedRows reports for each row whether it differs between the sheets. ok is false if the sheets differ in
// their number of rows, or outside their rows.
func (c *versionPair) changedRows(a, b *sheetText) (isChanged []bool, ok bool) {
	frame := func(s *sheetText) []byte { return slices.Concat(s.text[:s.from], s.text[s.to:]) }
	if len(a.rows) != len(b.rows) || !isSameXML(frame(a), frame(b)) {
		return nil, false
	}
	isChanged = make([]bool, len(a.rows))
	for i := 0; i < len(a.rows) && a != b; i++ {
		isChanged[i] = !c.isSameRow(a.prefix, a.of(a.rows[i]), b.of(b.rows[i]))
	}
	return isChanged, true
}

// differOnlyInValues reports whether all changed rows of a sheet differ only in their values and in the
// results of formulas.
func differOnlyInValues(a, b *sheetText, isChanged []bool) bool {
	for i := range isChanged {
		if isChanged[i] && !hasSameLooks(a, b, i) {
			return false
		}
	}
	return true
}

// isSameXML reports whether two parts are equal, ignoring the elements that a spreadsheet rewrites on every
// save: window state and the cached values of charts.
func isSameXML(a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	volatile := []string{"sheetViews", "bookViews", "revisionPtr", "numCache", "strCache"}
	var rest [2][]byte
	for i, text := range [][]byte{a, b} {
		root, err := xmledit.Parse(text)
		if err != nil || len(root.Elements()) == 0 {
			return false
		}
		root.Remove(func(e *xmledit.Node, _ bool) bool { return slices.Contains(volatile, e.Name) })
		rest[i] = root.Append(nil)
	}
	return bytes.Equal(rest[0], rest[1])
}

// hasSameOtherParts reports whether all files in the two archives, except the table's sheet, differ only in
// values and window state.
func (c *versionPair) hasSameOtherParts(table int) bool {
	if !slices.Equal(c.a.sheets, c.b.sheets) {
		return false
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.a.AllNames(), c.b.AllNames())))) {
		sheet := slices.IndexFunc(c.a.sheets, func(s sheet) bool { return s.file == name })
		switch {
		case sheet == table, name == textsPart, name == chainPart, strings.HasPrefix(name, "docProps/"):
		case sheet >= 0:
			a, errBefore := splitSheet(c.a.Part(name))
			b, errAfter := splitSheet(c.b.Part(name))
			if isChanged, ok := c.changedRows(&a, &b); !ok || errBefore != nil || errAfter != nil || !differOnlyInValues(&a, &b, isChanged) {
				return false
			}
		case !isSameXML(c.a.Part(name), c.b.Part(name)):
			return false
		}
	}
	return c.a.Err() == nil && c.b.Err() == nil
}

// selectRows reports for each row of the table's sheet whether it is kept in the excerpts, the shortened
// copies of the workbook's two versions. ok is false if most rows would be kept, or if the two versions of
// the sheet differ in more than values.
func (c *versionPair) selectRows(req workbook.ExcerptRequest) (isKept []bool, ok bool) {
	s := &c.a.table
	isChanged, ok := c.changedRows(s, &c.b.table)
	if !ok {
		return nil, false
	}
	isKept = s.findFormulas()
	if len(req.Keys) > 0 {
		c.a.texts = lists.Map(c.a.items, richText)
	}
	var cells []cell
	kept := 0
	for i, r := range s.rows {
		_, isListed := slices.BinarySearch(req.Rows, r.number)
		isKept[i] = isKept[i] || isChanged[i] || isListed || r.number <= req.From || r.number >= req.To
		if !isKept[i] && len(req.Keys) > 0 {
			cells, _ = s.cellsOf(r, slices.Max(req.KeyColumns), cells[:0]) // a damaged row matches no key
			isKept[i] = req.Keys[c.a.keyIn(cells, req.KeyColumns)]
		}
		if isKept[i] && r.number > req.From && r.number < req.To {
			kept++
		}
	}
	// Compare formatting last: that parses the changed rows, and in a rewritten workbook every row has
	// changed.
	return isKept, 2*kept <= req.To-req.From+1 && differOnlyInValues(s, &c.b.table, isChanged)
}

// findFormulas reports for each row whether an excerpt needs it for its formulas. A column that is filled
// down needs only its ends, which also say how far a shared formula reaches. All formulas that read
// other rows are needed, since an edit of these makes their results stale.
func (s *sheetText) findFormulas() (isNeeded []bool) {
	isNeeded = make([]bool, len(s.rows))
	isReader := map[string]bool{} // by group of shared formulas
	start, above, arrayEnd := []byte("<"+s.prefix+"f"), "", 0
	for i, r := range s.rows {
		shape := ""
		for at := range indexes(s.of(r), start) {
			c := cell{open: []byte("<c>"), body: s.of(r)[at:]}
			c.takeFormula(r.number)
			if c.f == nil {
				continue
			}
			group := xmledit.Get(c.f.open, "si")
			bare, isOwn := formula.ReadsOwnRow(c.f.text, r.number)
			if c.f.text != "" {
				isReader[group] = !isOwn
			}
			if c.f.isArray() {
				arrayEnd = max(arrayEnd, c.f.area.Bottom.N)
			}
			shape, isNeeded[i] = shape+string(c.f.open)+bare, isNeeded[i] || isReader[group]
		}
		if r.number <= arrayEnd || shape != above {
			isNeeded[max(i-1, 0)], isNeeded[i] = true, true
		}
		above = shape
	}
	return isNeeded
}

// keyIn returns the key of a row in the format of workbook.ExcerptRequest.Keys.
func (v *version) keyIn(cells []cell, columns []int) string {
	texts := make([]string, len(columns))
	for i := range cells {
		at := slices.Index(columns, cells[i].column)
		if at < 0 {
			continue
		}
		c := &cells[i]
		held := v.content(c)
		if (held.kind == "" || held.kind == "n") && value.IsInteger([]byte(held.raw)) && v.styleAt(c.style()).moment == noMoment {
			texts[at] = held.raw // fast path: parsing the number would dominate the time
			continue
		}
		read, _ := v.readCell(c) // a damaged cell has no text
		texts[at] = read.Text
	}
	return workbook.JoinKey(texts)
}

// excerpt returns the workbook with only the rows of the table's sheet for which isKept is set.
func (v *version) excerpt(sheet int, isKept []bool) (x workbook.Excerpt, err error) {
	s, name := &v.table, v.sheets[sheet].file
	text := slices.Clone(s.text[:s.from])
	for i, r := range s.rows {
		if isKept[i] {
			text = append(text, s.of(r)...)
		}
	}
	v.Put(name, append(text, s.text[s.to:]...))
	texts := v.usedTexts()
	if texts != nil {
		v.Put(textsPart, texts)
	}

	var edges []int
	for i := 1; i < len(isKept); i++ {
		if isKept[i] != isKept[i-1] {
			edges = append(edges, v.table.rows[i].number)
		}
	}
	data, err := v.Bytes()
	return workbook.Excerpt{Data: data, Edges: edges, Expand: func(edited []byte) ([]byte, error) {
		b, err := readDocument(edited, false)
		if err != nil {
			return nil, err
		}
		if texts != nil && !bytes.Equal(b.Part(textsPart), texts) {
			return nil, errNoExcerpt
		}
		if texts != nil {
			b.PutFile(textsPart, v.File(textsPart))
		}
		return s.expand(b, name, isKept)
	}}, err
}

// usedTexts returns the shared strings part with every unused string emptied. It returns nil if the part must
// be left unchanged.
func (v *version) usedTexts() []byte {
	isUsed, isKnown := make([]bool, len(v.items)), len(v.items) > 0
	for _, s := range v.sheets {
		isKnown = isKnown && textReferences(v.Part(s.file), v.table.prefix, func(_, _, number int) {
			if number < len(isUsed) {
				isUsed[number] = true
			}
		})
	}
	if !isKnown {
		return nil
	}
	text := []byte(xmlHead + "<sst>")
	for i, item := range v.items {
		if !isUsed[i] {
			item = []byte("<si/>")
		}
		text = append(text, item...)
	}
	return append(text, "</sst>"...)
}

// expand takes excerpt, an edited copy of the workbook whose sheet has only the rows marked in isKept. It
// returns that workbook with the sheet's other rows restored from s.
func (s *sheetText) expand(excerpt *document, name string, isKept []bool) ([]byte, error) {
	edited, err := splitSheet(excerpt.Part(name))
	if err != nil {
		return nil, err
	}
	text := append(make([]byte, 0, len(s.text)+len(edited.text)), edited.text[:edited.from]...)
	rows := edited.rows
	for i, r := range s.rows {
		switch {
		case !isKept[i]:
			text = append(text, s.of(r)...)
		case len(rows) == 0 || rows[0].number != r.number:
			return nil, errNoExcerpt
		default:
			text = append(text, edited.of(rows[0])...)
			rows = rows[1:]
		}
	}
	if len(rows) > 0 {
		return nil, errNoExcerpt
	}
	excerpt.Put(name, append(text, edited.text[edited.to:]...))

	return excerpt.Bytes()
}
