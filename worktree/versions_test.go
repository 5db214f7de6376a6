package worktree_test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/ops/importer/copies"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree"
)

// item is a row of the test table. The column left is a counter.
type item struct {
	name, place string
	left        int
}

// items are rows by their keys.
type items map[int]item

func (all items) csv() string {
	lines := []string{"id,name,place,left"}
	for _, id := range slices.Sorted(maps.Keys(all)) {
		lines = append(lines, fmt.Sprintf("%d,%s,%s,%d", id, all[id].name, all[id].place, all[id].left))
	}
	return strings.Join(lines, "\n") + "\n"
}

// shop is a repository with one working file, whose table has a counter.
type shop struct {
	clone
	operation string // the operation name for changes; "put" if empty
}

func newShop(t *testing.T, rows items) *shop {
	t.Helper()
	s := &shop{clone: clone{t: t, folder: filepath.Join(t.TempDir(), "ada")}}
	var err error
	s.api, err = local.Init(t.Context(), s.folder, local.User{Home: t.TempDir(), Identity: "ada"})
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, s.api.Close()) })
	s.save(rows)
	must.Do(t, s.add(worktree.Request{}))
	schema, err := s.api.Schema(t.Context(), "people", "")
	must.Do(t, err)
	left, _ := schema.Column("left")
	left.Counter = true
	s.apply(table.Spec{Code: table.Define, Table: "people", Fields: []value.Field{left.Cell()}})
	s.commit()
	s.write()
	return s
}

func (s *shop) save(rows items) {
	s.t.Helper()
	must.Do(s.t, os.WriteFile(filepath.Join(s.folder, file), []byte(rows.csv()), 0o644))
}

func (s *shop) add(req worktree.Request) error {
	return s.tree(func(w *worktree.Tree) error {
		_, err := w.Stage(s.t.Context(), []string{file}, req)
		return err
	})
}

func (s *shop) write() {
	s.t.Helper()
	must.Do(s.t, s.tree(func(w *worktree.Tree) error {
		done, err := w.Write(s.t.Context())
		for i := range done {
			err = errors.Join(err, plumbing.Ignore(done[i].Left, copies.ErrQuestion))
		}
		return err
	}))
}

func (s *shop) commit() {
	s.t.Helper()
	if _, err := s.api.Commit(s.t.Context(), repo.CommitRequest{Message: "edit"}); !errors.Is(err, repo.ErrNothing) {
		must.Do(s.t, err)
	}
}

func (s *shop) apply(specs ...table.Spec) {
	s.t.Helper()
	_, err := s.api.Apply(s.t.Context(), cmp.Or(s.operation, "put"), slices.Collect(slices.Chunk(specs, 1)))
	must.Do(s.t, err)
}

// setTable changes the table so that it has the given rows, as other users would, without touching the
// working file.
func (s *shop) setTable(rows items) {
	s.t.Helper()
	var specs []table.Spec
	for id, was := range s.inTable() {
		if _, stays := rows[id]; !stays {
			specs = append(specs, table.Spec{Code: table.Del, Table: "people", Key: []key.Component{key.Int(int64(id))}})
		} else if rows[id] == was {
			rows = maps.Clone(rows)
			delete(rows, id)
		}
	}
	for id, r := range rows {
		left, err := value.ParsePlain(nil, value.TypeInteger, []byte(strconv.Itoa(r.left)))
		must.Do(s.t, err)
		specs = append(specs, table.Spec{Code: table.Put, Table: "people", Key: []key.Component{key.Int(int64(id))}, Fields: []value.Field{
			{Name: "name", Enc: value.AppendText(nil, r.name)}, {Name: "place", Enc: value.AppendText(nil, r.place)}, {Name: "left", Enc: left},
		}})
	}
	s.apply(specs...)
}

func (s *shop) number(text string) int {
	s.t.Helper()
	n, err := strconv.Atoi(text)
	must.Do(s.t, err)
	return n
}

func (s *shop) inFile() items {
	all := items{}
	for _, r := range s.records()[1:] {
		all[s.number(r[0])] = item{r[1], r[2], s.number(r[3])}
	}
	return all
}

