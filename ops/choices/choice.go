package choices

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"aergo/ops/exchange"
	"aergo/ops/resolve"
	"aergo/repo/object"
	"aergo/table/keytext"
)

// Action says what a choice does.
type Action string

// The actions.
const (
	Keep      Action = "keep"   // keep the side that the branch shows
	Take      Action = "take"   // take another side
	ApplyRest Action = "rest"   // apply a waiting transaction without its rows in conflict
	KeepBoth  Action = "both"   // keep all new rows, under different keys
	SetValue  Action = "value"  // set a value that the user types
	Answer    Action = "answer" // say whether two changes that look alike count once or both
	RunAgain  Action = "run"    // apply what waits, and run a computed UPDATE on the rows that it has missed
)

// Choice is one way to resolve a conflict.
type Choice struct {
	Action Action
	Side   *Side  // nil for KeepBoth and SetValue
	ID     string // identifies the choice in a form; see [Select]
	Words  string // for a button
	// Option is the part of the command that makes this choice. It is empty if no option can.
	Option string
	Size   string // as in "discards 100 rows and 25 later changes"
	// Refusal says why the choice would fail now. Only a choice to Take is listed although it would.
	Refusal string
}

// The IDs of choices. Any other is that of a transaction to take, restPrefix followed by one, or
// that of an [Answer].
const (
	KeepID     = "ours"
	TakeID     = "theirs"
	KeepBothID = "both"
	SetValueID = "typed"
	RunAgainID = "run"
	restPrefix = "rest:"
)

// Select makes a request carry out the choice with the given ID. For SetValueID the caller must set the
// value.
func Select(req *resolve.Request, id string) {
	switch id {
	case KeepID:
		req.Side = object.ModeOurs
	case TakeID:
		req.Side = object.ModeTheirs
	case KeepBothID:
		req.Both = true
	case RunAgainID:
		req.RunsAgain = true
	case SetValueID: // only the caller can read what was typed
	default:
		req.Of, req.Rest = strings.CutPrefix(id, restPrefix)
		selectAnswer(req, id)
	}
}

// Request returns the request for a choice. A conflict InChange takes none: its transaction is dropped or
// replayed.
func (c *Conflict) Request(choice Choice) resolve.Request {
	req := resolve.Request{Table: c.Table, Key: keytext.Format(c.Key), Schema: c.Kind == InSchema, Field: c.Field, RowOnly: c.Field == ""}
	Select(&req, choice.ID)
	return req
}

// TransactionID returns the full ID of the transaction that wrote a side, or "" if that is unknown.
func (s *Side) TransactionID() string {
	if s.By == nil {
		return ""
	}
	return fmt.Sprintf("%s.%d", s.By.Transaction.Batch, s.By.Transaction.Index)
}

// Offers reports whether the conflict has a choice with the given action.
func (c *Conflict) Offers(action Action) bool {
	return slices.ContainsFunc(c.Choices, func(x Choice) bool { return x.Action == action })
}

// MaxOthers bounds the other sides that get a choice.
const MaxOthers = 20

func (c *Conflict) addChoices() {
	if len(c.Others) == 0 {
		return
	}
	others := c.distinctOthers()
	// "The other side" is clear if all others are one value, or if there is one transaction.
	isClear := len(others) == 1 && (len(c.Others) == 1 || !others[0].Waits)
	if slices.ContainsFunc(others, func(x *Side) bool { return !x.isEqualChange() }) {
		c.Choices = append(c.Choices, c.keep())
		for _, side := range others {
			c.Choices = append(c.Choices, c.take(side, isClear))
		}
	}
	for i := 1; i < min(len(c.Sides), 1+MaxOthers); i++ {
		c.Choices = append(c.Choices, c.answers(&c.Sides[i])...)
	}
	for _, side := range others {
		if c.Kind != InLines && c.MaySplit(&side.Claim) && !side.RefusesRest {
			c.Choices = append(c.Choices, c.applyRest(side, isClear))
		}
	}
	if at := slices.IndexFunc(others, func(side *Side) bool { return side.MayRunAgain }); at >= 0 {
		c.Choices = append(c.Choices, Choice{
			Action: RunAgain, Side: others[at], ID: RunAgainID, Words: "Run the UPDATE on such rows too", Option: "--run-again",
			Size: sentence([2]string{"applies", c.describeSides(isWaiting)}, [2]string{"changes", "the rows that it has missed"}),
		})
	}

	switch {
	case c.Kind == NewRows && !c.RefusesBoth:
		c.Choices = append(c.Choices, Choice{Action: KeepBoth, ID: KeepBothID, Words: "Keep both rows", Option: "--both", Size: c.sizeOfBoth()})
	case c.Kind != InLines && c.TakesValue() && !resolve.IsOpaque(c.Table, c.Field):
		set := Choice{Action: SetValue, ID: SetValueID, Words: "Use this value", Size: c.sizeOfValue()}
		if !strings.Contains(c.Field, "=") && !strings.HasSuffix(c.Field, ":") { // FIELD=VALUE would be ambiguous
			set.Option = quote(c.Field) + "=VALUE"
		}
		c.Choices = append(c.Choices, set)
	}
}

// distinctOthers returns the first other sides that differ in more than their authors.
func (c *Conflict) distinctOthers() (distinct []*Side) {
	for i := 1; i < len(c.Sides) && len(distinct) < MaxOthers; i++ {
		side := &c.Sides[i]
		if !slices.ContainsFunc(distinct, func(x *Side) bool { return isSame(&x.Claim, &side.Claim) }) {
			distinct = append(distinct, side)
		}
	}
	return distinct
}

func isSame(a, b *exchange.Claim) bool {
	return len(a.Operations) == len(b.Operations) && reflect.DeepEqual(a.Content(), b.Content())
}

func (c *Conflict) keep() Choice {
	side := &c.Sides[0]
	choice := Choice{
		Action: Keep, Side: side, ID: KeepID, Words: withAuthor("Keep local", side), Option: "--keep-local", Size: c.sizeOfKeeping(),
	}
	switch {
	case c.Kind == InChange:
		choice.Words = "Discard the change"
	case side.Role == Origin:
		choice.Words, choice.Option = withAuthor("Keep this", side), c.optionByAuthor(side)
	}
	return choice
}

func (c *Conflict) take(side *Side, isClear bool) Choice {
	choice := Choice{
		Action: Take, Side: side, ID: TakeID, Words: withAuthor("Take other", side), Option: "--take-other",
		Size: c.sizeOfTaking(side), Refusal: side.Refusal,
	}
	if side.By != nil && (!isClear || c.Kind == InChange) {
		choice.ID = side.TransactionID()
	}
	switch {
	case c.Kind == InChange: // its command names the change
	case c.Sides[0].Role == Origin:
		choice.Words, choice.Option = withAuthor("Take this", side), c.optionByAuthor(side)
	case !isClear:
		choice.Option = c.optionByAuthor(side)
	}
	return choice
}

func (c *Conflict) applyRest(side *Side, isClear bool) Choice {
	choice := Choice{
		Action: ApplyRest, Side: side, ID: restPrefix + side.TransactionID(), Words: "Apply the rest, and leave this row",
		Option: "--apply-rest", Size: sizeOfRest(side),
	}
	if !isClear {
		choice.Option += " " + c.optionByAuthor(side)
	}
	return choice
}

func withAuthor(words string, side *Side) string {
	if side.By == nil {
		return words
	}
	return words + ", by " + side.By.Author.Name
}
