package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/format/datamerge"
	"aergo/format/formats"
	"aergo/format/linemerge"
	"aergo/ops/importer"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/table/hiddenkey"
)

// A merge leaves a text file with one saved version of each side. Patching one of them would spell the
// other's rows anew, so every clone merges their bytes instead, from the same commits. The table still
// decides each value: the result is patched like any version.

// errNoSides means that the versions of a merge are not all at hand, or do not fit together.
var errNoSides = errors.New("the file cannot be merged from its saved versions")

// maxLaterCommits bounds the search for a merge below commits that changed a table without saving its file.
const maxLaterCommits = 64

// mergedText is a file that consists of its authors' bytes.
type mergedText struct {
	data         []byte
	isByLine     bool        // git gives the same bytes
	join         *repo.Block // the commit that has merged it, if any
	hasConflicts bool        // one side has been chosen in some places
}

// textMerger finds the bytes of one file at earlier commits.
type textMerger struct {
	*savedWrite
	options datamerge.Options
	known   map[object.Hash]mergedText // by merge
}

// buildMerged is build for a text file that a merge or a cherry-pick has changed since it was last saved.
func (s *savedWrite) buildMerged(ctx context.Context) (*bookDraft, mergedText, error) {
	var text mergedText
	views, err := s.readAlikeViews(ctx)
	if err != nil {
		return nil, text, err
	}
	m := &textMerger{savedWrite: s, known: map[object.Hash]mergedText{}}
	m.options.Encoding = views[0].Tables[0].Reading.Encoding
	join, err := m.findJoin(ctx, "", s.versions)
	if err != nil {
		return nil, text, err
	}
	if text, err = m.mergeAt(ctx, &join); err != nil {
		return nil, text, err
	}

	for _, view := range views { // only one side may know a column's new name
		d, err := s.patchRows(ctx, s.name, view, text.data)
		if err != nil {
			continue
		}
		d.isMerged, d.overridesAliases = true, len(d.patched) > 0 && overridesAlias(s.name, text.data, d.data())
		added, _, _ := d.patched.Count()
		keepsOrder := func(int) bool { return text.isByLine && added == 0 }
		d.share(s.sharedForm(s.name), nil)
		return d, text, s.arrangeDraft(ctx, d, text.hasConflicts || !text.isByLine && formats.IsSeparated(formatOf(s.name)), keepsOrder)
	}
	return nil, text, errNoSides
}

// readAlikeViews returns the views of the versions, if each can read a text that is merged from them.
func (s *savedWrite) readAlikeViews(ctx context.Context) (views []savedView, _ error) {
	if isWorkbook(s.name) || len(s.versions) == 0 {
		return nil, errNoSides
	}
	for _, v := range s.versions {
		view, err := s.readView(ctx, v)
		if err != nil {
			return nil, err
		}
		if len(view.Tables) != 1 || view.Tables[0].Table != s.table {
			return nil, errNoSides
		}
		views = append(views, view)
		a, b := views[0].Tables[0].Reading, view.Tables[0].Reading
		if b.Below > 0 || a.Encoding != b.Encoding || a.Delimiter != b.Delimiter || a.HeaderRow != b.HeaderRow {
			return nil, errNoSides
		}
	}
	return views, nil
}

// findJoin returns the newest merge or cherry-pick up to rev that has changed the file, and left it with the
// given versions. One version may be enough, since a side that keeps to a style stores none. If that side has
// changed no row either, only the layout shows that it has saved the file.
func (m *textMerger) findJoin(ctx context.Context, rev string, versions []savedVersion) (join repo.Block, _ error) {
	searches := []repo.LogRequest{{Table: m.table, Merged: true, Limit: maxLaterCommits}}
	if len(versions) > 1 {
		searches = append(searches, repo.LogRequest{Table: versions[0].table, Merged: true, Limit: maxLaterCommits})
	} else if v := versions[0]; m.lacksLayout(ctx, rev, v) { // the merge has brought either the version or the layout
		searches = append(searches, repo.LogRequest{Table: v.table, Without: v.revision()},
			repo.LogRequest{Table: query.LayoutTable, Without: v.revision()})
	}
	for _, req := range searches {
		req.Rev = rev
		found, ok := m.searchJoin(ctx, req, versions)
		if !ok || found.Height <= join.Height {
			continue
		}
		then, err := m.savedVersions(ctx, m.name, m.table, found.ID.String())
		if err != nil {
			return join, err
		}
		if stateOf(then, "", "") == stateOf(versions, "", "") {
			join = found
		}
	}
	if join.ID.IsZero() {
		return join, errNoSides
	}
	return join, nil
}