func (s *shop) inTable() items {
	all := items{}
	must.Do(s.t, s.api.Rows(s.t.Context(), "people", "", func(row repo.Row) error {
		cell := func(name string) string {
			enc, _ := table.Lookup(row.Data, name)
			return string(value.AppendPlain(nil, enc))
		}
		comps, err := key.Decode(row.Tuple)
		all[s.number(comps[0].String())] = item{cell("name"), cell("place"), s.number(cell("left"))}
		return err
	}))
	return all
}

func (s *shop) want(step, what string, got, want items) {
	s.t.Helper()
	if !maps.Equal(got, want) {
		s.t.Fatalf("%s: the %s has\n%swant\n%s", step, what, got.csv(), want.csv())
	}
}

// TestASavedFileIsAskedAbout has other users change the table. aergo rewrites the file, and the user saves
// it.
func TestASavedFileIsAskedAbout(t *testing.T) {
	first := items{1: {"a", "x", 100}, 2: {"b", "y", 100}}
	with := func(one, two item) items { return items{1: one, 2: two} }
	upper, sold, three := item{"A", "x", 100}, item{"a", "x", 95}, items{1: first[1], 2: first[2], 3: {"c", "z", 1}}
	for _, c := range []struct {
		name          string
		others, saved items
		// meanwhile is the table until the answer, and before is the table after the answer "before". Both
		// are nil if there is no question.
		meanwhile, before items
	}{
		{"a reopened file", with(upper, first[2]), with(upper, item{"B", "y", 100}), nil, nil},
		{"a reopened file after a sale", with(sold, first[2]), with(sold, item{"b", "y", 90}), nil, nil},
		{"a value goes back", with(upper, first[2]), first, with(upper, first[2]), with(upper, first[2])},
		{
			"an edit in the old version", with(upper, first[2]), with(first[1], item{"B", "y", 100}),
			with(upper, item{"B", "y", 100}), with(upper, item{"B", "y", 100}),
		},
		{
			"one of two changes is made by chance", with(upper, item{"B", "y", 100}), with(upper, first[2]),
			with(upper, item{"B", "y", 100}), with(upper, item{"B", "y", 100}),
		},
		{"a new row is missing", three, first, three, three},
		{"a deleted row is back", items{1: first[1]}, first, items{1: first[1]}, items{1: first[1]}},
		{"two sales", with(sold, first[2]), with(item{"a", "x", 98}, first[2]), with(sold, first[2]), with(item{"a", "x", 93}, first[2])},
		{"two equal sales", with(sold, first[2]), with(sold, first[2]), with(sold, first[2]), with(item{"a", "x", 90}, first[2])},
	} {
		for answer, want := range map[copies.Answer]items{copies.Before: c.before, copies.After: c.saved} {
			t.Run(c.name+", "+string(answer), func(t *testing.T) {
				s := newShop(t, first)
				s.operation = "pull"
				s.setTable(c.others)
				s.write()
				s.save(c.saved)
				must.Do(t, os.Chtimes(filepath.Join(s.folder, file), time.Time{}, time.Unix(1e9, 0))) // as if it were saved later
				if c.meanwhile == nil {
					want = c.saved
				}
				for i := 0; i < 2 && c.meanwhile != nil; i++ {
					if err := s.add(worktree.Request{}); !errors.Is(err, copies.ErrQuestion) {
						t.Fatalf("attempt %d: %v", i, err)
					}
					s.write()
					s.want("meanwhile", "table", s.inTable(), c.meanwhile)
					s.want("meanwhile", "file", s.inFile(), c.saved)
				}
				ask := worktree.OutdatedAsker(func(*copies.Question) copies.Answer { return answer })
				must.Do(t, s.add(worktree.Request{Ask: ask}))
				must.Do(t, s.add(worktree.Request{}))
				s.write()
				s.want("then", "table", s.inTable(), want)
				s.want("then", "file", s.inFile(), want)
			})
		}
	}
}

// addFromOpenEditor stages a file whose editor has stayed open.
func (s *shop) addFromOpenEditor(req worktree.Request) error {
	req.Ask = worktree.OutdatedAsker(func(*copies.Question) copies.Answer { return copies.Before })
	return s.add(req)
}

