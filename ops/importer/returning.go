package importer

import (
	"context"
	"errors"
	"iter"
	"slices"

	"aergo/format"
	"aergo/format/docversion"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/table"
)

// GeneratedNote is the note of a schema which says that a job writes the table's file anew each time. Such a
// file is never an outdated copy.
const GeneratedNote = "generated"

// IsGenerated reports whether a schema, which may be nil, has the GeneratedNote.
func IsGenerated(schema *table.Schema) bool { return schema.Note(GeneratedNote) != "" }

// A Handout is a version of a table that somebody has as a file.
type Handout struct {
	Commit string
	// Copy, if set, is a file that lacks rows or changes of Commit.
	Copy     *Copy
	Standing copies.Standing
	// Stamp is that of the file, if it is a workbook.
	Stamp docversion.Origin
	// HasReturned is set if the edits of such a file may have been imported, without a record of that file.
	HasReturned bool
	// IsImport is set if it is a file that the user has imported, by Commit.
	IsImport bool
}

// Returning is a file for an existing table, whose base nobody has stated.
type Returning struct {
	Name string
	// Read returns the content. Most imports of a job need no look at it.
	Read    func() ([]byte, error)
	Request Request
	// Stamp is that of the file, if it is a workbook.
	Stamp    docversion.Origin
	Handouts []Handout
	// User is the name of who imports.
	User string
	// AddsToCounters is as in [Export].
	AddsToCounters bool
	// MayBeList is set if the file may be no copy of the table at all, such as a supplier's list. A version
	// is then no base if the file lacks most of its rows or a column, unless the file has its stamp.
	MayBeList bool
}

// A Base is a version that a file may come from.
type Base struct {
	// Commit is empty for the present table.
	Commit string
	// Handout is the index in Returning.Handouts, or -1.
	Handout int
	// IsClaimed is set if the file's name or stamp is that of the version.
	IsClaimed bool
	// LosesRows is set if the file lacks rows of the version. It is known only with Returning.MayBeList.
	LosesRows bool
	// IsAlike is set if the file has at least half of the version's values, in the columns that both have.
	// Keys do not count, since many tables have 1, 2 and 3. It too is known only with Returning.MayBeList.
	IsAlike bool
}

// Bases are the versions that a file may come from.
type Bases struct {
	All []Base // newest first; empty if the file is a list from elsewhere
	// Question is set if they give different results. The answer "before" then selects Older, and "after"
	// the first of All.
	Question *copies.Question
	Older    Base
	// WantsHistory is set if the search would have gone further back, had the log not ended. In a shallow
	// clone the file may then come from a version that is missing.
	WantsHistory bool
}

// FindBases returns the versions that a file may come from. It leaves it to the import to report a file that
// cannot be read.
func FindBases(ctx context.Context, api History, in Returning) (out Bases, _ error) {
	present := Bases{All: []Base{{Handout: -1}}}
	t, err := Open(ctx, api, in.Request.Table, "")
	if errors.Is(err, ErrKey) || errors.Is(err, query.ErrNoTable) || err == nil && IsGenerated(t.Schema) {
		return present, nil
	}
	if err != nil {
		return Bases{}, err
	}

	s := &baseSearch{Returning: in, api: api, table: t}
	if s.at, err = api.Position(ctx); err != nil {
		return Bases{}, err
	}
	if s.versions, err = s.listVersions(ctx); err != nil {
		return Bases{}, err
	}
	defer func() { out.WantsHistory = s.wantsHistory }()
	if !in.MayBeList && !slices.ContainsFunc(s.versions[1:], func(v tableVersion) bool { return v.Standing > copies.Saved }) {
		return present, nil
	}
	data, err := in.Read()
	if err != nil {
		return Bases{}, err
	}
	if !s.parse(ctx, data) {
		claimed := slices.IndexFunc(s.versions, func(v tableVersion) bool { return v.isClaimed() })
		return Bases{All: []Base{s.versions[max(claimed, 0)].base()}}, nil
	}
	return s.search(ctx)
}

// baseSearch holds the state of FindBases.
type baseSearch struct {
	Returning
	api      History
	table    *Table
	versions []tableVersion // the present one, and then back in time
	file     File           // with its rows paired as in the present table
	edits    *change.List   // from the present table to file, once they are known

	at           query.Position
	wantsHistory bool // as in Bases
}

