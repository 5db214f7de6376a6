package choices

import (
	"fmt"
	"strings"

	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/resolve"
	"aergo/repo/object"
	"aergo/table/equal"
	"aergo/table/value"
)

// The ID of an Answer is answerPrefix, its options without their dashes, and its side's transaction, joined
// by colons.
const answerPrefix = "equal"

func selectAnswer(req *resolve.Request, id string) {
	words := strings.Split(id, ":")
	if words[0] != answerPrefix {
		return
	}
	req.Of = words[len(words)-1]
	for _, word := range words {
		switch word {
		case "once":
			req.Once = true
		case "both":
			req.Both = true
		case "always":
			req.Always = true
		case "keep-local":
			req.Side = object.ModeOurs
		case "take-other":
			req.Side = object.ModeTheirs
		}
	}
}

// isEqualChange reports whether the side has done the same as the branch, so that there is none to choose.
func (s *Side) isEqualChange() bool { return s.Question != nil && s.Question.About != equal.Rewrite }

// answers returns the answers to a side's question, if it has one.
func (c *Conflict) answers(side *Side) (all []Choice) {
	q := side.Question
	add := func(words, size string, options ...string) {
		id := answerPrefix + ":" + strings.Join(options, ":") + ":" + side.TransactionID()
		option := "--" + strings.Join(options, " --")
		if len(c.Others) > 1 {
			option += " " + c.optionByAuthor(side)
		}
		all = append(all, Choice{Action: Answer, Side: side, ID: id, Words: words, Option: option, Size: size})
	}

	switch {
	case q == nil: // it is an ordinary side
	case q.About == equal.Rewrite:
		add("Keep both rows", "keeps both rows", "both")
	case q.About == equal.Row:
		add("One row", "keeps one row", "once")
		add("Two rows", "keeps both rows", "both")
		add("One row, always for this table", "does so for all equal new rows of "+c.Table+", now and later", "once", "always")
		add("Two rows, always for this table", "does so for all equal new rows of "+c.Table+", now and later", "both", "always")
	case len(q.Clashes) > 0:
		cells := strings.Join(q.Clashes, ", ")
		for _, answer := range [...]equal.Answer{equal.Once, equal.Both} {
			title, size := describeAnswer(q, answer)
			add(title+", and the local "+cells, size+"; keeps the local "+cells, string(answer), "keep-local")
			add(title+", and the other "+cells, size+"; takes the other "+cells, string(answer), "take-other")
		}
	default:
		once, sizeOfOnce := describeAnswer(q, equal.Once)
		both, sizeOfBoth := describeAnswer(q, equal.Both)
		add(once, sizeOfOnce, "once")
		add(both, sizeOfBoth, "both")
		add("Once, always for this column", "counts all equal changes of "+c.Field+" once, now and later", "once", "always")
		add("Both, always for this column", "makes "+c.Field+" a counter, in which all changes add up", "both", "always")
	}
	return all
}

// maxNamedAmounts bounds the cells that the size of an answer names.
const maxNamedAmounts = 4

// describeAnswer returns the title and size of an answer about a number.
func describeAnswer(q *exchange.Question, answer equal.Answer) (title, size string) {
	resultOf := func(a exchange.Amount) []byte {
		if answer == equal.Once {
			return value.AppendPlain(nil, a.Once)
		}
		return value.AppendPlain(nil, a.Both)
	}
	named := q.Amounts[:min(len(q.Amounts), maxNamedAmounts)]
	results := lists.Map(named, func(a exchange.Amount) string { return fmt.Sprintf("%s=%s", a.Name, resultOf(a)) })
	size = "gives " + strings.Join(results, ", ")
	if more := q.AmountCount - uint64(len(results)); more > 0 {
		size += " and " + count(more, "more cell")
	}
	return fmt.Sprintf("%s: %s", map[equal.Answer]string{equal.Once: "Once", equal.Both: "Both"}[answer], resultOf(q.Amounts[0])), size
}
