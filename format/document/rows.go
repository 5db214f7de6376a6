package document

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/format"
	"aergo/format/jsonscan"
	"aergo/table/value"
)

// RootSheet is the sheet name for rows that are directly in the document's root.
const RootSheet = "."

// Documents is the sheet name for a YAML file whose documents are the rows, even if only one is left.
const Documents = "(documents)"

// The sheet names for a document without a table.
const (
	OneRow = "(one row)" // the root's members are the columns of a row with the id wholeID
	NoRows = "(no rows)" // the template holds everything
)

const wholeID = "all"

// IsWhole reports whether a sheet name is OneRow or NoRows.
func IsWhole(sheet string) bool { return sheet == OneRow || sheet == NoRows }

// hiddenKey duplicates hiddenkey.Column, the generated key that files do not show. Package keyless imports
// this package, so it cannot be imported here.
const hiddenKey = "aergo_row"

// knownColumns returns the columns that a tracked file in the working directory is known to have. They count
// even if no row mentions them, since rows omit empty members. It returns nil for a one-time import, which
// may leave columns out.
func knownColumns(opt format.Options) []string {
	if opt.AnyCase && opt.Heads == nil {
		return nil
	}
	names := slices.Concat(slices.Collect(maps.Keys(opt.Types)), slices.Collect(maps.Keys(opt.Found)))
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == hiddenKey })
}

// maxPathLength is the maximum depth at which rows are searched for, unless the caller gives their path.
const maxPathLength = 8

// file is a document whose rows have been located.
type file struct {
	*source
	path []string
	rows *node    // a list, a mapping, or null if there are no rows
	key  []string // key columns; for a mapping, the one column that holds its members' names
	// container is the node at path. It differs from rows if it has members beside them; see beside.go.
	container *node
}

func open(syntax Syntax, text []byte, opt format.Options) (*file, error) {
	s, err := parseWith(opt.Cache, syntax, text)
	if err != nil {
		return nil, err
	}
	f := &file{source: s, key: opt.Key}
	if err := f.locate(opt); err != nil {
		return nil, err
	}
	for _, e := range f.rows.entries {
		if !e.isRow() {
			return nil, f.noRowError(e)
		}
	}
	if !f.hasIDs() {
		return f, nil
	}

	if len(f.key) == 0 {
		f.key = []string{f.unusedName()}
	}
	if len(f.key) > 1 || f.hasMember(f.key[0]) {
		return nil, errorAt(text, f.rows.from, format.ErrHeader,
			"the rows are stored by ID, so the key must be one column that is not among their members, such as %q", f.unusedName())
	}
	return f, nil
}

func (e *entry) isRow() bool { return e.value.kind == mapping || e.value.isNull() }

func (f *file) noRowError(e *entry) error {
	return errorAt(f.text, e.from, format.ErrLayout, "entry is not a row: it has no members")
}

// hasIDs reports whether the file holds its rows in a mapping from IDs to rows, rather than in a list.
func (f *file) hasIDs() bool { return f.rows.kind == mapping }

func (f *file) hasMember(name string) bool {
	return slices.ContainsFunc(f.rows.entries, func(e *entry) bool { return e.value.member(name) != nil })
}

func (f *file) unusedName() string {
	name := "id"
	if f.sheet() == OneRow { // the file may get a member id later
		name = "aergo_part"
	}
	for n := 1; f.hasMember(name); n++ {
		name = "key"
		if n > 1 {
			name += strconv.Itoa(n)
		}
	}
	return name
}

// resolvePath sets f.container and f.rows, and reports whether the node at f.path can hold rows.
func (f *file) resolvePath() (ok bool) {
	f.container, ok = f.findContainer()
	f.rows, _ = splitRows(f.container)
	return ok
}