// parse reads the file, and reports whether it fits the table.
func (s *baseSearch) parse(ctx context.Context, data []byte) bool {
	known, err := s.table.Known(ctx, "")
	if err != nil {
		return false
	}
	v := View{Columns: change.NamesIn(s.table.Schema)}
	s.file, err = v.Read(s.table, ReadSettings{Format: s.Request.Format, Order: s.Request.Dates, Known: known, once: &s.Request}, data)
	if err != nil {
		return false
	}
	s.file = s.file.withMembers(s.table.Schema) // an outdated copy would remove the newer ones
	return true
}

func (s *baseSearch) search(ctx context.Context) (out Bases, _ error) {
	f := copies.File{HidesKey: s.file.HidesKey(), KeepsRows: !s.Request.DeleteMissing, Counters: change.CountersOf(s.table.Schema)}
	f.MayAdopt, f.Edits = true, func(behind change.List) (change.List, error) { return s.editsOfCells(ctx, behind) }
	found, err := copies.Find(f, s.steps(ctx))
	if err != nil {
		return out, err
	}

	var candidates []copies.Candidate
	for _, c := range found {
		b, fits := s.versions[c.ID].base(), true
		if s.MayBeList {
			if fits, err = s.fits(ctx, c, &b); err != nil {
				return out, err
			}
		}
		if fits {
			candidates, out.All = append(candidates, c), append(out.All, b)
		}
	}
	if len(candidates) == 0 {
		return out, nil
	}

	if !s.AddsToCounters {
		f.Counters = change.Counters{}
	}
	f.Edits = func(behind change.List) (change.List, error) { return s.allEdits(ctx, behind) }
	verdict, err := copies.Compare(f, candidates)
	if err != nil {
		return out, err
	}
	if verdict.Older == nil {
		return out, nil
	}

	q := verdict.Ask(s.Name)
	out.Question, out.Older = q, s.versions[verdict.Older.ID].base()
	q.Base, q.Answers = out.Older.Commit, []copies.Answer{copies.Before, copies.After}
	q.Cells = (&Edits{Table: s.table, File: s.file, Changes: verdict.Doubted}).NameRows(q.Cells)
	q.Authors, _, err = AuthorsSince(ctx, s.api, s.table.Name, q.Base, s.User)
	return out, err
}

// fits reports whether the file can be a copy of a version, and completes b. A file with the version's name
// may have lost one column.
func (s *baseSearch) fits(ctx context.Context, c copies.Candidate, b *Base) (bool, error) {
	edits, err := s.allEdits(ctx, c.Behind)
	if err != nil {
		return false, err
	}
	edits = c.Behind.Then(edits)
	added, _, removed := edits.Count()
	b.LosesRows = removed > 0
	if c.HasStamp {
		return true, nil
	}

	schema, err := s.api.Schema(ctx, s.table.Name, b.Commit)
	if err != nil {
		return false, plumbing.Ignore(err, query.ErrNoTable)
	}
	if schema == nil {
		return false, nil
	}
	lacking, shared, inFile, now := 0, change.Names{}, s.file.Names.Reversed(), change.NamesIn(s.table.Schema)
	for field := range change.NamesIn(schema) {
		if name := now[field]; name != "" && inFile[name] == "" && !slices.Contains(s.table.Schema.Key, name) {
			lacking++
		} else if inFile[name] != "" {
			shared[name] = name
		}
	}
	lacking -= len(s.file.UnknownTo(s.table.Schema)) // these may be the same columns under other names
	had := s.file.Rows.Len() - int(added) + int(removed)
	changed := len(edits.Named(shared).Cells()) - int(added+removed)
	b.IsAlike = 2*(changed+int(removed)*len(shared)) <= had*len(shared)
	return (lacking <= 0 || lacking == 1 && b.IsClaimed) && CheckMostRows(s.file.Data, int(removed), had) == nil, nil
}

// editsOfCells is like allEdits for the cells of behind. With a key, it reads no row of the table.
func (s *baseSearch) editsOfCells(ctx context.Context, behind change.List) (change.List, error) {
	if s.file.HidesKey() {
		return s.allEdits(ctx, behind)
	}
	return s.compare(ctx, s.file, TableChanges{Changes: behind, IsAll: true})
}

// compare returns the changes from the table to f; see [Table.Beyond].
func (s *baseSearch) compare(ctx context.Context, f File, since TableChanges) (change.List, error) {
	gap, err := s.table.Beyond(ctx, f, since)
	return s.table.withoutLost(s.Request.Format, gap.Inverse()), err
}