// TestASaleCountsOnce repeatedly saves the same counter value from a program that never reloads the file. The
// decrement must count only once.
func TestASaleCountsOnce(t *testing.T) {
	for _, writesFirst := range []bool{false, true} {
		s := newShop(t, items{1: {"a", "x", 100}})
		s.operation = "pull"
		sold := items{1: {"a", "x", 95}}
		s.save(sold)
		s.setTable(sold)
		for round := range 3 {
			if writesFirst {
				s.write()
				s.save(sold)
			}
			must.Do(t, s.addFromOpenEditor(worktree.Request{Unasked: true}))
			s.write()
			s.want(fmt.Sprint("round ", round), "table", s.inTable(), items{1: {"a", "x", 90}})
			s.save(sold)
		}
	}
}

// TestRestoringOldValuesAfterFreshSaveIsAnEdit has a user save the newest version first, which shows that no
// older version is open. Restoring old values afterwards must count as an edit.
func TestRestoringOldValuesAfterFreshSaveIsAnEdit(t *testing.T) {
	s := newShop(t, items{1: {"a", "x", 100}, 2: {"b", "y", 100}})
	s.setTable(items{1: {"A", "X", 100}, 2: {"b", "y", 100}})
	s.write()
	s.save(items{1: {"A", "X", 100}, 2: {"mine", "y", 100}})
	s.setTable(items{1: {"A", "X", 100}, 2: {"b", "Y", 100}})
	s.write()

	back := items{1: {"a", "x", 100}, 2: {"mine", "Y", 100}}
	s.save(back)
	must.Do(t, s.add(worktree.Request{Unasked: true}))
	s.want("then", "table", s.inTable(), back)
}

// TestAFileMayBeOpenForLong has aergo rewrite a file more often than the number of versions that it
// remembers, and then saves an edit of the first version.
func TestAFileMayBeOpenForLong(t *testing.T) {
	rows := items{0: {"a", "x", 100}}
	s := newShop(t, rows)
	for id := 1; id <= 35; id++ {
		rows[id] = item{"n", "p", id}
		s.setTable(rows)
		s.write()
	}
	rows[0] = item{"mine", "x", 100}
	s.save(items{0: rows[0]})
	must.Do(t, s.addFromOpenEditor(worktree.Request{Unasked: true}))
	s.want("then", "table", s.inTable(), rows)
}

// model tracks the information that aergo must infer: the rows that a user sees in a spreadsheet when they
// edit a cell.
type model struct {
	r          *rand.Rand
	table      items
	file       items        // the table plus the unstaged edits
	window     items        // the rows that the spreadsheet shows
	conflicts  map[int]bool // rows in conflict; false if both sides have since deleted the row
	behind     bool         // whether the table has changed since the file was written
	isOutdated bool         // the last save came from a window that lacked changes
	unique     int
}

// firstUneditedKey is the lowest key of the rows that are never edited. They show which version a saved file
// descends from.
const firstUneditedKey = 1_000_000

// edit chooses a random edit of rows. It returns the key and the new row, or nil to delete the row.
func (m *model) edit(rows items) (int, *item) {
	m.unique++
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(rows)), func(id int) bool { return id >= firstUneditedKey })
	if len(ids) < 3 || m.r.IntN(10) == 0 {
		return m.unique, &item{"new", "here", 1000}
	}
	id := ids[m.r.IntN(len(ids))]
	row := rows[id]
	switch m.r.IntN(9) {
	case 0:
		return id, nil
	case 1, 2:
		row.name = fmt.Sprint("n", m.unique)
	case 3, 4:
		row.place = fmt.Sprint("p", m.unique)
	default:
		row.left -= 1 + m.r.IntN(2)
	}
	return id, &row
}