// searchJoin returns the first join that a search lists, unless the commit of a version comes before it.
func (m *textMerger) searchJoin(ctx context.Context, req repo.LogRequest, versions []savedVersion) (join repo.Block, ok bool) {
	errFound := errors.New("found")
	err := m.api.SearchLog(ctx, req, func(b repo.Block) error {
		join = b
		parent := b.Parents[0].String()
		if req.Table == query.LayoutTable && (!isJoin(&b) || m.layoutAt(ctx, b.ID.String()) == m.layoutAt(ctx, parent)) {
			return nil // that table has the layouts of all files
		}
		if isJoin(&b) || slices.ContainsFunc(versions, func(v savedVersion) bool { return v.revision() == parent }) {
			return errFound
		}
		return nil
	})
	return join, errors.Is(err, errFound) && isJoin(&join)
}

// lacksLayout reports whether the layout of a text file may have changed between a version and rev, which is
// empty for the present.
func (s *savedWrite) lacksLayout(ctx context.Context, rev string, v savedVersion) bool {
	if !formats.HasStyle(formatOf(s.name)) {
		return false
	}
	view, err := s.readView(ctx, v)
	return err == nil && len(view.Tables) == 1 && view.Tables[0].Layout != s.layoutAt(ctx, rev)
}

// layoutAt returns the digest of the file's layout at a revision, or "" if the clone lacks that state.
func (s *savedWrite) layoutAt(ctx context.Context, rev string) string {
	layouts := s.layouts
	if rev != "" {
		at, err := s.api.Resolve(ctx, rev)
		if err != nil {
			return ""
		}
		if layouts, err = importer.ReadLayouts(ctx, snapshot{s.api, at}); err != nil {
			return ""
		}
	}
	return layouts.Of(s.table, s.firstName(s.name, cmp.Or(s.record.Files[s.name], &fileState{}))).Digest()
}

func isJoin(b *repo.Block) bool {
	return len(b.Parents) > 1 || slices.ContainsFunc(b.Orders, func(o repo.Order) bool { return o.Kind == object.OrderPick })
}

// textAt returns the file as its authors had written it at a commit. It lacks later changes by put or SQL.
func (m *textMerger) textAt(ctx context.Context, rev string) (mergedText, error) {
	at, err := m.resolveAuthored(ctx, rev)
	if err != nil {
		return mergedText{}, err
	}
	versions, err := m.savedVersions(ctx, m.name, m.table, at.ID.String())
	switch {
	case err != nil:
		return mergedText{}, err
	case slices.ContainsFunc(versions, savedVersion.isEmpty):
		return mergedText{}, errNoSides
	case len(versions) == 0:
		data, err := m.rebuildAt(ctx, at)
		return mergedText{data: data, isByLine: true}, err
	}
	if join, err := m.findJoin(ctx, at.ID.String(), versions); err == nil {
		return m.mergeAt(ctx, &join)
	}
	if len(versions) > 1 {
		return mergedText{}, errNoSides
	}
	data, err := m.readSaved(ctx, m.name, versions[0])
	return mergedText{data: data, isByLine: true}, err
}

// maxPreparations bounds the commits with which a merge prepares a side that has given up its key.
const maxPreparations = 4

// resolveAuthored returns the commit at rev, or the one before it that a merge has prepared. In these
// preparations the table has its old key again, and shows its hidden keys as a column that no author had.
func (m *textMerger) resolveAuthored(ctx context.Context, rev string) (branch.Block, error) {
	for range maxPreparations {
		at, err := m.api.Resolve(ctx, rev)
		if err != nil {
			return at, err
		}
		schema, _ := m.api.Schema(ctx, m.table, at.ID.String()) // reading the rows later reports any error
		if schema == nil || hiddenkey.Is(schema.Key) {
			return at, nil
		}
		if _, isShown := schema.Column(hiddenkey.Column); !isShown {
			return at, nil
		}
		rev = at.Parent.String()
	}
	return branch.Block{}, errNoSides
}

// rebuildAt returns the file that a new clone of a commit gets, if that has no saved version.
func (m *textMerger) rebuildAt(ctx context.Context, at branch.Block) (data []byte, err error) {
	api, rows := m.api, m.trackingRows
	defer func() { m.api, m.trackingRows = api, rows }()
	then, err := m.treeAt(ctx, at.ID.String())
	if err != nil {
		return nil, err
	}
	if then.trackingRows[m.name] == nil {
		return nil, errNoSides
	}
	m.api, m.trackingRows = then.api, then.trackingRows
	l, err := m.Tree.layoutOf(ctx, m.name, &fileState{Table: m.table})
	if err != nil {
		return nil, err
	}
	return m.rebuild(ctx, m.name, m.table, l)
}

