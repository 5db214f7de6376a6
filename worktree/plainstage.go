package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/findkey"
	"aergo/format/formats"
	"aergo/format/linemerge"
	"aergo/internal/hint"
	"aergo/internal/textfile"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree/filename"
	"aergo/worktree/linetable"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// plainPlan says how a plain file is staged.
type plainPlan struct {
	StageResult
	data         []byte
	transactions [][]table.Spec
	getsRows     bool // the file was empty, and is now added like a new data file
}

// stageAll stages files of both kinds.
func (t *Tree) stageAll(ctx context.Context, names []string, req Request) ([]StageResult, error) {
	if err := t.git.Admit(ctx, names, req.TakeOver); err != nil {
		return nil, err
	}
	if err := t.finder.detectRenames(ctx); err != nil {
		return nil, err
	}
	plans, others, err := t.plain.planAll(ctx, names, req)
	if err != nil {
		return nil, err
	}
	err = sharer{t}.decide(ctx, others, req)
	if req.Ask != nil && errors.As(err, &t.Sharing.open) { // askAll goes on
		t.Sharing.waiting = names
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	out, err := t.stageTables(ctx, others, req)
	if err != nil {
		return out, err
	}
	var all [][]table.Spec
	for i := range plans {
		all = append(all, plans[i].transactions...)
	}
	if len(all) > 0 {
		if _, err := t.api.Apply(ctx, record.AddOperation, all); err != nil {
			return nil, err
		}
	}
	for i := range plans {
		p := &plans[i]
		if p.getsRows {
			delete(t.record.Plain, p.Path)
			continue
		}
		delete(t.record.Plain, p.RenamedFrom)
		if p.data != nil {
			if err := t.plain.store(p.Path, &record.File{Table: p.Table}, p.data, p.data); err != nil {
				return nil, err
			}
		}
		p.Transactions = uint64(len(p.transactions))
		out = append(out, p.StageResult)
	}
	return out, nil
}

// planAll returns the plans for the plain files among names, and the names of the files with rows.
func (pf *plainFiles) planAll(ctx context.Context, names []string, req Request) (plans []plainPlan, others []string, _ error) {
	plain, err := tracking.PlainAt(ctx, pf.api, "")
	if err != nil {
		return nil, nil, err
	}
	tracked, err := pf.tracking.Read(ctx)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range names {
		if plain[name] == "" && (tracked[name] != "" || !pf.isNew(ctx, name, plain, req)) {
			if req.Plain {
				return nil, nil, hint.With(fmt.Errorf("%s: %w as a plain file: it has a table, or is outside the folder", name, filetext.ErrPath),
					"move it into the repository's folder, or first run aergo add --untrack --everywhere FILE")
			}
			if err := pf.owner.CheckTrackable(name); err != nil {
				return nil, nil, err
			}
			others = append(others, name)
			continue
		}
		if err := pf.owner.CheckPlace(name); err != nil {
			return nil, nil, err
		}
		p := plainPlan{StageResult: StageResult{Path: name, Table: plain[name], IsPlain: true}}
		if err := pf.plan(ctx, &p, plain, req); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", name, err)
		}
		if p.getsRows {
			others = append(others, name)
		}
		plans, plain[name] = append(plans, p), p.Table
		delete(plain, p.RenamedFrom)
	}
	return plans, others, nil
}

func (req *Request) asksForRows() bool {
	return req.Table != "" || len(req.Key) > 0 || req.Reading != nil
}

// isNew reports whether an untracked file has no rows to read. Formats that aergo can only import, or
// that a spreadsheet must convert, do have rows. So does a .txt file that can be read as a table, even if it
// looks like prose, unless it continues one of the plain files.
func (pf *plainFiles) isNew(ctx context.Context, name string, plain map[string]string, req Request) bool {
	switch {
	case !filename.HasTrackingRow(name) || req.asksForRows():
		return false
	case req.Plain:
		return true
	case filename.Format(name) == "":
		return formats.ByFileName(name) == nil && !strings.EqualFold(path.Ext(name), ".xls")
	}
	const maxBlankBytes = 1 << 10
	isText := filename.IsText(name)
	if now, err := pf.disk.Stamp(name); err != nil || now.Bytes > maxBlankBytes && !isText || pf.owner.CheckPlace(name) != nil {
		return false
	}
	data, err := pf.disk.Read(name)
	if err != nil {
		return false // the import reports it
	}
	if hasNoText(data) {
		return true
	}
	schema, _ := pf.api.Schema(ctx, filename.Table(name), "") // most new files have no table
	if !isText || importer.HasKey(schema) || !isProse(data) {
		return false
	}
	old, _ := pf.findRenamed(plain, data)
	return plain[name] != "" || old != "" || !readsAsTable(data)
}

