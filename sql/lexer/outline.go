package lexer

// Span is a range of bytes in a source.
type Span struct{ From, To int }

// Outline describes the extent of a statement, as found by one pass that does not keep the tokens.
type Outline struct {
	Span       // from its first token to its last, without the semicolon; empty if it has no tokens
	Next   int // offset past its semicolon, or the length of the source
	Tokens int // tokens that a parser holds at a time; of several batches only the largest counts

	// RowsAt is the offset of the first row of an INSERT with VALUES, and 0 for other statements.
	RowsAt int
	// Batches divides the rows of a long INSERT with VALUES into ranges. Each batch has a whole number of
	// rows, and one comma lies between two batches. There are either no batches or several.
	//
	// A parser needs a few hundred bytes for each token. It can read one batch at a time, so that the size of
	// an INSERT is not bounded by MaxTokens.
	Batches []Span
}

const (
	// The rows of a long INSERT are parsed in batches. A batch ends with the row that brings it to one of
	// these sizes.
	batchTokens = 1 << 15
	batchBytes  = 1 << 20
	// maxHeadBytes bounds the text of an INSERT before its rows. That text is parsed again for each group of
	// rows.
	maxHeadBytes = 64 << 10
)

// Outline scans the statement that begins at the given offset in source, and returns its extent and its
// number of tokens. It stops early if the statement has too many tokens for a parser, and then reports that
// the statement extends to the end of source.
func (x Syntax) Outline(source string, at int) Outline {
	t := x.Scan(source, at)
	o := Outline{Span: Span{t.At, t.At}}
	var rows rowScanner
	if t.Word != "insert" && t.Word != "replace" {
		rows.state = noRows
	}

	for ; t.Kind != End && t.Word != ";"; t = x.Scan(source, t.After()) {
		o.To = t.After()
		o.Tokens++
		rows.add(t)
		if o.Tokens > MaxTokens && rows.state == noRows {
			o.To, o.Next = len(source), len(source)
			return o
		}
	}
	o.Next = t.After()

	if rows.state == afterRow {
		rows.endBatch()
		rows.state = afterRows
	}
	if rows.state != afterRows {
		return o
	}
	o.RowsAt = rows.batches[0].From
	if len(rows.batches) > 1 && o.RowsAt-o.From <= maxHeadBytes {
		o.Batches = rows.batches
		o.Tokens -= rows.allTokens - rows.maxTokens
	}
	return o
}

type rowState uint8

const (
	beforeRows rowState = iota
	beforeRow
	inRow
	afterRow
	afterRows
	noRows // the statement is not a plain INSERT ... VALUES, or its rows have parameters
)

// rowScanner divides the rows of an INSERT into batches that can be parsed separately.
type rowScanner struct {
	state   rowState
	depth   int // nesting depth of brackets
	batches []Span

	batch                        Span // the current batch
	tokens, allTokens, maxTokens int  // tokens in the current batch, all ended batches, and the largest
}

func (r *rowScanner) add(t Token) {
	switch r.state {
	case beforeRows:
		if t.Word == "values" {
			r.state = beforeRow
		} else if t.Word == "select" || t.Word == "with" {
			r.state = noRows
		}
	case beforeRow, inRow:
		r.addToRow(t)
	case afterRow:
		switch t.Word {
		case ",":
			r.state = beforeRow
			r.tokens++
			if r.tokens >= batchTokens || r.batch.To-r.batch.From >= batchBytes {
				r.endBatch()
			}
		case "on", "returning":
			r.state = afterRows
			r.endBatch()
		default: // a clause such as UNION or LIMIT applies to all rows
			r.state = noRows
		}
	}
}

func (r *rowScanner) addToRow(t Token) {
	if t.Kind == Parameter || r.state == beforeRow && t.Word != "(" {
		r.state = noRows
		return
	}
	if r.tokens == 0 {
		r.batch.From = t.At
	}
	r.batch.To = t.After()
	r.tokens++

	switch t.Word {
	case "(":
		r.depth++
	case ")":
		r.depth--
	}
	r.state = inRow
	if r.depth == 0 {
		r.state = afterRow
	}
}

func (r *rowScanner) endBatch() {
	r.batches = append(r.batches, r.batch)
	r.allTokens += r.tokens
	r.maxTokens = max(r.maxTokens, r.tokens)
	r.tokens = 0
}