// findContainer returns the node at f.path. TOML cannot express an empty array of tables, so there a missing
// last member counts as an empty list.
func (f *file) findContainer() (_ *node, canHoldRows bool) {
	n := f.root
	switch f.sheet() {
	case NoRows:
		return &node{kind: mapping, isOpaque: true}, true
	case Documents:
		if n.kind == mapping {
			n = &node{span: n.span, kind: list, isStream: true, entries: []*entry{{span: n.span, value: n}}}
		}
		return n, n.kind == list || n.isNull()
	case OneRow:
		return &node{kind: mapping, isOpaque: true, entries: []*entry{{span: n.span, name: wholeID, value: n}}}, n.kind == mapping
	}
	for i, name := range f.path {
		e := n.member(name)
		if e == nil {
			return &node{kind: list, isOpaque: true}, f.Syntax == TOML && i == len(f.path)-1
		}
		n = e.value
	}
	return n, n.kind != scalar || n.isNull()
}

func (f *file) sheet() string { return cmp.Or(value.JoinPath(f.path...), RootSheet) }

// locate finds the rows: at the path in opt.Sheet, or otherwise in the only container that looks like a
// table.
func (f *file) locate(opt format.Options) error {
	if opt.Sheet == "" && f.root.isStream {
		opt.Sheet = Documents
	}
	if opt.Sheet != "" {
		if opt.Sheet != RootSheet {
			f.path = value.SplitPath(opt.Sheet)
		}
		// A missing TOML member counts as an empty table only in a tracked file, whose known columns show
		// that the member once existed.
		if !f.resolvePath() || f.rows.isOpaque && opt.Sheet != NoRows && len(f.rows.entries)+len(opt.Types)+len(opt.Found) == 0 {
			return &format.Error{Err: format.NewError(format.ErrSheet, "there is no member %q that holds rows", opt.Sheet)}
		}
		return nil
	}

	tables := findTables(f.root, nil, opt)
	best, err := opt.ChooseRows(tables)
	switch {
	case err != nil:
		return &format.Error{Err: err}
	case len(tables) > 0 && tables[best].Path != "":
		f.path = value.SplitPath(tables[best].Path)
	case len(tables) > 0:
	case f.root.kind != list && !f.root.isNull() && (f.root.kind == scalar || len(f.root.entries) > 0):
		return &format.Error{Err: format.NewError(format.ErrSheet, "found no table: the file has neither a list of objects nor similar objects stored by ID")}
	}
	f.resolvePath()
	return nil
}

// findTables returns the outermost containers that look like tables.
func findTables(n *node, path []string, opt format.Options) (tables []format.Candidate) {
	if isTable(n, opt) {
		return []format.Candidate{candidateAt(path, n)}
	}
	if n.kind != mapping || len(path) == maxPathLength {
		return nil
	}
	for _, e := range n.entries {
		tables = append(tables, findTables(e.value, append(slices.Clone(path), e.name), opt)...)
	}
	if rows, beside := splitRows(n); isTableBeside(rows, beside, len(tables) > 0, opt) {
		return []format.Candidate{candidateAt(path, rows)}
	}
	return tables
}

func candidateAt(path []string, rows *node) format.Candidate {
	first, last := rows.entries[0], rows.entries[len(rows.entries)-1]
	columns := appendNames(nil, map[string]bool{}, first.value, nil)
	return format.Candidate{Path: value.JoinPath(path...), Columns: columns, Bytes: last.to - first.from}
}

// isTable reports whether a container's entries are rows. The entries of a mapping must share member names
// with each other or with the table, since the sections of a settings file are mappings too.
func isTable(n *node, opt format.Options) bool {
	if len(n.entries) == 0 || !isEach(n.entries, (*entry).isRow) {
		return false
	}
	if n.kind == list {
		return len(opt.Key) == 0 || n.entries[0].value.member(value.SplitPath(opt.Key[0])[0]) != nil
	}

	uses := map[string]int{}
	for _, name := range knownColumns(opt) {
		uses[value.SplitPath(name)[0]] = 1
	}
	for _, row := range n.entries {
		for _, e := range row.value.entries {
			uses[e.name]++
		}
	}
	// Member names that are numbers are no evidence that the objects are rows: pandas writes one object per
	// column, with row numbers as names.
	isShared := func(e *entry) bool { return uses[e.name] > 1 && strings.Trim(e.name, "0123456789") != "" }
	alike, filled := 0, 0
	for _, row := range n.entries {
		filled += min(len(row.value.entries), 1)
		if slices.ContainsFunc(row.value.entries, isShared) {
			alike++
		}
	}
	return 2*alike > filled
}