// readsAsTable reports whether a text has a header and rows.
func readsAsTable(data []byte) bool {
	_, err := findkey.Find("csv", data, format.Options{Lenient: true}, "")
	return err == nil
}

func hasNoText(data []byte) bool { return isBlank(textfile.Decode(data, nil)) }

// isProse reports whether a text looks like no table. In a table all lines have equally many separators, or
// most have that no space follows. A single column is named like a key, or is a list of words.
func isProse(data []byte) bool {
	const sampleBytes = 64 << 10
	sample := textfile.Decode(data[:min(len(data), sampleBytes)], nil)
	lines := bytes.FieldsFunc(sample, func(r rune) bool { return r == '\n' || r == '\r' })
	for _, separator := range []string{",", ";", "\t", "|"} {
		isOdd := func(line []byte) bool {
			n := bytes.Count(bytes.TrimSpace(line), []byte(separator))
			return n == 0 || n != bytes.Count(lines[0], []byte(separator))
		}
		if len(lines) > 1 && !slices.ContainsFunc(lines, isOdd) {
			return false
		}
		byCount := map[int]int{}
		for _, line := range lines {
			line = bytes.TrimSpace(line)
			n := bytes.Count(line, []byte(separator)) - bytes.Count(line, []byte(separator+" "))
			byCount[n]++
			if n > 0 && 2*byCount[n] > len(lines) {
				return false
			}
		}
	}
	found, err := findkey.Find("csv", data, format.Options{}, "")
	isList := len(lines) > 1 && found.IsGuess && !bytes.ContainsAny(sample, " =")
	return err != nil || !found.Named && !isList || strings.Contains(found.Key, " ")
}

func (pf *plainFiles) plan(ctx context.Context, p *plainPlan, plain map[string]string, req Request) error {
	if pf.disk.IsMissing(p.Path) {
		if p.Table == "" {
			return fs.ErrNotExist
		}
		return nil // it is written again
	}
	if info, err := pf.disk.Stat(p.Path); err == nil && info.Size() > maxPlainBytes {
		return hint.With(fmt.Errorf("%w: the limit for a plain file is 16 MiB", repo.ErrTooLarge), "store it with aergo file put FILE")
	}
	var v linemerge.Versions
	var err error
	if v.Base, v.Ours, err = pf.read(p.Path); err != nil {
		return err
	}
	if p.Table == "" {
		if v.Base, err = pf.planTracking(ctx, p, plain, v.Ours); err != nil {
			return err
		}
	}
	lines, err := tracking.ReadLines(ctx, pf.api, p.Table, "")
	if err != nil {
		return err
	}
	v.Theirs, p.data = lines.Bytes(), v.Ours
	mayGetRows := !p.NewlyTracked && !req.Drops && hasNoText(v.Theirs) && filename.Format(p.Path) != ""
	if mayGetRows && !pf.isNew(ctx, p.Path, plain, req) {
		p.planDrop(lines)
		return nil
	}
	if req.asksForRows() {
		return hint.With(fmt.Errorf("%w with these options: it is a plain file", filetext.ErrPath),
			"first run aergo add --untrack --everywhere FILE")
	}

	text := v.Ours
	if !req.AsIs && (!p.NewlyTracked || p.RenamedFrom != "") {
		if text, err = pf.mergeToStage(p, v, req); err != nil {
			return err
		}
	}
	p.Added, p.Changed, p.Removed = changedLines(v.Theirs, text).Count()
	if len(lines) == 0 || !bytes.Equal(text, v.Theirs) {
		p.transactions = append(p.transactions, lines.Edit(p.Table, text)...)
	}
	return nil
}

// maxPlainBytes bounds a plain file, which is held in memory several times.
const maxPlainBytes = 16 << 20