// change makes a random edit to rows, which are the window if isPerson is set and otherwise the table. It
// updates the expected file and conflicts.
func (m *model) change(rows items, isPerson bool) {
	id, now := m.edit(rows)
	if now == nil && !isPerson && m.behind { // a deletion would drop changes that the file never had
		return
	}
	saw, was := rows[id]
	has, is := m.file[id]
	switch {
	case now == nil && !is:
		if m.conflicts[id] {
			m.conflicts[id] = false
		}
	case now == nil:
		if has != saw {
			m.conflicts[id] = true
		}
		if isPerson || has == saw {
			delete(m.file, id)
		}
	case !is:
		if was {
			m.conflicts[id] = true
		}
		if isPerson || !was {
			m.file[id] = *now
		}
	default:
		has.left += now.left - saw.left
		for _, c := range [][3]*string{{&has.name, &saw.name, &now.name}, {&has.place, &saw.place, &now.place}} {
			if *c[1] != *c[2] && *c[0] != *c[1] {
				m.conflicts[id] = true
			}
			if *c[1] != *c[2] && (isPerson || *c[0] == *c[1]) {
				*c[0] = *c[2]
			}
		}
		m.file[id] = has
	}
	delete(rows, id)
	if now != nil {
		rows[id] = *now
	}
}

// applyOthersChanges changes the table as other users would, and reports whether it deleted a row. It also
// adds more rows than the user edits at a time, so that the rows of a saved file identify its version.
func (m *model) applyOthersChanges() bool {
	before := len(m.table)
	m.change(m.table, false)
	deleted := len(m.table) < before
	for i := range 4 {
		id := firstUneditedKey + 4*m.unique + i
		m.table[id], m.file[id] = item{"w", "w", 0}, item{"w", "w", 0}
	}
	return deleted
}

// stage has aergo stage the file, and checks that it reports a conflict exactly when the model has one.
func (m *model) stage(s *shop, step string) {
	s.t.Helper()
	req := worktree.Request{Unasked: true}
	if m.isOutdated { // the answer comes with the request, so that a conflict leaves the table as it is
		req.Answer = copies.Before
	}
	err := s.add(req)
	asked := errors.Is(err, worktree.ErrDisputed)
	if asked && len(m.conflicts) == 0 || !asked && slices.Contains(slices.Collect(maps.Values(m.conflicts)), true) {
		s.t.Fatalf("%s: got %v with conflicts in rows %v", step, err, m.conflicts)
	}
	if asked {
		s.want(step, "table", s.inTable(), m.table)
		err = s.add(worktree.Request{})
	}
	must.Do(s.t, err)
	m.table, m.conflicts, m.isOutdated = maps.Clone(m.file), map[int]bool{}, false
}

func TestSavedFilesAgainstAModel(t *testing.T) { savedFiles(t, random.New(t), 60) }

// savedFiles has a user edit in a spreadsheet that they reload only occasionally, while other users change
// the table. No edit may be lost or count twice, and no change by the other users may be reverted.
func savedFiles(t *testing.T, r *rand.Rand, steps int) {
	t.Helper()
	m := &model{r: r, table: items{firstUneditedKey: {"w", "w", 0}, firstUneditedKey + 1: {"w", "w", 0}}, conflicts: map[int]bool{}, unique: 4}
	for id := range 4 {
		m.table[id] = item{"n", "p", 1000}
	}
	m.file, m.window = maps.Clone(m.table), maps.Clone(m.table)
	s := newShop(t, m.table)
	for i := range steps {
		step, saves, writes := fmt.Sprint("step ", i), r.IntN(2) == 0, r.IntN(4) > 0
		if saves {
			before := maps.Clone(m.window)
			m.isOutdated = !maps.Equal(before, s.inFile())
			for range 1 + r.IntN(2) {
				m.change(m.window, true)
			}
			if maps.Equal(before, m.window) { // an old version without edits may be a deletion of the new rows
				m.change(m.window, true)
			}
			s.save(m.window)
		}
		if r.IntN(2) == 0 || saves && m.isOutdated { // aergo does not write a file that is in question
			m.stage(s, step)
		} else {
			writes = m.applyOthersChanges() || saves || writes
			s.setTable(m.table)
		}
		if r.IntN(2) == 0 {
			s.commit()
		}
		s.want(step, "table", s.inTable(), m.table)
		m.behind = !writes
		if writes {
			s.write()
			s.want(step, "file", s.inFile(), m.file)
		}
		if r.IntN(4) == 0 {
			m.window = s.inFile()
		}
	}
}
