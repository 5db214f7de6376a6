package filetext

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/hiddenkey"
)

// A merge leaves a text file with one saved version of each side. Patching one of them would spell the
// other's rows anew, so their bytes are merged instead.

// A Repository reads commits. A revision is a hash, or A...B for the merge base of two.
type Repository interface {
	importer.Reader
	Resolve(ctx context.Context, rev string) (branch.Block, error)
	// IsPick reports whether a commit is a cherry-pick.
	IsPick(ctx context.Context, b branch.Block) (bool, error)
	// Differ reports whether a table's rows differ between two commits.
	Differ(ctx context.Context, a, b object.Hash, tableID string) (bool, error)
}

// A History finds the texts that lead to one state of a file.
type History struct {
	Repository
	File File // in that state

	merged map[object.Hash]Text
}

// At returns the file as its authors had written it at a commit. It may lack changes by put or SQL. It fails
// with ErrNoText if the commit has none that is known.
func (h *History) At(ctx context.Context, rev string) (Text, error) {
	at, err := h.Resolve(ctx, rev)
	if err != nil {
		return Text{}, err
	}
	versions, err := ReadVersions(ctx, h, h.File.Name, at.ID.String())
	switch {
	case err != nil:
		return Text{}, err
	case h.File.isWorkbook() || slices.ContainsFunc(versions, Version.IsEmpty):
		return Text{}, ErrNoText
	case len(versions) == 0:
		return h.rebuild(ctx, at)
	}

	text, isJoined, err := h.readJoined(ctx, at, versions)
	if isJoined && (err == nil || len(versions) > 1) {
		return text, err
	}
	if len(versions) > 1 {
		return Text{}, cmp.Or(err, ErrNoText)
	}
	return h.readVersion(ctx, versions[0]) // patching needs no history, and gives the same values
}

// Merged is like At for a file that has the given versions, but fails with ErrNoText unless a merge, a
// cherry-pick or a popped stash has changed it since it was last saved.
func (h *History) Merged(ctx context.Context, at branch.Block, versions []Version) (Text, error) {
	committed, err := ReadVersions(ctx, h, h.File.Name, at.ID.String())
	if err != nil {
		return Text{}, err
	}
	if h.File.isWorkbook() || len(versions) == 0 || slices.ContainsFunc(versions, Version.IsEmpty) {
		return Text{}, ErrNoText
	}
	if !slices.EqualFunc(versions, committed, Version.Is) {
		return h.joinPopped(ctx, at.ID, committed, versions)
	}
	text, isJoined, err := h.readJoined(ctx, at, versions)
	if !isJoined {
		return Text{}, cmp.Or(err, ErrNoText)
	}
	return text, err
}

// readJoined follows first parents back to the commit that has made the text which at has. If that is a merge
// or a cherry-pick, it returns its text.
func (h *History) readJoined(ctx context.Context, at branch.Block, versions []Version) (_ Text, isJoined bool, _ error) {
	for !at.Parent.IsZero() {
		if text, ok := h.merged[at.ID]; ok {
			return text, true, nil
		}
		before, err := ReadVersions(ctx, h, h.File.Name, at.Parent.String())
		if err != nil {
			return Text{}, false, err
		}
		isSame := slices.EqualFunc(before, versions, Version.Is)
		switch isJoin, err := h.joinsTexts(ctx, at, isSame); {
		case err != nil:
			return Text{}, false, err
		case isJoin:
			brought := slices.DeleteFunc(slices.Clone(versions), func(v Version) bool { return slices.ContainsFunc(before, v.Is) })
			text, err := h.join(ctx, at, brought)
			return text, true, err
		case !isSame && len(versions) > 1:
			text, err := h.joinPopped(ctx, at.Parent, before, versions)
			return text, true, err
		case !isSame:
			return Text{}, false, nil
		}
		if at, err = h.Resolve(ctx, at.Parent.String()); err != nil {
			return Text{}, false, err
		}
	}
	return Text{}, false, nil
}

