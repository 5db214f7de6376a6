package worktree

import (
	"bytes"
	"context"
	"regexp"
	"slices"

	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// A table stores the values that YAML's aliases stand for. If one side changes a default while the other adds
// a row that refers to it, the merged table has the old default in that row. The merged text has what both
// authors meant, so the table follows it.

const overridesAliases = "the merge may have written out old values of aliases; compare the file with both sides"

func countAliases(text []byte) int {
	return len(regexp.MustCompile(`(?:: |- |[\[,] ?)\*\w`).FindAllIndex(text, -1))
}

func hasAliases(text []byte) bool { return countAliases(text) > 0 }

// overridesAlias reports whether patching a file has replaced an alias, or added lines beside merge keys.
func overridesAlias(name string, merged, patched []byte) bool {
	hasGrown := bytes.Count(patched, []byte("\n")) > bytes.Count(merged, []byte("\n"))
	return formatOf(name) == "yaml" && (countAliases(patched) < countAliases(merged) || hasGrown && bytes.Contains(merged, []byte("<<: ")))
}

// followAliases commits the values that the merged text of a file gives, if the commit join has merged it.
func (s *savedWrite) followAliases(ctx context.Context, join object.Hash) error {
	texts, err := s.readSpellings(ctx, s.name, s.table)
	if err != nil {
		return err
	}
	if len(texts) < 2 || !slices.ContainsFunc(texts, hasAliases) {
		return nil
	}
	d, text, err := s.buildMerged(ctx)
	if err != nil { // the file follows the table
		return ctx.Err()
	}
	shown := d.tables[0].shown
	added, _, removed := d.patched.Count()
	isOnlyAliases := d.overridesAliases && added+removed == 0 && len(change.CountersOf(shown.Schema).Columns) == 0
	if !isOnlyAliases || text.hasConflicts || text.join.ID != join {
		return nil
	}
	if len(text.join.Parents) == 1 && !s.areAuthored(ctx, d.patched, texts) { // a picked commit is no parent
		return ctx.Err()
	}
	for _, parent := range text.join.Parents {
		if !s.hasRowsOfText(ctx, parent.String()) {
			return ctx.Err()
		}
	}

	var puts [][]table.Spec
	for _, c := range d.patched {
		put := table.Spec{Code: table.Put, Table: s.table, Literal: true}
		if put.Key, err = key.Decode(c.Tuple); err != nil {
			return err
		}
		for _, f := range c.Fields {
			if value.Absent(f.Before) {
				put.Unset = append(put.Unset, f.Name)
			} else {
				put.Fields = append(put.Fields, value.Field{Name: f.Name, Enc: f.Before})
			}
		}
		puts = append(puts, []table.Spec{put})
	}
	at, err := importer.ReadPosition(ctx, s.api)
	if err != nil {
		return err
	}
	if _, err := s.api.Apply(ctx, addOperation, puts); err != nil {
		return err
	}
	if at.HasPending { // they go with the user's next commit
		return nil
	}
	_, err = s.api.Commit(ctx, repo.CommitRequest{Message: "Follow the aliases of " + s.name})
	return err
}

// hasRowsOfText reports whether the table is known to have had no changes beyond its file at a commit.
func (s *savedWrite) hasRowsOfText(ctx context.Context, rev string) bool {
	m := &textMerger{savedWrite: s, known: map[object.Hash]mergedText{}}
	text, err := m.textAt(ctx, rev)
	if err != nil {
		return false
	}
	view, err := s.readView(ctx, s.versions[0])
	if err != nil {
		return false
	}
	then, err := s.treeAt(ctx, rev)
	if err != nil {
		return false
	}
	api := s.api
	defer func() { s.api = api }()
	s.api = then.api
	d, err := s.patchRows(ctx, s.name, view, text.data)
	return err == nil && len(d.patched) == 0
}

// areAuthored reports whether each of some rows is in one of the texts just as the table has it.
func (s *savedWrite) areAuthored(ctx context.Context, rows change.List, texts [][]byte) bool {
	view, err := s.readView(ctx, s.versions[0])
	if err != nil {
		return false
	}
	lacking := map[string]int{}
	for _, text := range texts {
		d, err := s.patchRows(ctx, s.name, view, text)
		if err != nil {
			return false
		}
		for _, c := range d.patched {
			lacking[string(c.Tuple)]++
		}
	}
	for _, c := range rows {
		if lacking[string(c.Tuple)] == len(texts) {
			return false
		}
	}
	return true
}