// allEdits is a copies.File.Edits.
func (s *baseSearch) allEdits(ctx context.Context, behind change.List) (change.List, error) {
	if s.edits == nil {
		edits, err := s.compare(ctx, s.file, TableChanges{})
		if err != nil {
			return nil, err
		}
		s.edits = &edits
	}
	undone := Unpaired(s.file, behind, *s.edits)
	if len(undone) == 0 {
		return *s.edits, nil
	}

	f, err := s.file.Expecting(undone)
	if err != nil {
		return nil, err
	}
	if f, err = f.Reread(f.Data); err != nil {
		return nil, err
	}
	return s.compare(ctx, f, TableChanges{})
}

// Unpaired returns the changes to take back before the rows of f are paired with those of an older version,
// which lacks the changes in behind. edits lead from the present version to f. There are none if f has a key.
// A row that still has each of its present values is that row, even if its empty cells have been filled.
func Unpaired(f File, behind, edits change.List) change.List {
	if !f.HidesKey() || !slices.ContainsFunc(edits, func(c format.Change) bool { return !c.Removed }) {
		return nil
	}
	edited := edits.ByKey()
	return slices.DeleteFunc(slices.Clone(behind), func(c format.Change) bool {
		now := edited[string(c.Tuple)]
		return !c.Removed && (now == nil || !slices.ContainsFunc(now.Fields, func(f format.FieldChange) bool { return f.Before != nil }))
	}).Inverse()
}

// maxHistoryRows is how many changed rows FindBases reads for the versions that nobody is known to have.
const maxHistoryRows = 100_000

// steps yields the versions with the changes between them.
func (s *baseSearch) steps(ctx context.Context) iter.Seq2[copies.Version, error] {
	return func(yield func(copies.Version, error) bool) {
		var newer change.List
		rows := 0
		for i, v := range s.versions {
			if rows > maxHistoryRows && v.handout < 0 && !v.HasStamp {
				continue
			}
			behind, err := s.changesSince(ctx, v)
			v.ID, v.Step = i, behind.Then(newer.Inverse())
			if !yield(v.Version, err) {
				return
			}
			newer, rows = behind, rows+len(behind)
		}
	}
}

// changesSince returns the changes from a version to the present table, in the file's columns.
func (s *baseSearch) changesSince(ctx context.Context, v tableVersion) (change.List, error) {
	var e *Edits
	var err error
	if v.handout >= 0 && s.Handouts[v.handout].Copy != nil {
		e, _, err = s.Handouts[v.handout].Copy.open(ctx, s.api, s.table.Name)
	} else {
		var since TableChanges
		if since, err = ChangedSince(ctx, s.api, s.table.Name, v.commit); err != nil {
			return nil, err
		}
		if since.IsAll || v.commit == "" || v.handout < 0 && !v.HasStamp {
			return s.file.Keyed(s.file.Within(since.Changes)), nil
		}
		e, _, err = CopyAt(ctx, s.api, v.commit, s.table.Name, "") // the key or the types may have changed
	}
	if errors.As(err, new(*format.Error)) { // the import reports that, if the version is its base
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	since, err := s.table.Beyond(ctx, e.Copy, TableChanges{}, s.file)
	return s.file.Keyed(s.file.Within(since)), err
}

// Choose returns the base to import against, if there is no question. It prefers one that the file claims,
// since only a commit lets an import ignore what a spreadsheet has reformatted. Of several it takes the
// oldest, against which a workbook takes back nothing outside its rows.
func (all Bases) Choose() Base {
	for _, b := range slices.Backward(all.All) {
		if b.IsClaimed {
			return b
		}
	}
	return all.All[0]
}

// JoinBases returns the bases of a workbook, given those of its tables. A handout that one table excludes is
// no base of the others, which may settle their question.
func JoinBases(tables []Bases) Bases {
	if len(tables) == 1 {
		return tables[0]
	}
	out := Bases{All: slices.Clone(tables[0].All)}
	for _, t := range tables[1:] {
		out.All = slices.DeleteFunc(out.All, func(b Base) bool { return !slices.ContainsFunc(t.All, b.isSame) })
	}
	for _, t := range tables {
		if t.Question != nil && (len(out.All) != 1 || !out.All[0].IsClaimed) {
			return t
		}
	}
	if len(out.All) == 0 {
		return tables[0]
	}
	return out
}

func (b Base) isSame(other Base) bool { return b.Commit == other.Commit && b.Handout == other.Handout }