// joinsTexts reports whether a commit brings another side's text. A side that keeps to a style stores no
// version, and shows only in the rows or the layout.
func (h *History) joinsTexts(ctx context.Context, b branch.Block, hasSameVersions bool) (bool, error) {
	switch {
	case b.Absorbed.IsZero() && hasSameVersions:
		return false, nil
	case b.Absorbed.IsZero():
		return h.IsPick(ctx, b)
	case !hasSameVersions:
		return true, nil
	}
	differ, err := h.Differ(ctx, b.Parent, b.ID, h.File.Table)
	if err != nil {
		return false, err
	}
	if differ {
		return true, nil
	}
	var digests [2]string
	for i, id := range [...]object.Hash{b.Parent, b.ID} {
		l, err := importer.ReadLayout(ctx, pinned{h, id.String()}, h.File.Table, h.File.First)
		if err != nil {
			return false, err
		}
		digests[i] = l.Digest()
	}
	return digests[0] != digests[1], nil
}

// join returns the text of a merge or a cherry-pick, which has brought some versions.
func (h *History) join(ctx context.Context, b branch.Block, brought []Version) (Text, error) {
	ours, err := h.At(ctx, b.Parent.String())
	if err != nil {
		return Text{}, err
	}
	theirs, baseRev, err := h.readIncoming(ctx, b, brought)
	if err != nil {
		return Text{}, err
	}
	base, err := h.At(ctx, baseRev)
	if err != nil {
		return Text{}, err
	}
	texts, err := Merge(h.File.Format, base, ours, theirs)
	if err != nil {
		return Text{}, err
	}

	winner := 0
	if !bytes.Equal(texts[0].Data, texts[1].Data) {
		if winner, err = h.findWinner(ctx, b, bytes.Compare(ours.Data, theirs.Data) > 0); err != nil {
			return Text{}, err
		}
	}
	lists.Put(&h.merged, b.ID, texts[winner])
	return texts[winner], nil
}

// joinPopped returns the text after a stash has put its version beside those of a commit.
func (h *History) joinPopped(ctx context.Context, on object.Hash, before, after []Version) (Text, error) {
	brought := slices.DeleteFunc(slices.Clone(after), func(v Version) bool { return slices.ContainsFunc(before, v.Is) })
	if len(brought) != 1 || len(after) == 1 {
		return Text{}, ErrNoText
	}
	start, err := h.Resolve(ctx, brought[0].Revision())
	if err != nil {
		return Text{}, err
	}
	seen, err := ReadVersions(ctx, h, h.File.Name, start.ID.String())
	if err != nil {
		return Text{}, err
	}
	if slices.ContainsFunc(seen, func(v Version) bool { return slices.ContainsFunc(after, v.Is) }) { // its author's file lacked that text
		return Text{}, ErrNoText
	}

	base, err := h.At(ctx, start.ID.String())
	if err != nil {
		return Text{}, err
	}
	ours, err := h.At(ctx, on.String())
	if err != nil {
		return Text{}, err
	}
	theirs, err := h.readVersion(ctx, brought[0])
	if err != nil {
		return Text{}, err
	}
	texts, err := Merge(h.File.Format, base, ours, theirs)
	if err == nil && texts[0].HasConflicts {
		return Text{}, ErrNoText
	}
	return texts[0], err
}

// findWinner returns the side of a join whose text stands in the conflicts: 0 for the target. That is the one
// with the present form, so that the file follows aergo resolve.
func (h *History) findWinner(ctx context.Context, join branch.Block, theirsWinsTie bool) (int, error) {
	var has [3]bool
	for i, id := range [...]object.Hash{join.Parent, join.Absorbed, join.ID} {
		if id.IsZero() {
			continue
		}
		then, err := h.FileAt(ctx, id.String())
		if err != nil {
			return 0, err
		}
		has[i] = WithoutAmendments(DigestForm(then.Row)) == WithoutAmendments(DigestForm(h.File.Row))
	}
	switch {
	case has == [3]bool{}:
		return 0, ErrNoText
	case has[0] == has[1] && theirsWinsTie, has[1] && !has[0]:
		return 1, nil
	}
	return 0, nil
}

// readIncoming returns the text that a join brings, and the revision that it started from.
func (h *History) readIncoming(ctx context.Context, join branch.Block, brought []Version) (text Text, base string, err error) {
	if !join.Absorbed.IsZero() {
		text, err = h.At(ctx, join.Absorbed.String())
		return text, join.Parent.String() + "..." + join.Absorbed.String(), err
	}
	if len(brought) != 1 {
		return text, "", ErrNoText
	}

	// The version of an amended commit starts from the commit that it replaced, which may have its form
	// already.
	var forms [3]string
	for i, rev := range []string{brought[0].Revision(), join.Parent.String(), join.ID.String()} {
		then, err := h.FileAt(ctx, rev)
		if err != nil {
			return text, "", err
		}
		forms[i] = DigestForm(then.Row)
	}
	view, err := brought[0].ReadView(ctx)
	if err != nil {
		return text, "", err
	}
	if forms[1] != forms[2] && forms[0] == view.Form {
		return text, "", ErrNoText
	}
	text, err = h.readVersion(ctx, brought[0])
	return text, brought[0].Revision(), err
}

