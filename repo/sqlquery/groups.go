package sqlquery

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/contract/value"
	"aergo/repo/sqlquery/dialect"
)

// planGrouped is the number of a plan that has all rows with one text in a column follow each other, in the order of the
// texts. Behind its letters stand the column and a bit for each column that is used.
const planGrouped = 2

// canGroup says whether rows are asked for by a column of texts, to be grouped. SQLite would sort them all, each with its
// text; here there are as many texts to sort as groups.
func (t *rowsTable) canGroup(info *sqlite3.IndexInfo, fixed int) bool {
	if len(info.OrderBy) != 1 || info.OrderBy[0].Desc || fixed > 0 || t.ref.each || info.Distinct() == 0 && !t.session.words["group"] {
		return false
	}
	n := info.OrderBy[0].Column
	return n >= 0 && n < len(t.columns) && t.columns[n].key < 0 && (t.columns[n].kind == dialect.Text || t.columns[n].kind == dialect.Date && t.columns[n].odd == nil)
}

// grouped is how a plan of planGrouped goes on behind its letters.
func grouped(column int, used uint64) string {
	return ":" + strconv.Itoa(column) + ":" + strconv.FormatUint(used, 16)
}

// groups are the rows of a table by the text that they have in one column, with no more of them than is used.
type groups struct {
	by     int   // the column
	others []int // the other columns that are used
	keyed  bool  // the key is, too

	all     map[string]*group
	order   []*group
	rest    []byte   // of the group at hand
	tuple   []byte   // of the row at hand
	values  [][]byte // by column
	scratch []byte
}

// group is the rows of one text: for each the key if that is used, and the other columns, with their lengths in front.
type group struct {
	name  string // null before all texts
	value []byte
	rows  []byte
}

func newGroups(t *rowsTable, plan string) (*groups, error) {
	by, used, _ := strings.Cut(plan, ":")
	n, err := strconv.Atoi(by)
	if err != nil {
		return nil, err
	}
	bits, err := strconv.ParseUint(used, 16, 64)
	if err != nil {
		return nil, err
	}
	g := &groups{by: n, all: map[string]*group{}, values: make([][]byte, len(t.columns))}
	for i := range len(t.columns) + 2 { // behind the columns are the revision and the key as a whole
		switch isUsed := bits&(1<<min(i, 63)) != 0; {
		case !isUsed || i == n || i == len(t.columns):
		case i > len(t.columns) || t.columns[i].key >= 0:
			g.keyed = true
		default:
			g.others = append(g.others, i)
			g.keyed = g.keyed || t.columns[i].odd != nil // exceptions are counted by their rows
		}
	}
	return g, nil
}

// group reads all rows at which the cursor comes by, and returns to the first one.
func (c *rowsCursor) group(plan string) error {
	t := c.table
	g, err := newGroups(t, plan)
	if err != nil {
		return t.session.fail(err)
	}
	size := int64(0)
	for n := 0; c.ok; n++ {
		added, err := g.add(c)
		if err == nil && n%1024 == 0 {
			err = t.session.ctx.Err()
		}
		if size += int64(added); err == nil && size > t.session.memoryBytes {
			err = fmt.Errorf("%w: more than %d MB to sort or to group", ErrLimit, t.session.memoryBytes>>20)
		}
		if err != nil {
			return t.session.fail(err)
		}
		if err := c.Next(); err != nil {
			return err
		}
	}
	for _, of := range g.all {
		g.order = append(g.order, of)
	}
	slices.SortFunc(g.order, func(a, b *group) int { return strings.Compare(a.name, b.name) })
	c.groups = g
	return c.Next()
}

// add takes the row at which the cursor is, and returns how much memory that takes.
func (g *groups) add(c *rowsCursor) (bytes int, err error) {
	t := c.table
	enc, err := t.session.whole(c.field(&t.columns[g.by]))
	if err != nil {
		return 0, err
	}
	g.scratch = g.scratch[:0]
	if k := value.KindOf(enc); k != value.KindNull && k != value.KindAbsent && k != value.KindInvalid {
		g.scratch = value.AppendPlain(append(g.scratch, 1), enc)
	}
	of := g.all[string(g.scratch)]
	if of == nil {
		of = &group{name: string(g.scratch), value: slices.Clone(enc)}
		g.all[of.name] = of
		bytes = 2*len(enc) + 128
	}
	before := len(of.rows)
	put := func(b []byte) { of.rows = append(binary.AppendUvarint(of.rows, uint64(len(b))), b...) }
	if g.keyed {
		put(c.tuple)
	}
	for _, i := range g.others {
		put(c.field(&t.columns[i]))
	}
	if len(g.others) == 0 && !g.keyed {
		put(nil) // one row more
	}
	return bytes + len(of.rows) - before, nil
}

// next goes to the next row, and says whether there is one.
func (g *groups) next() bool {
	for len(g.rest) == 0 {
		if len(g.order) == 0 {
			return false
		}
		g.rest, g.values[g.by] = g.order[0].rows, g.order[0].value
		g.order = g.order[1:]
	}
	take := func() []byte {
		n, size := binary.Uvarint(g.rest)
		b := g.rest[size : size+int(n)]
		g.rest = g.rest[size+int(n):]
		return b
	}
	if g.keyed {
		g.tuple = take()
	}
	for _, i := range g.others {
		g.values[i] = take()
	}
	if len(g.others) == 0 && !g.keyed {
		take()
	}
	return true
}
