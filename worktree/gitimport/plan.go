package gitimport

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/worktree/linetable"
	"aergo/worktree/tracking"
)

// history is the part of git's history that a run imports.
type history struct {
	commits []*commit          // the new commits, parents first
	bases   []*commit          // the imported commits that new commits or refs point to
	byID    map[string]*commit // both kinds
	refs    []gitRef           // the refs that may have to move; the first is the main branch
}

// plan returns the new commits, with the locations of the data files. It writes nothing.
func (im *importer) plan(w selection, refs []gitRef) (*history, error) {
	known := slices.DeleteFunc(slices.Sorted(maps.Keys(im.blocks)), func(id string) bool { return id == "" })
	h, err := im.git.readHistory(refs, known)
	if err != nil {
		return nil, err
	}
	if !im.hasImported && h.byID[refs[0].commit] == nil {
		return nil, hint.With(fmt.Errorf("%w: rev-list omitted commit %.8s", ErrGit, refs[0].commit), hintGitOutput)
	}
	if err := im.addMovedRefs(h, refs); err != nil {
		return nil, err
	}
	if err := im.followTables(h); err != nil {
		return nil, err
	}
	w.hasOtherFormats = w.hasOtherFormats || slices.ContainsFunc(im.files, func(f *dataFile) bool { return f.isPlain })
	if err := im.git.loadChanges(h.commits, w.isRelevant); err != nil {
		return nil, err
	}
	if err := im.git.locateForward(h.commits, expectedLocations(im.files)); err != nil {
		return nil, err
	}
	if err := im.addNewFiles(w, h); err != nil {
		return nil, err
	}
	for _, c := range h.commits {
		if im.hasImported && im.git.shallow && len(c.parents) == 0 && slices.ContainsFunc(c.files, location.exists) {
			return nil, errShallow
		}
	}
	if err := im.leaveUnfetched(h); err != nil {
		return nil, err
	}
	im.branchOf = assignBranches(h.commits, refs)
	return h, im.checkGuessedKeys(h.commits)
}

// addMovedRefs sets h.refs, and finds the blocks of the bases. It leaves out a ref that the ledger has, if
// git's is at an old commit with the same data. So old tags and branches cost no search.
func (im *importer) addMovedRefs(h *history, refs []gitRef) error {
	tracked, err := im.trackedAt(im.refs[refs[0].name].last.ID)
	if err != nil {
		return err
	}
	comparisons := map[int]*commit{}
	for i, p := range refs {
		id := im.refs[p.name].last.Imported.Commit
		if _, isInGit := im.blocks[id]; isInGit && id != "" && id != p.commit && h.byID[p.commit] == nil {
			comparisons[i] = &commit{diffs: []*parentDiff{{from: id, to: p.commit}}}
		}
	}
	isTracked := func(path string) bool { return len(tracked) == 0 || tracked[path] != "" }
	if err := im.git.loadChanges(slices.Collect(maps.Values(comparisons)), isTracked); err != nil {
		return err
	}

	for i, p := range refs {
		had, exists := im.refs[p.name]
		isSame := had.last.Imported.Commit == p.commit || comparisons[i] != nil && len(comparisons[i].diffs[0].changes) == 0
		if i == 0 || !exists || !isSame && !(had.isTag && p.tag && had.last.ID.IsZero()) {
			h.refs = append(h.refs, p)
			h.base(p.commit)
		}
	}
	ids := lists.Map(h.bases, func(c *commit) string { return c.id })
	return im.findBlocks(ids)
}

// base returns the commit with an ID, and adds it to the bases if it is not new.
func (h *history) base(id string) *commit {
	if h.byID[id] == nil {
		h.byID[id] = &commit{id: id}
		h.bases = append(h.bases, h.byID[id])
	}
	return h.byID[id]
}

// trackedAt returns the table of each tracked file of a block, by path. The zero block has none.
func (im *importer) trackedAt(at object.Hash) (map[string]string, error) {
	if at.IsZero() {
		return nil, nil
	}
	return im.trackedIn(at.String())
}

func (im *importer) trackedIn(rev string) (map[string]string, error) {
	return tracking.WithPlainAt(im.ctx, im.api, rev)
}