// treeAt returns a tree that knows only the tracked files of a commit.
func (t *Tree) treeAt(ctx context.Context, rev string) (*Tree, error) {
	at, err := t.api.Resolve(ctx, rev)
	if err != nil {
		return nil, err
	}
	then := &Tree{api: snapshot{t.api, at}}
	_, err = then.trackedFiles(ctx)
	return then, err
}

func (m *textMerger) mergeAt(ctx context.Context, join *repo.Block) (text mergedText, err error) {
	if text, ok := m.known[join.ID]; ok {
		return text, nil
	}
	ours, err := m.textAt(ctx, join.Parents[0].String())
	if err != nil {
		return text, err
	}
	theirs, baseRev, err := m.readIncoming(ctx, join)
	if err != nil {
		return text, err
	}
	base, err := m.textAt(ctx, baseRev)
	if err != nil {
		return text, err
	}

	v := linemerge.Versions{Base: base.data, Ours: ours.data, Theirs: theirs.data}
	isSwapped := bytes.Compare(v.Ours, v.Theirs) > 0 // a clone and its origin merge in opposite orders
	if isSwapped {
		v.Ours, v.Theirs = v.Theirs, v.Ours
	}
	merged, isByLine, err := mergeData(m.name, v, m.options)
	if err != nil {
		return text, err
	}
	text = mergedText{merged.Ours(), isByLine && ours.isByLine && theirs.isByLine, join, ours.hasConflicts || theirs.hasConflicts}
	if merged.Conflicts() > 0 {
		text.hasConflicts = true
		hasForm, err := m.findSidesWithForm(ctx, join)
		if err != nil {
			return text, err
		}
		if isSwapped {
			slices.Reverse(hasForm[:])
		}
		if !hasForm[0] {
			text.data = merged.Theirs()
		}
	}
	m.known[join.ID] = text
	return text, nil
}

// findSidesWithForm reports which parents of a merge have the present form. Such a side wins the conflicts,
// so that the file follows aergo resolve.
func (m *textMerger) findSidesWithForm(ctx context.Context, join *repo.Block) (has [2]bool, _ error) {
	for i, parent := range join.Parents {
		then, err := m.treeAt(ctx, parent.String())
		if err != nil {
			return has, err
		}
		has[i] = withoutAmendments(then.sharedForm(m.name)) == withoutAmendments(m.sharedForm(m.name))
	}
	if has != [2]bool{} {
		return has, nil
	}
	then, err := m.treeAt(ctx, join.ID.String())
	if err != nil {
		return has, err
	}
	if withoutAmendments(then.sharedForm(m.name)) != withoutAmendments(m.sharedForm(m.name)) {
		return has, errNoSides
	}
	return [2]bool{true, true}, nil // the merge has joined their forms
}

// readIncoming returns the file that a merge or a cherry-pick brings, and the revision that it started from.
func (m *textMerger) readIncoming(ctx context.Context, join *repo.Block) (text mergedText, base string, err error) {
	target := join.Parents[0].String()
	if len(join.Parents) > 1 {
		text, err = m.textAt(ctx, join.Parents[1].String())
		return text, target + "..." + join.Parents[1].String(), err
	}
	before, err := m.savedVersions(ctx, m.name, m.table, target)
	if err != nil {
		return text, "", err
	}
	picked, err := m.savedVersions(ctx, m.name, m.table, join.ID.String())
	if err != nil {
		return text, "", err
	}
	picked = slices.DeleteFunc(picked, (&savedWrite{versions: before}).isSide)
	if len(picked) != 1 || picked[0].isEmpty() {
		return text, "", errNoSides
	}

	// The version of an amended commit starts from the commit that it replaced, which may have its form
	// already.
	var forms [3]string
	for i, rev := range []string{picked[0].revision(), target, join.ID.String()} {
		then, err := m.treeAt(ctx, rev)
		if err != nil {
			return text, "", err
		}
		forms[i] = then.sharedForm(m.name)
	}
	view, err := m.readView(ctx, picked[0])
	if err != nil {
		return text, "", err
	}
	if forms[1] != forms[2] && forms[0] == view.Form {
		return text, "", errNoSides
	}
	data, err := m.readSaved(ctx, m.name, picked[0])
	return mergedText{data: data, isByLine: true}, picked[0].revision(), err
}

// mergeData merges by line if that gives a sound file, and otherwise by row and cell.
func mergeData(name string, v linemerge.Versions, opts datamerge.Options) (_ linemerge.Result, isByLine bool, _ error) {
	name = "file." + formatOf(name)
	if byLine := linemerge.Merge(v); byLine.Conflicts() == 0 {
		verdict, err := datamerge.Review(name, v, byLine.Ours(), opts)
		if err != nil {
			return nil, false, err
		}
		if verdict == datamerge.Sound {
			return byLine, true, nil
		}
	}
	merged, err := datamerge.Merge(name, v, opts)
	return merged.Text, false, err
}
