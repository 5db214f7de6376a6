package sheet

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/ops/draft"
	rowkey "aergo/repo/state/key"
	"aergo/table/value"
)

// series describes keys that count up, such as 1, 2, 3 or INV-007, INV-008.
type series struct {
	prefix      string
	digits      int // the least number of digits; shorter numbers get leading zeros
	first, last uint64
	rows        uint64
}

// maxSeriesGap is the greatest average distance between the numbers of a series. Keys that lie further apart,
// such as bar codes, are not counted up.
const maxSeriesGap = 20

// splitNumber splits a key such as INV-007 into its prefix and its number.
func splitNumber(key string) (prefix string, n uint64, ok bool) {
	prefix = strings.TrimRight(key, "0123456789")
	n, err := strconv.ParseUint(key[len(prefix):], 10, 62)
	return prefix, n, err == nil
}

// observe adds a key to the series, if it belongs there.
func (s *series) observe(key string) {
	prefix, n, ok := splitNumber(key)
	if !ok || prefix != s.prefix {
		return
	}
	if s.rows == 0 {
		s.first = n
	}
	if key[len(prefix)] == '0' {
		s.digits = max(s.digits, len(key)-len(prefix))
	}
	s.first, s.last, s.rows = min(s.first, n), max(s.last, n), s.rows+1
}

func (s *series) next() string { return fmt.Sprintf("%s%0*d", s.prefix, s.digits, s.last+1) }

func firstComponent(tuple []byte) string {
	key, err := rowkey.Decode(tuple)
	if err != nil || len(key) != 1 {
		return ""
	}
	return key[0].String()
}

// numberedColumn returns the key column if its values may form a series, and otherwise nil.
func (g *grid) numberedColumn() *Column {
	i := slices.IndexFunc(g.columns, func(c *Column) bool { return c.Key })
	if g.keyColumns != 1 || g.columns[i].References != "" || g.columns[i].declared.Type.IsDate() {
		return nil
	}
	return g.columns[i]
}

// findSeries returns the series of the table's keys and of the new keys in drafts, or nil if there is none.
// The drafts of other users count, so that two people who add rows at once get different numbers.
func (g *grid) findSeries(ctx context.Context, drafts []Draft) (*series, error) {
	if g.numberedColumn() == nil {
		return nil, nil
	}
	committed, err := remember(g, "series", func() (*series, int, error) {
		s, err := g.readSeries(ctx)
		return s, 0, err
	})
	if committed == nil {
		return nil, err
	}

	s := *committed
	for _, f := range drafts {
		for _, c := range f.Changes {
			if c.Table == g.Name && c.Kind != Deleted {
				s.observe(firstComponent(c.tuple))
				s.observe(firstComponent(c.newKey))
			}
		}
	}
	return &s, err
}

// readSeries returns the series to which most committed keys belong, or nil.
func (g *grid) readSeries(ctx context.Context) (*series, error) {
	count, err := g.Count(ctx, nil, nil)
	if err != nil {
		return nil, err
	}
	s, c := &series{}, g.Rows(ctx)
	switch {
	case g.numberedColumn().declared.Type == value.TypeInteger: // numbers are in order, so the ends suffice
		if c.Seek(nil, nil) {
			s.observe(firstComponent(c.Tuple()))
		}
		if c.SeekBack(nil, nil) {
			s.observe(firstComponent(c.Tuple()))
		}
		s.rows = count
	case count < 2 || count > maxFileOrderRows:
		return nil, nil
	default:
		tree, prefix := g.tree()
		middle, err := tree.KeyAfter(ctx, prefix, count/2) // a prefix that most keys have is also in the middle
		if err != nil {
			return nil, err
		}
		var hasNumber bool
		s.prefix, _, hasNumber = splitNumber(firstComponent(middle[len(prefix):]))
		for ok := hasNumber && c.Seek(nil, nil); ok; ok = c.Next() {
			s.observe(firstComponent(c.Tuple()))
		}
	}
	if 2*s.rows <= count && count > 0 || s.last-s.first > maxSeriesGap*s.rows {
		return nil, c.Err()
	}
	return s, c.Err()
}

// number gives a new row the next key of the table's series, unless the row has a key.
func (e *editor) number(ctx context.Context, r *draft.Row, edit Edit) error {
	c := e.numberedColumn()
	if c == nil || !r.IsNew() {
		return nil
	}
	if _, hasKey := r.Cell(c.field); hasKey {
		return nil
	}

	if e.series == nil {
		drafts, err := e.session.Drafts(ctx)
		if err != nil {
			return err
		}
		if e.series, err = e.findSeries(ctx, drafts); err != nil || e.series == nil {
			return err
		}
		for _, other := range e.rows { // the same request may have set keys
			e.series.observe(firstComponent(other.Key))
		}
	}
	edit.Text, edit.Formatted = e.series.next(), false
	e.series.last++
	return e.typeInto(ctx, r, c, edit)
}
