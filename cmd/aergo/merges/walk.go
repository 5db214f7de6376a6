package merges

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/cmd/aergo/ui/prompt"
	"aergo/internal/hint"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	"aergo/table/keytext"
)

// conflictWalk asks the user about each cell with an unresolved conflict in turn, and commits each decision
// immediately.
type conflictWalk struct {
	Commands
	ctx     context.Context
	repo    repo.API
	message string

	total   int             // cells that were open at the start
	asked   map[string]bool // by cellID
	ahead   []repo.OpenCell // the next cells; emptied by a decision, which may change or close any cell
	notice  string          // shown above the next question
	reports []func()        // print the decisions, once the menu has left the screen
}

// walkConflicts implements aergo resolve without arguments.
func (a Commands) walkConflicts(ctx context.Context, message string) error {
	if _, _, ok := a.UI.Terminal(); !ok || a.UI.JSON || a.Env.Getenv("TERM") == "dumb" {
		return cli.Usagef("aergo conflicts lists the conflicts; aergo resolve TABLE KEY --keep-local or --take-other resolves a row",
			"aergo resolve: name a table and a key, or run it on a terminal to be asked about each conflict")
	}
	return a.WithRepository(ctx, func(r repo.API) error {
		w := &conflictWalk{Commands: a, ctx: ctx, repo: r, message: message, asked: map[string]bool{}}
		err := r.OpenCells(ctx, repo.OpenCellsRequest{}, func(repo.OpenCell) error {
			w.total++
			return nil
		})
		if err != nil {
			return err
		}

		err = prompt.Ask(ctx, a.UI, w.nextQuestion)
		for _, report := range w.reports {
			report()
		}
		if err != nil {
			return err
		}
		return w.printRest()
	})
}

func (w *conflictWalk) printRest() error {
	status, err := w.repo.Status(w.ctx)
	switch {
	case err != nil:
	case status.Open > 0:
		w.PrintUnresolved(status.Open)
	default:
		w.UI.Note("no conflicts")
	}
	return err
}

// nextQuestion returns the question about the next cell that is still open, or nil after the last.
func (w *conflictWalk) nextQuestion() (*prompt.Question, error) {
	if err := w.readAhead(); err != nil || len(w.ahead) == 0 {
		return nil, err
	}
	c, err := w.withTriedChoices(w.ahead[0])
	if err != nil {
		return nil, err
	}
	w.ahead = w.ahead[1:]
	w.asked[cellID(c)] = true

	progress := fmt.Sprintf("Conflict %s of %s", cli.Number(len(w.asked)), cli.Number(max(w.total, len(w.asked))))
	title := cellTitle(c)
	if about := cmp.Or(c.Summary, cmp.Or(causesOf(c)...)); about != "" {
		title += ": " + about
	}
	if w.notice != "" {
		progress += ". " + w.notice
		w.notice = ""
	}

	options := w.options(c)
	for i := range options {
		options[i].Choose = w.unlessChanged(c, options[i].Choose)
	}
	return &prompt.Question{Progress: progress, Title: title, Options: options}, nil
}

// withTriedChoices returns c with the sides marked that cannot be chosen.
func (w *conflictWalk) withTriedChoices(c repo.OpenCell) (repo.OpenCell, error) {
	req := repo.OpenCellsRequest{TriesChoices: true}
	if c.Table != "" {
		req.Rows = &exchange.RowList{Keys: []exchange.RowKey{{Table: c.Table, Key: c.Key}}}
	}
	err := w.repo.OpenCells(w.ctx, req, func(tried repo.OpenCell) error {
		if cellID(tried) != cellID(c) {
			return nil
		}
		c = tried
		return errEnough
	})
	return c, plumbing.Ignore(err, errEnough)
}

// unlessChanged wraps choose, which carries out the user's answer about the cell c, so that the answer is
// ignored if c has changed. A question may stay on the screen for hours while a pull or a sync changes the
// cell, and "theirs" would then take a value that the user has never seen. The user is asked again if the
// cell is still in conflict.
func (w *conflictWalk) unlessChanged(c repo.OpenCell, choose func(text string) error) func(string) error {
	return func(text string) error {
		id, isSame := cellID(c), false
		err := w.repo.OpenCells(w.ctx, repo.OpenCellsRequest{}, func(now repo.OpenCell) error {
			if cellID(now) != id {
				return nil
			}
			isSame = now.Fingerprint() == c.Fingerprint()
			return errEnough
		})
		if err != nil && !errors.Is(err, errEnough) {
			return err
		}
		if isSame {
			return choose(text)
		}

		delete(w.asked, id)
		w.ahead = nil
		w.notice = "Your last answer was not applied: its conflict had changed."
		w.reports = append(w.reports, func() {
			w.UI.Note("an answer was not applied, since %s had changed meanwhile", ui.Clean(cellTitle(c)))
		})
		return nil
	}
}

// aheadMax is the maximum number of conflicting cells that the interactive aergo resolve reads ahead at a
// time.
const aheadMax = 100

// errEnough ends a listing early.
var errEnough = errors.New("enough cells")

