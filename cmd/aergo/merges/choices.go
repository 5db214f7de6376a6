package merges

import (
	"context"
	"reflect"
	"slices"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
)

// resolveCommand returns the aergo resolve command line for a cell. The argument how is the option that
// chooses the outcome, such as --take-other.
func resolveCommand(tableName string, key []rowkey.Component, field, how string) string {
	words := []string{tableName}
	switch {
	case isFile(tableName, key):
		words, how = []string{key[0].String()}, "--file "+how
	case len(key) > 0:
		words = append(words, strings.TrimPrefix(cli.RowName(tableName, key), tableName+"/"))
	default:
		how = "--schema " + how
	}
	if field != "" && !strings.Contains(field, "=") {
		words = append(words, field)
	}
	isOption := slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(w, "-") })
	for i := range words {
		words[i] = cli.ShellWord(words[i])
	}
	if isOption {
		return ui.Clean("aergo resolve " + how + " -- " + strings.Join(words, " "))
	}
	return ui.Clean("aergo resolve " + strings.Join(words, " ") + " " + how)
}

// sameClaim reports whether two alternatives of a conflict are equal apart from their writers.
func sameClaim(a, b repo.Claim) bool { return reflect.DeepEqual(a.Content(), b.Content()) }

// optionForOthers returns the simplest option of resolve that tells the different claims apart.
func optionForOthers(claims []repo.Claim) string {
	var distinct []repo.Claim // at most one for each author
	for _, x := range claims {
		if x.By == nil || slices.ContainsFunc(distinct, func(o repo.Claim) bool { return sameClaim(o, x) }) {
			continue
		}
		if slices.ContainsFunc(distinct, func(o repo.Claim) bool { return o.By.Author.Name == x.By.Author.Name }) {
			return "--of CHANGE"
		}
		distinct = append(distinct, x)
	}
	if len(distinct) > 1 {
		return "--of NAME"
	}
	return "--take-other"
}

// resolveChoices returns the command that resolves a cell, followed by its alternative options. It leaves out
// those that are known to fail.
func resolveChoices(c repo.OpenCell) string {
	possible := slices.DeleteFunc(slices.Clone(c.Others), isRefused)
	options := []string{"--keep-local"}
	switch {
	case listsOwn(c):
		options = optionsByAuthor(c)
	case len(possible) == len(c.Others):
		options = append(options, optionForOthers(c.Others))
	case len(possible) > 0 && possible[0].By != nil:
		options = append(options, "--of "+possible[0].By.ChangeName())
	}

	switch {
	case isInLines(c):
	case c.IsBetweenRows() && !c.RefusesBoth:
		options = append(options, "--both")
	case c.TakesValue():
		options = append(options, ui.Clean(cli.ShellWord(c.Field))+"=VALUE")
	}
	return commandWith(c, options)
}

func isRefused(x repo.Claim) bool { return x.Refusal != "" }

// commandWith returns the command for a cell with the first of options, followed by the others.
func commandWith(c repo.OpenCell, options []string) string {
	text := resolveCommand(c.Table, c.Key, c.Field, options[0])
	if isInLines(c) {
		text = "aergo resolve " + ui.Clean(cli.ShellWord(c.Table)) + " " + options[0]
	}
	if c.Table == "" {
		tx := "CHANGE"
		if by := c.Others[0].By; by != nil {
			tx = by.ChangeName()
		}
		text = "aergo resolve " + tx + " " + options[0]
	}
	last := len(options) - 1
	if last == 0 {
		return text
	}
	return strings.Join(append([]string{text}, options[1:last]...), ", ") + " or " + options[last]
}

// optionsByAuthor returns an option --of for each of the first sides that can be chosen. It names the change
// if its author has several sides.
func optionsByAuthor(c repo.OpenCell) (options []string) {
	sides := slices.DeleteFunc(append([]repo.Claim{{Version: c.Ours}}, c.Others...), func(x repo.Claim) bool { return x.By == nil })
	count := map[string]int{}
	for _, x := range sides {
		count[x.By.Author.Name]++
	}
	for _, x := range sides[:min(len(sides), shownMax)] {
		name := x.By.Author.Name
		if count[name] > 1 {
			name = x.By.ChangeName()
		}
		if !isRefused(x) {
			options = append(options, "--of "+ui.Clean(cli.ShellWord(name)))
		}
	}
	if options == nil {
		return []string{"--of NAME"}
	}
	return options
}

// authorChoices returns the command that chooses between two people's sides by name, or "" if that would add
// nothing to resolveChoices.
func authorChoices(c repo.OpenCell) string {
	x := c.Others[0]
	if len(c.Others) > 1 || x.IsOwn || isRefused(x) || x.By == nil || c.Ours.By == nil || x.By.Author.Name == c.Ours.By.Author.Name {
		return ""
	}
	return commandWith(c, optionsByAuthor(c))
}

// triedMax is the number of unresolved changes up to which the report of a merge tries its choices. With
// more, people turn to aergo conflicts, which tries them too.
const triedMax = 100

// tryChoices finds out which choices the printed report of a merge can offer. The merge is done, so an error
// is only a warning.
func (a Commands) tryChoices(ctx context.Context, r repo.API, m *repo.MergeResult) {
	if len(m.Cells) == 0 || m.DryRun || max(m.Open, countOpen(*m)) > triedMax || a.UI.JSON || a.UI.IsMuted() {
		return
	}
	req := repo.OpenCellsRequest{At: m.Block.String(), Rows: new(exchange.RowList), TriesChoices: true}
	for _, c := range m.Cells {
		req.Rows.Keys = append(req.Rows.Keys, exchange.RowKey{Table: c.Table, Key: c.Key})
	}
	err := r.OpenCells(ctx, req, func(tried repo.OpenCell) error {
		if at := slices.IndexFunc(m.Cells, func(c repo.OpenCell) bool { return cellID(c) == cellID(tried) }); at >= 0 {
			m.Cells[at] = tried
		}
		return nil
	})
	if err != nil && !plumbing.IsLacking(err) {
		a.UI.Warn("cannot tell which choices would succeed: %v", err)
	}
	for i, c := range m.Cells {
		m.Cells[i] = withLocalLines(ctx, r, c)
	}
}