// mergeToStage returns the table's text with the file's edits. If they conflict it fails, and shows both
// sides in the file unless nobody is watching.
func (pf *plainFiles) mergeToStage(p *plainPlan, v linemerge.Versions, req Request) ([]byte, error) {
	w, merged := pf.record.Plain[cmp.Or(p.RenamedFrom, p.Path)], mergePlain(v)
	switch {
	case w == nil && !bytes.Equal(v.Ours, v.Theirs):
		return nil, fmt.Errorf("%w: another file of that name already exists", ErrUntracked)
	case w != nil && w.HasMarkers && linemerge.MarkedLines(v.Ours) > linemerge.MarkedLines(v.Base):
		return nil, &LineConflictError{Path: p.Path, IsMarked: true}
	case merged.Conflicts() == 0:
		return merged.Ours(), nil
	case req.Unattended || p.NewlyTracked || linetable.IsBinary(v.Ours) || linetable.IsBinary(v.Theirs):
		return nil, &LineConflictError{Path: p.Path}
	}
	marked := merged.Marked(linemerge.Markers{Ours: "your edits", Theirs: "the branch"})
	if err := pf.disk.Write(p.Path, marked); err != nil {
		return nil, err
	}
	if err := pf.store(p.Path, &record.File{Table: p.Table, HasMarkers: true}, v.Theirs, marked); err != nil {
		return nil, err
	}
	return nil, errors.Join(&LineConflictError{Path: p.Path, IsMarked: true}, pf.record.Write())
}

// planTracking gives a new plain file a table. If it has most lines of a missing one, it is that file under a
// new name, and planTracking returns its copy.
func (pf *plainFiles) planTracking(ctx context.Context, p *plainPlan, plain map[string]string, data []byte) (copied []byte, _ error) {
	p.NewlyTracked = true
	track := func(more ...table.Spec) {
		put := importer.TrackingPut(p.Path)
		put.Fields = []value.Field{{Name: query.TrackedLinesField, Enc: value.AppendText(nil, p.Table)}}
		p.transactions = append(p.transactions, append(more, put))
	}
	old, copied := pf.findRenamed(plain, data)
	if old != "" {
		p.Table, p.RenamedFrom = plain[old], old
		track(importer.TrackingDel(old))
		return copied, nil
	}

	const maxStemBytes = 100
	stem := cmp.Or(filename.ValidTable(p.Path[max(len(p.Path)-maxStemBytes, 0):]), "file")
	if path.Ext(p.Path) == "" { // a data file may want that name
		stem += ".lines"
	}
	tables, err := pf.api.Tables(ctx, "")
	if err != nil {
		return nil, err
	}
	taken := slices.Collect(maps.Values(plain))
	for n := 1; ; n++ {
		p.Table = strings.TrimSuffix(fmt.Sprint(stem, "-", n), "-1")
		schema, err := pf.api.Schema(ctx, p.Table, "")
		if err != nil && !errors.Is(err, repo.ErrNoTable) {
			return nil, err
		}
		p.Made = schema == nil && !slices.ContainsFunc(tables, func(other repo.Table) bool { return other.Name == p.Table })
		if (p.Made || linetable.Is(schema)) && !slices.Contains(taken, p.Table) {
			break
		}
	}
	if p.Made {
		p.transactions = append(p.transactions, linetable.Define(p.Table))
	}
	track()
	return nil, nil
}

// findRenamed returns the path and the last content of a missing plain file, most of whose lines are in
// data. The path is empty if there is none.
func (pf *plainFiles) findRenamed(plain map[string]string, data []byte) (string, []byte) {
	for _, old := range sortedPaths(pf.record.Plain) {
		if plain[old] == "" || !pf.disk.IsMissing(old) {
			continue
		}
		copied, _ := pf.contents.Load(pf.record.Plain[old].Copy) // without it, the file counts as new
		_, changed, removed := changedLines(copied, data).Count()
		if 2*(changed+removed) < uint64(len(linetable.Split(copied))) {
			return old, copied
		}
	}
	return "", nil
}

// planDrop drops the table of an empty file that has got rows.
func (p *plainPlan) planDrop(lines linetable.Lines) {
	untrack := importer.TrackingPut(p.Path)
	untrack.Unset = []string{query.TrackedLinesField}
	ops := []table.Spec{untrack}
	mark := value.Field{Name: table.DroppedField, Enc: value.AppendBool(nil, true)}
	ops = append(ops, table.Spec{Code: table.Define, Table: p.Table, Fields: []value.Field{mark}})
	for _, l := range lines {
		ops = append(ops, table.Spec{Code: table.Del, Table: p.Table, Key: []key.Component{key.Text(l.Place)}})
	}
	p.getsRows, p.transactions = true, slices.Collect(slices.Chunk(ops, 1))
}