// readAhead refills w.ahead, if it is empty, with conflicting cells that the user has not been asked about
// yet.
func (w *conflictWalk) readAhead() error {
	if len(w.ahead) > 0 {
		return nil
	}
	err := w.repo.OpenCells(w.ctx, repo.OpenCellsRequest{}, func(c repo.OpenCell) error {
		if !w.asked[cellID(c)] {
			w.ahead = append(w.ahead, c)
		}
		if len(w.ahead) == aheadMax {
			return errEnough
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// cellID returns a string that identifies a cell in conflict. For an unapplied transaction that has no
// conflicting cell, the string identifies the transaction.
func cellID(c repo.OpenCell) string {
	if c.Table == "" && c.Others[0].By != nil {
		return shape.TxID(c.Others[0].By.Transaction)
	}
	return fmt.Sprintf("%q %q %q", c.Table, shape.Key(c.Key), c.Field)
}

// options returns the ways to decide a cell.
func (w *conflictWalk) options(c repo.OpenCell) []prompt.Option {
	if c.Table == "" {
		return w.transactionOptions(c.Others[0])
	}
	cell := repo.ResolveRequest{
		Table: c.Table, Key: keytext.Format(c.Key), Schema: len(c.Key) == 0, Field: c.Field, RowOnly: c.Field == "", Message: w.message,
	}

	ours := cell
	ours.Side = object.ModeOurs
	options := []prompt.Option{w.claimOption("k", shownLabel(c, localSide), c, repo.Claim{Version: c.Ours}, ours)}
	var others []repo.Claim
	for _, x := range c.Others {
		if len(others) < shownMax && !slices.ContainsFunc(others, func(o repo.Claim) bool { return sameClaim(o, x) }) {
			others = append(others, x)
		}
	}
	for i, x := range others {
		key, theirs := "t", cell
		if len(others) == 1 || x.By == nil {
			theirs.Side = object.ModeTheirs
		} else {
			theirs.Of = shape.TxID(x.By.Transaction)
		}
		if len(others) > 1 {
			key = strconv.Itoa(i + 1)
		}
		if !isRefused(x) {
			options = append(options, w.claimOption(key, listedLabel(x, otherSide), c, x, theirs))
		}
	}

	if c.IsBetweenRows() && !c.RefusesBoth {
		both := cell
		both.Both = true
		options = append(options, prompt.Option{
			Key: "b", Label: "both", Text: "keep both rows, and give the newer a new key",
			Choose: func(string) error { return w.decide(both) },
		})
	}
	// In FIELD=VALUE, a name that contains "=" or ends in ":" would be ambiguous.
	if c.TakesValue() && !strings.Contains(c.Field, "=") && !strings.HasSuffix(c.Field, ":") {
		options = append(options, prompt.Option{
			Key: "e", Label: "edit", Text: "type another value", TakesText: true,
			Choose: func(text string) error { return w.setValue(cell, text) },
		})
	}
	return options
}

func (w *conflictWalk) claimOption(key, label string, c repo.OpenCell, x repo.Claim, req repo.ResolveRequest) prompt.Option {
	author, at, tx := writerCells(x.By)
	note := strings.TrimSpace(strings.Join([]string{author, at, tx}, "  "))
	if x.Waits {
		note += "  (waiting; applies as a whole)"
	}
	if len(key) > 1 { // options from 10 on have no shortcut key
		key = ""
	}
	return prompt.Option{Key: key, Label: label, Text: walkText(c, x), Note: note, Choose: func(string) error { return w.decide(req) }}
}

// walkTextMax is the maximum width of a value that is shown while the user goes through conflicts one by one.
const walkTextMax = 400

// walkText is like claimText, for the interactive menu, which has room for more of a long value.
func walkText(c repo.OpenCell, x repo.Claim) string {
	if text, ok := contrastText(c, x, walkTextMax); ok {
		return text
	}
	return ui.Truncate(claimText(x, c.Field), walkTextMax)
}

func (w *conflictWalk) setValue(req repo.ResolveRequest, text string) (err error) {
	if req.Set, err = tables.New(w.App).ReadFields(w.ctx, w.repo, req.Table, []string{req.Field + "=" + text}); err != nil {
		return err
	}
	return w.decide(req)
}

func (w *conflictWalk) decide(req repo.ResolveRequest) error {
	done, err := w.repo.Decide(w.ctx, req)
	if err == nil {
		w.ahead = nil
		done.Open = 0 // printRest prints the count once, at the end
		w.reports = append(w.reports, func() { w.printResolved(done) })
	}
	return err
}

// transactionOptions returns the menu options, drop and replay, for an unapplied transaction that has no
// conflicting cell.
func (w *conflictWalk) transactionOptions(x repo.Claim) []prompt.Option {
	order := func(action actionWords, do func(ctx context.Context, name, message string) (repo.MergeResult, error)) func(string) error {
		return func(string) error {
			if x.By == nil {
				return hint.With(errors.New("the change is not in this clone"), "run aergo fetch --unshallow to get the whole history")
			}
			m, err := do(w.ctx, shape.TxID(x.By.Transaction), w.message)
			if err == nil {
				w.ahead = nil
				about := mergeReport{source: x.By.ChangeName(), action: action}
				w.reports = append(w.reports, func() {
					w.UI.Printf("%s\n", mergedLine(m, about))
					w.printDecided(m, about)
				})
			}
			return err
		}
	}
	author, at, tx := writerCells(x.By)
	options := []prompt.Option{
		{Key: "o", Label: "drop", Text: "discard it", Choose: order(dropWords(), w.repo.DropExcluded)},
		{
			Key: "t", Label: "replay", Text: ui.Truncate(claimText(x, ""), walkTextMax), Note: strings.Join([]string{author, at, tx}, "  "),
			Choose: order(replayWords(), w.repo.ReplayExcluded),
		},
	}
	if isRefused(x) {
		return options[:1]
	}
	return options
}
