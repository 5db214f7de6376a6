package gateway

import (
	"errors"
	"slices"
	"strconv"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	"aergo/server/gateway/cells"
	"aergo/server/gateway/htmlform"
	"aergo/table/keytext"
)

// changes returns at most so many rows that differ between two blocks, after skipping some, and whether there
// are more.
func (v *visit) changes(from, to, tableName string, skip, most int) (tables []cells.TableDiff, more bool, err error) {
	var list []repo.Difference
	err = v.repo.Diff(v.ctx, from, to, tableName, skipItems(skip, func(d repo.Difference, _ string) error {
		if more = len(list) == most; more {
			return errFull
		}
		list = append(list, d)
		return nil
	}))
	if err != nil && !errors.Is(err, errFull) {
		return nil, false, err
	}
	return cells.Diffs(list, v.g.opts.limits.diffColumns), more, nil
}

type diffView struct {
	From, To       string // as asked
	FromID, ToID   object.Hash
	Table          string
	Counts         []shape.DiffStat
	Changes        []cells.TableDiff
	Next, Previous string
	First          int
}

func (v *visit) diffPage() (answer, error) {
	m := diffView{From: v.query["from"], To: v.query["to"], Table: v.query["table"]}
	skip, err := v.resumeCounted("from", "to")
	if err != nil {
		return answer{}, err
	}
	from, to, err := v.diffEndpoints()
	if err != nil {
		return answer{}, err
	}
	if m.FromID, err = object.ParseHash(from); err != nil {
		return answer{}, err
	}
	if m.ToID, err = object.ParseHash(to); err != nil {
		return answer{}, err
	}
	var more bool
	if m.Changes, more, err = v.changes(from, to, m.Table, skip, v.g.opts.limits.changes); err != nil {
		return answer{}, err
	}
	if more {
		m.Next = cursor{[]string{from, to}, strconv.Itoa(skip + v.g.opts.limits.changes)}.String()
	}
	if skip == 0 {
		if m.Counts, err = v.diffCounts(from, to, m.Table); err != nil {
			return answer{}, err
		}
	}
	m.First = skip + 1
	return v.render(answer{}, "diff", pageFrame{Title: "Changes", Main: m})
}

type rowView struct {
	Table, Key, At string
	Block          object.Hash
	Fields         []blameItem
	Branch         string           // that a form changes; empty for none
	Inputs         []htmlform.Field // its fields
	Form           string           // names this showing of a form with counters
}

type blameItem struct {
	repo.FieldBlame
	Cell cells.Cell
}

func (v *visit) rowPage() (answer, error) {
	name, key := v.query["table"], v.query["key"]
	id, at, err := v.resolveAt("at")
	if err != nil {
		return answer{}, err
	}
	row, err := v.repo.Get(v.ctx, name, key, at)
	if err != nil {
		return answer{}, err
	}
	blamed, err := v.repo.Blame(v.ctx, name, key, at)
	if isMissingFromClone(err) {
		blamed, err = nil, nil
		for _, f := range row.Fields {
			blamed = append(blamed, repo.FieldBlame{Field: f.Name, Value: f.Enc})
		}
	}
	if err != nil {
		return answer{}, err
	}
	m := rowView{Table: name, Key: keytext.Format(row.Key), At: v.query["at"], Block: id}
	for _, b := range blamed {
		m.Fields = append(m.Fields, blameItem{b, cells.Full(b.Value)})
	}
	if b, known := v.branchOrHome(m.At); known && v.mayEdit() {
		m.Branch = string(b.Name)
		for _, f := range row.Fields {
			if in, ok := htmlform.Input(f.Name, f.Enc); ok {
				m.Inputs = append(m.Inputs, in)
			}
		}
	}
	if schema, err := v.schemaOf(name, at); err == nil { // which a partial clone may lack
		place := htmlform.ColumnOrder(schema)
		slices.SortStableFunc(m.Fields, func(a, b blameItem) int { return place[a.Field] - place[b.Field] })
		if m.Branch != "" {
			m.Inputs = htmlform.RowFields(m.Inputs, schema, row.Fields)
		}
	}
	if slices.ContainsFunc(m.Inputs, func(f htmlform.Field) bool { return f.Counts }) {
		m.Form = htmlform.NewID()
	}
	return v.render(answer{transient: m.Form != ""}, "row",
		pageFrame{Title: name + "/" + cells.Line(m.Key), At: m.At, Page: "overview", Main: m})
}
