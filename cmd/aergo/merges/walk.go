package merges

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/cmd/aergo/ui/prompt"
	"aergo/internal/hint"
	"aergo/ops/choices"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/shape"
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
	conflict, title := choices.Of(c), choices.Title(&c)
	if about := cmp.Or(c.Summary, cmp.Or(causesOf(conflict)...)); about != "" {
		title += ": " + about
	}
	if w.notice != "" {
		progress += ". " + w.notice
		w.notice = ""
	}

	options := w.options(conflict)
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
	tried, _, err := w.reread(req, c)
	return tried, err
}

// reread returns the cell c as req lists it now. If c is no longer in conflict, it returns c and false.
func (w *conflictWalk) reread(req repo.OpenCellsRequest, c repo.OpenCell) (_ repo.OpenCell, isOpen bool, err error) {
	id := cellID(c)
	err = w.repo.OpenCells(w.ctx, req, func(now repo.OpenCell) error {
		if cellID(now) != id {
			return nil
		}
		c, isOpen = now, true
		return errEnough
	})
	return c, isOpen, plumbing.Ignore(err, errEnough)
}

// unlessChanged wraps choose, which carries out the user's answer about the cell c, so that the answer is
// ignored if c has changed. A question may stay on the screen for hours while a pull or a sync changes the
// cell, and "theirs" would then take a value that the user has never seen. The user is asked again if the
// cell is still in conflict.
func (w *conflictWalk) unlessChanged(c repo.OpenCell, choose func(text string) error) func(string) error {
	return func(text string) error {
		now, isOpen, err := w.reread(repo.OpenCellsRequest{}, c)
		if err != nil {
			return err
		}
		if isOpen && now.Fingerprint() == c.Fingerprint() {
			return choose(text)
		}

		delete(w.asked, cellID(c))
		w.ahead = nil
		w.notice = "Your last answer was not applied: its conflict had changed."
		w.reports = append(w.reports, func() {
			w.UI.Note("an answer was not applied, since %s had changed meanwhile", ui.Clean(choices.Title(&c)))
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
	return plumbing.Ignore(err, errEnough)
}

// cellID returns a string that identifies a cell in conflict. For an unapplied transaction that has no
// conflicting cell, the string identifies the transaction.
func cellID(c repo.OpenCell) string {
	if c.Table == "" && c.Others[0].By != nil {
		return shape.TxID(c.Others[0].By.Transaction)
	}
	return fmt.Sprintf("%q %q %q", c.Table, shape.Key(c.Key), c.Field)
}

// options returns a line of the menu for each choice that can be made.
func (w *conflictWalk) options(c *choices.Conflict) (options []prompt.Option) {
	if c.Kind == choices.InChange {
		return w.transactionOptions(c)
	}
	others, rests, answerKeys := 0, 0, "abcdfghi"
	for _, choice := range c.Choices {
		req := c.Request(choice)
		req.Message = w.message
		option := prompt.Option{Note: choice.Size, Choose: func(string) error { return w.decide(req) }}
		switch choice.Action {
		case choices.Keep:
			option.Key = "k"
		case choices.Take:
			others++
			option.Key = takeKey(choice, others)
		case choices.ApplyRest:
			rests++
			if rests == 1 {
				option.Key = "r"
			}
			option.Label, option.Text = "rest", strings.ToLower(choice.Words)
		case choices.RunAgain:
			option.Key, option.Label, option.Text = "a", "again", "run the UPDATE on such rows too"
		case choices.KeepBoth:
			option.Key, option.Label, option.Text = "b", "both", "keep both rows, and give the newer a new key"
		case choices.Answer:
			if answerKeys != "" {
				option.Key, answerKeys = answerKeys[:1], answerKeys[1:]
			}
			option.Label, option.Text = "answer", choice.Words
		case choices.SetValue:
			option.Key, option.Label, option.Text, option.TakesText = "e", "edit", "type another value", true
			option.Choose = func(text string) error { return w.setValue(req, text) }
		}
		if option.Label == "" {
			option.Label, option.Text, option.Note = string(choice.Side.Role), walkText(c.OpenCell, choice.Side.Claim), describeChoice(choice)
		}
		if choice.Refusal == "" && (choice.Option != "" || !option.TakesText) {
			options = append(options, option)
		}
	}
	return options
}

// takeKey returns the shortcut for the nth other side. Those from the tenth on have none.
func takeKey(choice choices.Choice, n int) string {
	switch {
	case choice.ID == choices.TakeID && n == 1:
		return "t"
	case n < 10:
		return strconv.Itoa(n)
	}
	return ""
}

// describeChoice returns the writer of a choice's side, and the choice's size.
func describeChoice(choice choices.Choice) string {
	author, at, tx := writerCells(choice.Side.By)
	return strings.TrimSpace(strings.Join([]string{author, at, tx, "(" + choice.Size + ")"}, "  "))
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
func (w *conflictWalk) transactionOptions(c *choices.Conflict) []prompt.Option {
	x := c.Others[0]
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
	options := []prompt.Option{
		{Key: "o", Label: "drop", Text: "discard it", Note: c.Choices[0].Size, Choose: order(dropWords(), w.repo.DropExcluded)},
		{
			Key: "t", Label: "replay", Text: ui.Truncate(claimText(x, ""), walkTextMax), Note: describeChoice(c.Choices[1]),
			Choose: order(replayWords(), w.repo.ReplayExcluded),
		},
	}
	if x.Refusal != "" {
		return options[:1]
	}
	return options
}
