package dialect

import "strings"

// aggregates lists the aggregate functions other than min and max, separated by spaces.
const aggregates = " avg count group_concat json_group_array json_group_object median stddev stddev_pop stddev_samp string_agg sum total " +
	"var_pop var_samp variance "

// parseReturning reads RETURNING and its columns, if it comes next.
func (p *parser) parseReturning() (items []*item) {
	for more := p.Accept("returning"); more; more = p.Accept(",") {
		first, i := p.Next(), p.parseItem()
		if !i.value.every(isOfOneRow) {
			p.refuseAt(first, "use a SELECT after the statement", "RETURNING cannot use aggregates or windows")
		}
		items = append(items, i)
	}
	return items
}

func isOfOneRow(e *expr) bool {
	isExtreme := (e.word == "min" || e.word == "max") && len(e.args) == 1
	return e.op != opCall || e.call.over == nil && !isExtreme && !strings.Contains(aggregates, " "+e.word+" ")
}

// Returns reports whether the statement has RETURNING.
func (s *Statement) Returns() bool { return s.change != nil && s.change.returning != nil }

// Returning returns the query for the RETURNING clause over the rows with these encoded keys, which must
// ascend. Its last column is the key of the row.
func (s *Statement) Returning(keys [][]byte) *Statement {
	rows := &source{name: s.change.target.name, alias: s.change.target.alias, keys: append([][]byte{}, keys...)}
	p := &selectCore{items: append(append([]*item{}, s.change.returning...), keyOf(rows)), from: []*source{rows}}
	return s.withQuery(&query{at: s.at, common: s.change.common, parts: []*selectCore{p}})
}