func (h *History) readVersion(ctx context.Context, v Version) (Text, error) {
	view, err := v.ReadView(ctx)
	if err != nil {
		return Text{}, err
	}
	if len(view.Tables) != 1 || view.Tables[0].Table != h.File.Table {
		return Text{}, ErrNoText
	}
	data, err := v.Read(ctx)
	return Text{Data: data, IsByLine: true, Views: []importer.View{view.Tables[0].View}}, err
}

// FileAt is [Name.At].
func (h *History) FileAt(ctx context.Context, rev string) (File, error) {
	return h.File.Name.At(ctx, h, rev)
}

// maxPreparations bounds the commits with which a merge prepares a side that has given up its key.
const maxPreparations = 4

// rebuild returns the text of a commit without versions. If a merge has prepared that commit, the table has
// its old key again, and shows its hidden keys as a column that no author had. The text is then that of the
// commit before.
func (h *History) rebuild(ctx context.Context, at branch.Block) (Text, error) {
	for range maxPreparations {
		then := pinned{h, at.ID.String()}
		file, err := h.FileAt(ctx, then.rev)
		if err != nil {
			return Text{}, err
		}
		shown, err := OpenTable(ctx, h, file.Name, then.rev)
		if err != nil {
			return Text{}, err
		}
		if _, isShown := shown.Schema.Column(hiddenkey.Column); !isShown || hiddenkey.Is(shown.Schema.Key) {
			return file.rebuildIn(ctx, then, shown)
		}
		if at, err = h.Resolve(ctx, at.Parent.String()); err != nil {
			return Text{}, err
		}
	}
	return Text{}, ErrNoText
}

// rebuildIn is Rebuild with the layout in r. It fails with ErrNoText if the table does not fit the form.
func (f File) rebuildIn(ctx context.Context, r importer.Reader, shown *importer.Table) (Text, error) {
	layout, err := importer.ReadLayout(ctx, r, f.Table, f.First)
	if err != nil {
		return Text{}, err
	}
	text, err := f.Rebuild(ctx, r, shown, layout)
	if err != nil {
		return Text{}, cmp.Or(ctx.Err(), fmt.Errorf("%w: %w", ErrNoText, err))
	}
	return text, nil
}

// ReadWithRows is like [History.At], but gives the text the rows that its table has at the commit.
func ReadWithRows(ctx context.Context, r Repository, name Name, rev string) (_ Text, err error) {
	h := &History{Repository: r, File: File{Name: name}}
	if h.File, err = h.FileAt(ctx, rev); err != nil {
		return Text{}, err
	}
	text, err := h.At(ctx, rev)
	if err != nil {
		return Text{}, err
	}
	shown, err := OpenTable(ctx, r, name, rev)
	if err != nil {
		return Text{}, err
	}
	return text.Patch(ctx, name.Format, shown)
}

// OpenTable returns the table of a file at a revision. It fails with ErrNoText if no file can show it.
func OpenTable(ctx context.Context, r importer.Reader, name Name, rev string) (*importer.Table, error) {
	shown, err := importer.OpenToRead(ctx, pinned{r, rev}, name.Table, "")
	if errors.Is(err, importer.ErrKey) {
		return nil, ErrNoText
	}
	return shown, err
}

// pinned reads one revision where no other is named.
type pinned struct {
	importer.Reader
	rev string
}

func (p pinned) Rows(ctx context.Context, tableName, at string, fn func(query.Row) error) error {
	return p.Reader.Rows(ctx, tableName, cmp.Or(at, p.rev), fn)
}

func (p pinned) Schema(ctx context.Context, tableName, at string) (*table.Schema, error) {
	return p.Reader.Schema(ctx, tableName, cmp.Or(at, p.rev))
}

func (p pinned) Open(ctx context.Context, tableID string) (*importer.Table, error) {
	return importer.OpenToRead(ctx, p, tableID, "")
}
