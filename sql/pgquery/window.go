package pgquery

import (
	"slices"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// windows are the window functions of a SELECT.
type windows struct {
	frame       *frame // holds the functions' results for the current row
	named       []*pgparse.Window
	calls       []*windowCall
	isForbidden bool // window functions are not allowed in the clause being compiled
}

// windowCall is a call with OVER. For each row it evaluates its inputs: the arguments, the filter of an
// aggregate, and the PARTITION BY and ORDER BY expressions.
type windowCall struct {
	name      string
	inputs    []*expr
	arguments int
	aggregate *aggregate // nil for a function such as rank
	keys      []sortKey  // the PARTITION BY keys, then the ORDER BY keys
	partition int        // the number of PARTITION BY keys
	frame     windowFrame
}

func isWindowFunction(name string) bool {
	switch name {
	case "row_number", "rank", "dense_rank", "percent_rank", "cume_dist", "ntile", "lag", "lead", "first_value", "last_value", "nth_value":
		return true
	}
	return false
}

// checkWindows compiles the definitions in the WINDOW clause. Even unused definitions determine the types of
// parameters.
func (c *compiler) checkWindows(all *windows, sc *scope) {
	all.isForbidden = true
	c.guard(func() {
		for _, w := range all.named {
			c.exprs(w.Partition, sc.withoutSets("WINDOW"))
			for _, term := range w.Order {
				c.expr(term.Value, sc.withoutSets("WINDOW"))
			}
		}
	})
	all.isForbidden = false
}

// resolve returns w with the clauses that it inherits. w may refer only to the first n windows of the WINDOW
// clause.
func (all *windows) resolve(w *pgparse.Window, n int) pgparse.Window {
	if w.Base == "" {
		return *w
	}
	at := slices.IndexFunc(all.named[:n], func(named *pgparse.Window) bool { return named.Name == w.Base })
	if at < 0 {
		panic(errorf(pgparse.CodeUndefinedObject, "window %q does not exist", w.Base))
	}
	base := all.resolve(all.named[at], at)
	if w.IsReference {
		return base
	}
	if w.Partition != nil || w.Order != nil && base.Order != nil || base.Frame != nil {
		panic(errorf(codeWindowing, "cannot override the clauses of window %q, or copy its frame", w.Base))
	}
	base.Frame = w.Frame
	if w.Order != nil {
		base.Order = w.Order
	}
	return base
}

func (c *compiler) windowCall(e *pgparse.Expr, outer *scope) *expr {
	if outer.output == nil || outer.output.windows.isForbidden {
		panic(errorf(codeWindowing, "window functions are not allowed here"))
	}
	if e.Call.Distinct || e.Call.Order != nil || e.Call.Within != nil {
		panic(errorf(pgparse.CodeUnsupported, "DISTINCT, ORDER BY and WITHIN GROUP are not implemented for window functions"))
	}
	all, sc := outer.output.windows, outer.withoutSets("window functions")
	all.isForbidden = true

	w := &windowCall{name: e.Text}
	var result Column
	switch {
	case pgtype.IsAggregate(e.Text):
		w.aggregate = c.newAggregate(e, sc, sc)
		w.inputs, result = slices.Clone(w.aggregate.args), w.aggregate.describe()
		w.arguments = len(w.inputs)
		if w.aggregate.filter != nil {
			w.inputs = append(w.inputs, w.aggregate.filter)
		}
	case isWindowFunction(e.Text) && e.Call.Filter == nil:
		w.inputs = c.exprs(e.Args, sc)
		w.arguments = len(w.inputs)
		result = c.typeWindowFunction(e.Text, w.inputs)
		result.IsAny = result.Type == pgtype.Text && w.inputs[0].isAny
	default:
		c.findFunction(e, c.exprs(e.Args, sc))
		panic(errorf(codeWrongObject, "OVER specified, but %s is not a window function nor an aggregate function", e.Text))
	}

	over := all.resolve(e.Call.Over, len(all.named))
	terms := lists.Map(over.Partition, func(by *pgparse.Expr) pgparse.Term { return pgparse.Term{Value: by} })
	w.partition = len(terms)
	for _, term := range append(terms, over.Order...) {
		x := c.resolveUnknown(c.expr(term.Value, sc))
		w.keys, w.inputs = append(w.keys, newSortKey(len(w.inputs), x.column(""), term)), append(w.inputs, x)
	}
	w.frame = c.windowFrame(over.Frame, w, sc)

	all.isForbidden = false
	all.calls = append(all.calls, w)
	c.use(frames{all.frame})
	return slot(all.frame, all.frame.addSlot(), result)
}

// typeWindowFunction converts the arguments of a function such as lag, in place, and describes its result.
func (c *compiler) typeWindowFunction(name string, args []*expr) Column {
	n, intArg := len(args), 1 // intArg is the index of the integer argument
	result := Column{Type: pgtype.Int8, Mod: pgtype.NoMod}
	fits, takesValue := n == 0, false
	switch name {
	case "percent_rank", "cume_dist":
		result.Type = pgtype.Float8
	case "ntile":
		result.Type, fits, intArg = pgtype.Int4, n == 1, 0
	case "lag", "lead":
		fits, takesValue = n >= 1 && n <= 3, true
	case "first_value", "last_value":
		fits, takesValue = n == 1, true
	case "nth_value":
		fits, takesValue = n == 2, true
	}
	if !fits || intArg < n && args[intArg].typ != pgtype.Unknown && !pgtype.CanCast(args[intArg].typ, pgtype.Int4, pgtype.Implicit) {
		panic(errorf(codeUndefinedFunction, "function %s does not exist for these arguments", name))
	}

	if intArg < n {
		args[intArg] = c.implicit(args[intArg], pgtype.Int4)
	}
	if n == 3 {
		pair := []*expr{args[0], args[2]}
		c.unify(name, pair)
		args[0], args[2] = pair[0], pair[1]
	}
	if takesValue {
		args[0] = c.resolveUnknown(args[0])
		result.Type, result.fields = args[0].typ, args[0].fields
	}
	return result
}

// loop returns a loop that computes the window functions. For every row of input, it buffers the current row
// of each [frame] in saved. It then yields the buffered rows with the results of the window functions, in the
// order of the last window that has sort keys.
func (all *windows) loop(c *compiler, input loop, saved frames) loop {
	return func(yield func() bool) bool {
		kept := c.newAccount()
		defer kept.release()
		var rows [][]value
		inputs := make([][][]value, len(all.calls))
		var values []value
		input(func() bool {
			rows = append(rows, saved.save(kept))
			for i, w := range all.calls {
				values = evalAll(values, w.inputs)
				inputs[i] = append(inputs[i], kept.copyRow(values))
			}
			return true
		})

		var order []int32
		results := make([][]value, len(all.calls))
		for i, w := range all.calls {
			sorted := c.sortedOrder(inputs[i], w.keys)
			results[i] = w.compute(c, inputs[i], sorted, kept)
			if order == nil || len(w.keys) > 0 {
				order = sorted
			}
		}

		for _, at := range order {
			c.tick()
			saved.restore(rows[at])
			row := all.frame.useOwnRow()
			for i := range results {
				row[i] = results[i][at]
			}
			if !yield() {
				return false
			}
		}
		return true
	}
}

// partition holds the evaluated inputs of the rows in one window partition, in sort order.
type partition struct {
	rows   [][]value
	peers  []int // the index of each row's peer group (the rows that sort equal)
	starts []int // the first row of each peer group, followed by len(rows)

	// An aggregate's state is reused as long as the frame only grows at its end.
	accumulator accumulator
	from, to    int
	last        value
	account     *account
}

// compute returns the function's result for each row.
func (w *windowCall) compute(c *compiler, inputs [][]value, order []int32, kept *account) []value {
	results := make([]value, len(inputs))
	w.frame.evaluateOffsets()
	p := &partition{account: c.newAccount()}
	for len(order) > 0 {
		*p = partition{rows: p.rows[:0], peers: p.peers[:0], starts: p.starts[:0], account: p.account}
		for i, at := range order {
			if i > 0 && compareRows(w.keys[:w.partition], p.rows[0], inputs[at]) != 0 {
				break
			}
			if i == 0 || compareRows(w.keys[w.partition:], p.rows[i-1], inputs[at]) != 0 {
				p.starts = append(p.starts, i)
			}
			p.rows, p.peers = append(p.rows, inputs[at]), append(p.peers, len(p.starts)-1)
		}
		p.starts = append(p.starts, len(p.rows))

		for i := range p.rows {
			c.tick()
			at := order[i]
			results[at] = w.result(c, p, i)
			kept.charge(rowBytes(results[at : at+1]))
		}
		p.account.release()
		order = order[len(p.rows):]
	}
	return results
}

func (w *windowCall) result(c *compiler, p *partition, i int) value {
	n, peer := len(p.rows), p.peers[i]
	switch w.name {
	case "row_number":
		return int64(i + 1)
	case "rank":
		return int64(p.starts[peer] + 1)
	case "dense_rank":
		return int64(peer + 1)
	case "percent_rank":
		return float64(p.starts[peer]) / float64(max(n-1, 1))
	case "cume_dist":
		return float64(p.starts[peer+1]) / float64(n)
	case "ntile":
		return tile(p.rows[0][0], int64(i), int64(n))
	case "lag", "lead":
		return w.neighbour(p, i)
	case "first_value", "last_value", "nth_value":
		return w.valueInFrame(c, p, i)
	}
	return w.aggregateFrame(c, p, i)
}

// tile returns the ntile bucket of row i among n rows. If the rows do not divide evenly, the first buckets
// have one extra row.
func tile(count value, i, n int64) value {
	buckets, ok := count.(int64)
	if !ok {
		return nil
	}
	if buckets <= 0 {
		panic(errorf("22014", "argument of ntile must be greater than zero"))
	}
	size, larger := n/buckets, n%buckets
	if i < larger*(size+1) {
		return i/(size+1) + 1
	}
	return larger + (i-larger*(size+1))/size + 1
}

func (w *windowCall) neighbour(p *partition, i int) value {
	distance := int64(1)
	if w.arguments > 1 {
		var ok bool
		if distance, ok = p.rows[i][1].(int64); !ok {
			return nil
		}
	}
	if w.name == "lag" {
		distance = -distance
	}
	if at := int64(i) + distance; at >= 0 && at < int64(len(p.rows)) {
		return p.rows[at][0]
	}
	if w.arguments > 2 {
		return p.rows[i][2]
	}
	return nil
}

func (w *windowCall) valueInFrame(c *compiler, p *partition, i int) value {
	nth := int64(1)
	if w.name == "nth_value" {
		var ok bool
		if nth, ok = p.rows[i][1].(int64); !ok {
			return nil
		}
		if nth <= 0 {
			panic(errorf("22016", "argument of nth_value must be greater than zero"))
		}
	}

	from, to := w.frame.bounds(p, i)
	for k := from; k < to; k++ {
		c.tick()
		at := k
		if w.name == "last_value" {
			at = to - 1 - (k - from)
		}
		if w.frame.excludes(p, i, at) {
			continue
		}
		nth--
		if nth == 0 {
			return p.rows[at][0]
		}
	}
	return nil
}

func (w *windowCall) aggregateFrame(c *compiler, p *partition, i int) value {
	from, to := w.frame.bounds(p, i)
	if p.accumulator.state == nil || from != p.from || to < p.to || w.frame.exclusion != "" {
		p.account.release()
		p.accumulator = accumulator{state: w.aggregate.call.NewState(c.Env)}
		p.from, p.to = from, from
	} else if to == p.to {
		return p.last
	}

	for ; p.to < to; p.to++ {
		c.tick()
		row := p.rows[p.to]
		if !w.frame.excludes(p, i, p.to) && (w.aggregate.filter == nil || isTrue(row[w.arguments])) {
			p.accumulator.add(row[:w.arguments], p.account)
		}
	}
	p.last = must(p.accumulator.state.Result())
	return p.last
}