// followTables adds the files that earlier runs have imported, and locates them in the bases.
func (im *importer) followTables(h *history) error {
	blocks := lists.Map(h.refs, func(p gitRef) object.Hash { return im.refs[p.name].last.ID })
	blocks = append(blocks, lists.Map(h.bases, func(c *commit) object.Hash { return im.blocks[c.id].id })...)
	tracked := map[object.Hash]map[string]string{}
	for _, at := range blocks {
		if _, isRead := tracked[at]; isRead {
			continue
		}
		var err error
		if tracked[at], err = im.trackedAt(at); err != nil {
			return err
		}
		for _, path := range slices.Sorted(maps.Keys(tracked[at])) {
			if err := im.followTable(path, tracked[at][path], at); err != nil {
				return err
			}
		}
	}
	for _, c := range h.bases {
		if err := im.locateInBase(c, tracked[im.blocks[c.id].id]); err != nil {
			return err
		}
	}
	return nil
}

// followTable adds the file of a table, unless it is known.
func (im *importer) followTable(path, tableName string, at object.Hash) error {
	if slices.ContainsFunc(im.files, func(f *dataFile) bool { return f.table == tableName }) {
		return nil
	}
	schema, err := im.api.Schema(im.ctx, tableName, at.String())
	if err != nil {
		return err
	}
	f := &dataFile{location: location{path: path}, table: tableName, key: schema.Copy().Key, wasRead: true, isFollowed: true}
	f.isPlain, f.encoding = linetable.Is(schema), im.req.Encoding
	im.files = append(im.files, f)
	return nil
}

// locateInBase sets the files of an imported commit, given those that its block tracks. If the block is that
// of an older commit, or has not taken a file, the next commit must add the file even if it is unchanged.
func (im *importer) locateInBase(c *commit, tracked map[string]string) error {
	has, err := im.git.blobsOf(c.id)
	if err != nil {
		return err
	}
	had := has
	if older := im.blocks[c.id].commit; older != c.id {
		if had, err = im.git.blobsOf(older); err != nil {
			return err
		}
	}

	paths := map[string]string{}
	for _, path := range slices.Sorted(maps.Keys(tracked)) {
		paths[tracked[path]] = path
	}
	c.files = make([]location, len(im.files))
	for i, p := range expectedLocations(im.files) {
		f := im.files[i]
		path := cmp.Or(paths[f.table], p.path)
		if tracked[path] != "" && tracked[path] != f.table {
			continue
		}
		c.files[i] = location{path, has[path]}
		if has[path] != had[path] || (tracked[path] != "") != c.files[i].exists() {
			c.outdated = append(c.outdated, i)
		}
	}
	return nil
}

// expectedLocations returns the locations at which files are awaited in a commit that lacks them.
func expectedLocations(files []*dataFile) []location {
	all, isTaken := make([]location, len(files)), map[string]bool{}
	for i, f := range files {
		if !isTaken[f.path] {
			all[i].path, isTaken[f.path] = f.path, true
		}
	}
	return all
}

// addNewFiles chooses the files that no earlier run has imported, and locates them in all commits.
func (im *importer) addNewFiles(w selection, h *history) error {
	newest, followed := h.byID[h.refs[0].commit], map[*commit][]location{}
	for i, f := range im.files {
		f.location = location{cmp.Or(newest.files[i].path, f.path), newest.files[i].blob}
	}
	for _, c := range h.byID {
		followed[c], c.files = c.files, nil
	}
	count := len(im.files)
	if err := im.chooseFiles(w, h, newest); err != nil {
		return err
	}

	expected := expectedLocations(im.files[count:])
	if err := im.git.locateBack(h.commits); err != nil {
		return err
	}
	for _, c := range h.bases {
		c.files = mergeLocations(c.files, expected)
	}
	if err := im.git.locateForward(h.commits, expected); err != nil {
		return err
	}
	for c, old := range followed {
		if len(old) > 0 {
			c.files = joinLocations(old, c.files)
		}
	}
	for _, c := range h.bases {
		for i := count; i < len(c.files); i++ {
			if c.files[i].exists() {
				c.outdated = append(c.outdated, i)
			}
		}
	}
	if len(w.files) == 0 && !im.hasImported {
		im.leaveOutDeleted(h.commits)
	}
	return nil
}

// joinLocations appends more to known, without the locations that known has.
func joinLocations(known, more []location) []location {
	all := slices.Clip(known)
	for _, p := range more {
		if p.exists() && slices.Contains(known, p) {
			p = location{}
		}
		all = append(all, p)
	}
	return all
}