// fieldsOf returns the fields of a row, sorted by name, without the id under which the row is stored.
func (f *file) fieldsOf(row *entry) ([]value.Field, error) {
	if row.value.kind != mapping || len(row.value.entries) == 0 {
		return nil, nil
	}
	fields, nested := make([]value.Field, 0, len(row.value.entries)+1), node{kind: mapping}
	for _, e := range row.value.entries {
		if e.value.kind == scalar && !strings.ContainsAny(e.name, `$.\`) && value.CheckName(e.name) == nil {
			fields = append(fields, value.Field{Name: e.name, Enc: e.value.enc})
		} else {
			nested.entries = append(nested.entries, e)
		}
	}
	if len(nested.entries) > 0 { // the reader of JSON knows how paths and lists are stored
		text := jsonscan.FoldDeep(appendJSON(nil, &nested))
		more, err := value.ParseJSONObject(text)
		if err != nil {
			return nil, errorAt(f.text, row.from, format.ErrSyntax, "%v", err)
		}
		fields = append(fields, more...)
	}
	slices.SortFunc(fields, compareFields)
	return fields, nil
}

func compareFields(a, b value.Field) int { return strings.Compare(a.Name, b.Name) }

func (f *file) read(opt format.Options) (*format.Table, error) {
	if err := f.checkBeside(opt); err != nil {
		return nil, err
	}
	var names []string
	if f.hasIDs() {
		names = append(names, f.key[0])
	}
	seen := map[string]bool{}
	for _, row := range f.rows.entries {
		names = appendNames(names, seen, row.value, nil)
	}
	for _, name := range slices.Concat(opt.Key, knownColumns(opt)) {
		if !slices.Contains(names, name) && (len(f.rows.entries) == 0 || !slices.Contains(opt.Key, name)) {
			names = append(names, name)
		}
	}
	rows, err := format.NewTypedRows(names, opt)
	if err != nil {
		return nil, err
	}
	if len(f.path) > 0 && opt.Sheet == "" {
		rows.Note("reading the rows from " + strconv.Quote(f.sheet()))
	}

	if f.Syntax == JSON {
		if _, note := jsonscan.DropRepeated(f.text); note != "" {
			rows.Note(note)
		}
	}

	line, counted := 1, 0
	for _, row := range f.rows.entries {
		if row.from > counted {
			line += bytes.Count(f.text[counted:row.from], []byte("\n"))
			counted = row.from
		}
		fields, err := f.fieldsOf(row)
		if err != nil {
			return nil, err
		}
		if f.hasIDs() {
			fields = append(fields, value.Field{Name: f.key[0], Enc: value.AppendText(nil, row.name)})
			slices.SortFunc(fields, compareFields)
		}
		if err := rows.Add(line, fields); err != nil {
			return nil, err
		}
	}
	return rows.Table()
}

// appendNames appends to names the column names that occur in the node n and its descendants, in file order.
// It skips the names that are already in seen, and adds the others to seen.
func appendNames(names []string, seen map[string]bool, n *node, path []string) []string {
	if n.kind == mapping && len(n.entries) > 0 {
		for _, e := range n.entries {
			names = appendNames(names, seen, e.value, append(path, e.name))
		}
		return names
	}
	if name := columnAt(path); len(path) > 0 && !seen[name] {
		seen[name] = true
		names = append(names, name)
	}
	return names
}

// columnAt returns the column that holds the value at a path of members.
func columnAt(path []string) string {
	name := value.JoinPath(path...)
	if !strings.Contains(name, "$value") && !strings.Contains(name, "$bytes") {
		return name
	}

	text := "{}" // the reader of JSON knows what these reserved members mean
	for _, member := range slices.Backward(path) {
		text = "{" + quote(member) + ":" + text + "}"
		if member == "$bytes" {
			text = "{}"
		}
	}
	if fields, _ := value.ParseJSONObject([]byte(text)); len(fields) == 1 { // else fieldsOf reports the error
		return fields[0].Name
	}
	return name
}
