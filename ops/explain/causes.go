package explain

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/contract/refusals"
	"aergo/contract/rule"
	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/equal"
	"aergo/table/value"
)

// addCauses sets the reason and cause of each waiting claim in described, which describes cells.
func (d *describer) addCauses(ctx context.Context, cells []*OpenRecord, described []exchange.OpenCell) error {
	questions := NewQuestionReader(ctx, d.ledger, d.at)
	tree := d.ledger.State(d.at).Cached(d.nodes)
	for i, o := range cells {
		for j, x := range o.Others {
			c := cause{cell: &described[i], claim: &described[i].Others[j]}
			if !x.Waits || c.claim.By == nil {
				continue
			}
			found, err := questions.reasons.find(ctx, x.Tx)
			if ignoreMissing(err) != nil {
				return err
			}
			status, err := conflicts.StatusOf(ctx, tree, cellmerge.Tx(x.Tx))
			if err != nil {
				return err
			}
			c.words, c.isDisplaced = exchange.ExclusionOf(x.Tx.Batch, found).Words, status.Said == cellmerge.Displaced
			if len(c.cell.Key) > 0 {
				c.row = d.names.renameFields(c.cell.Table, table.FieldList(o.Fields))
			}
			if found.Reason == object.ReasonRule && c.cell.Table != "" {
				if c.words, err = d.withCondition(o.Row, c.words); err != nil {
					return err
				}
			}
			if err := d.addQuestion(ctx, questions, o, x, c.claim); ignoreMissing(err) != nil {
				return err
			}
			c.claim.Reason = found.Reason
			c.claim.Cause = c.String()
		}
	}
	return nil
}

// withCondition adds to a refusal that names a check of a row's table what that check demands.
func (d *describer) withCondition(row, refusal string) (string, error) {
	tableID, _ := splitStateKey(row)
	schema, err := d.names.schemas.Of(tableID)
	if err != nil {
		return "", err
	}
	if schema == nil {
		return refusal, nil
	}
	for _, field := range schema.Rules {
		if r, err := rule.Parse(field); err == nil && r.Check != nil && refusals.IsByCheck(refusal, r.ID, "") {
			return refusal + ": " + r.Describe(schema), nil
		}
	}
	return refusal, nil
}

// reasonReader finds why transactions were left out. It walks back along a chain as far as it must.
type reasonReader struct {
	ledger *branch.Ledger
	next   object.Hash // the newest block that is not in latest
	latest map[exchange.TxID]object.Exclusion
	stated query.ExclusionReader
}

func newReasonReader(l *branch.Ledger, at branch.Block) reasonReader {
	return reasonReader{ledger: l, next: at.ID, latest: map[exchange.TxID]object.Exclusion{}, stated: query.NewExclusionReader(l)}
}

// find returns the latest exclusion of tx, as the block that first stated it has it, or the zero value.
// Its Block is that block.
func (r *reasonReader) find(ctx context.Context, tx exchange.TxID) (object.Exclusion, error) {
	for r.latest[tx].Reason == object.ReasonNone && !r.next.IsZero() {
		b, err := r.ledger.Block(ctx, r.next)
		if err != nil {
			return object.Exclusion{}, err
		}
		stated, err := r.stated.In(ctx, b.ID)
		if err != nil {
			return object.Exclusion{}, err
		}
		for id, x := range stated {
			if r.latest[id].Reason == object.ReasonNone {
				r.latest[id] = x
			}
		}
		r.next = b.Parent
	}
	return r.stated.Original(ctx, tx, r.latest[tx])
}

// cause is what people are told about a waiting transaction.
type cause struct {
	cell        *exchange.OpenCell
	claim       *exchange.Claim
	row         []value.Field // the cell's row, as the branch has it
	words       string        // of the exclusion
	isDisplaced bool
}

func (c cause) String() string {
	text := c.describeObstacle()
	if c.claim.Question == nil {
		text = strings.TrimSuffix(text, ".") + "."
	}
	switch n := c.claim.DependentCount - c.claim.Parts; n {
	case 0:
		return text
	case 1:
		return text + " 1 later change waits with it."
	default:
		return fmt.Sprintf("%s %d later changes wait with it.", text, n)
	}
}

func (c cause) describeObstacle() string {
	who, reason := c.claim.By.Author.Name, c.claim.Reason
	switch {
	case c.claim.Question != nil:
		return c.ask()
	case reason == object.ReasonDependent:
		return who + "'s change builds on an earlier one, which was left out"
	case reason == object.ReasonRule:
		return cmp.Or(c.describeAmount(), who+"'s change would break") + " a rule" + c.detail()
	case reason == object.ReasonContract:
		return who + "'s call was refused by the contract" + c.detail()
	case reason == object.ReasonResolver:
		return who + "'s change was rejected by the branch's resolver" + c.detail()
	case c.isDisplaced && reason == object.ReasonHeld && c.words != "":
		return who + "'s change was taken back" + c.detail()
	case c.isDisplaced:
		return who + "'s change was taken back, because a conflicting one was chosen"
	case reason.Conflict():
		return c.describeClash()
	case reason == object.ReasonRevoked:
		return who + "'s key is revoked"
	case reason == object.ReasonType, reason == object.ReasonNoColumn, reason == object.ReasonBadKey:
		return who + "'s change does not fit the table's columns"
	case reason == object.ReasonLimit:
		return who + "'s change would make the row too large"
	}
	return who + "'s change was held back" + c.detail()
}

