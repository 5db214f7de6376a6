package pgcheck

import (
	"cmp"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// uniques returns the indexes that are partial or on expressions. Those that are not unique have a test,
// since Postgres refuses a row for which it cannot compute an index. It also returns the unique constraints
// that may store equal numbers differently: 1.5 and 1.50 in a key, or floats that round alike.
func (t *relation) uniques() (all []*constraint) {
	add := func(label, list, condition string) *constraint {
		key := t.newKey(list, condition)
		all = append(all, &constraint{label: label, meaning: key.stored, columns: key.inputs, expression: key})
		return all[len(all)-1]
	}
	for _, x := range t.Indexes {
		if !x.IsUnique && x.Where == "" && !slices.Contains(x.Columns, -1) {
			continue
		}
		list := lists.Map(x.Elements, func(e pgschema.IndexElement) string { return e.Value })
		c := add("index "+x.Name, strings.Join(list, ", "), cmp.Or(x.Where, "true"))
		if x.IsUnique {
			c.label, c.meaning = "unique "+c.label, "unique "+c.meaning
			continue
		}
		c.test = func(r *row) error {
			_, err := c.expression.evaluate(r)
			return err
		}
	}

	isLoose := func(at int) bool {
		c := &t.Columns[at]
		return c.Type == pgtype.Float4 || c.Type == pgtype.Float8 || c.Type == pgtype.Numeric && c.IsDeclared && t.fields[at].InKey
	}
	for _, c := range t.Constraints {
		if c.IsUnique() && slices.ContainsFunc(c.Columns, isLoose) {
			add("constraint "+c.Name, t.List(c.Columns), "true")
		}
	}
	return all
}

// checkUnique fails if a changed row has the same values in a unique index as another row.
func (x *comparison) checkUnique(t *relation) error {
	var due []*constraint
	claims := map[*constraint]map[digest]string{} // the tuple of a changed row for each digest
	tested := map[*constraint]uint64{}
	err := x.eachDue(t, (*relation).uniques, func(c *constraint, r *row) error {
		if c.test != nil {
			return c.test(r)
		}
		tested[c]++
		d, ok, err := c.expression.digest(r)
		if !ok {
			return err
		}
		if claims[c] == nil {
			due, claims[c] = append(due, c), map[digest]string{}
		}
		if other, isTaken := claims[c][d]; isTaken {
			return c.refuseDuplicate([]byte(other), r)
		}
		claims[c][d] = string(r.tuple)
		return nil
	})
	if err != nil || due == nil {
		return err
	}

	count, err := t.in.tree.CountRange(t.in.ctx, t.span().From, t.span().To)
	if err != nil {
		return err
	}
	for _, c := range due {
		if tested[c] == count {
			continue
		}
		err := x.find(c.expression, claims[c], func(d digest, other *row) error {
			if claims[c][d] == string(other.tuple) {
				return nil
			}
			return x.addBadRow(t, []byte(claims[c][d]), c, c.refuseDuplicate(other.tuple, other))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// A duplicateError knows the row that has the values already.
type duplicateError struct {
	error
	holder []byte
}

func (e *duplicateError) Unwrap() error { return e.error }

func (c *constraint) refuseDuplicate(holder []byte, values *row) error {
	err := pgparse.Errorf(pgschema.CodeUnique, "row %s has %s already", showKey(holder), c.expression.show(values))
	return &duplicateError{err, slices.Clone(holder)}
}

// show returns the key of a row whose digest is known.
func (e *expression) show(r *row) string {
	const maxBytes = 200
	v, _ := e.evaluate(r)
	text := pgtype.Show(e.table.in.env, pgtype.RecordType, v)
	return strings.ToValidUTF8(text[:min(len(text), maxBytes)], "")
}