// ask puts the claim's question into words.
func (c cause) ask() string {
	who := "The two sides have"
	if by := c.cell.Ours.By; by != nil && by.Author.Name != c.claim.By.Author.Name {
		who = by.Author.Name + " and " + c.claim.By.Author.Name + " have"
	}
	switch q := c.claim.Question; q.About {
	case equal.Number:
		plain := func(enc []byte) []byte { return value.AppendPlain(nil, enc) }
		return fmt.Sprintf("%s each changed %s to %s. Is that one change, or two?", who, plain(q.Old), plain(q.New))
	case equal.Row:
		return who + " each added this row. Is that one row, or two?"
	default:
		return who + " rewritten the same row in different ways."
	}
}

func (c cause) detail() string { return strings.TrimSuffix(": "+c.words, ": ") }

func (c cause) describeClash() string {
	who, by := c.claim.By.Author.Name, c.cell.Ours.By
	verb, what := "changed", cmp.Or(c.cell.Field, "the row")
	switch {
	case len(c.cell.Key) == 0:
		what = "the table"
	case !c.cell.Ours.Exists && by == nil:
		return who + "'s change needs a row or value that is not here"
	case c.cell.Field != "":
	case c.cell.IsBetweenRows():
		verb, what = "added", "another row with this key"
	case !c.cell.Ours.Exists:
		verb = "deleted"
	case c.claim.SawRow:
		verb = "replaced"
	}
	if by == nil || by.Author.Name == who {
		return fmt.Sprintf("%s's change waits as a whole, because %s was %s meanwhile", who, what, verb)
	}
	return fmt.Sprintf("%s's change waits as a whole, because %s has %s %s meanwhile", who, by.Author.Name, verb, what)
}

// describeAmount compares an addition to the cell with what is there, and ends with the verb of the next
// sentence. It returns "" unless the transaction makes exactly one such addition.
func (c cause) describeAmount() string {
	var amounts []value.Field
	for _, op := range c.claim.Operations {
		for _, f := range op.Fields {
			if op.Code == table.Incr && op.Table == c.cell.Table && slices.Equal(op.Key, c.cell.Key) && cmp.Or(c.cell.Field, f.Name) == f.Name {
				amounts = append(amounts, f)
			}
		}
	}
	at := slices.IndexFunc(c.row, func(f value.Field) bool { return len(amounts) == 1 && f.Name == amounts[0].Name })
	if at < 0 {
		return ""
	}

	plain := func(enc []byte) string { return string(value.AppendPlain(nil, enc)) }
	amount, isTaken := strings.CutPrefix(plain(amounts[0].Enc), "-")
	format := "%s added %s, and %s is now %s. In the merge, that broke"
	if isTaken {
		format = "%s took %s, and %s is now %s. In the merge, that broke"
	}
	if rest, err := value.Add(c.row[at].Enc, amounts[0].Enc); err == nil && isTaken && strings.HasPrefix(plain(rest), "-") {
		format = "%s took %s, but %s is only %s. That would break"
	}
	return fmt.Sprintf(format, c.claim.By.Author.Name, amount, c.row[at].Name, plain(c.row[at].Enc))
}

// findCause returns why tx waits at head, or "" if it does not.
func findCause(ctx context.Context, l *branch.Ledger, head branch.Block, tx exchange.TxID) (string, error) {
	status, err := conflicts.StatusOf(ctx, l.State(head), cellmerge.Tx(tx))
	if err != nil {
		return "", err
	}
	if !status.Waits() {
		return "", nil
	}
	groups := GroupsAt(ctx, l, head)
	group := groups.Of(tx)
	if err := groups.Err(); err != nil {
		return "", err
	}
	if status, err = conflicts.StatusOf(ctx, l.State(head), cellmerge.Tx(group[0])); err != nil {
		return "", err
	}
	records, err := RecordsOf(ctx, l, head, status.Row)
	if err != nil {
		return "", err
	}

	o := records.cell(status.Row, status.Field)
	o.Others = []Option{{Tx: group[0], Waits: true, Dependents: group[1:]}}
	described, err := Describe(ctx, l, nil, head, []*OpenRecord{o})
	if err != nil {
		return "", err
	}
	leader := described[0].Others[0]
	if group[0] == tx || leader.By == nil {
		return leader.Cause, nil
	}
	return "It builds on change " + leader.By.ChangeName() + ": " + leader.Cause, nil
}
