package rows

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strconv"
)

// Side identifies one of two branches that make changes. Left and Right change disjoint rows that are never
// adjacent, so that line-based tools can merge the changes too.
type Side int

// The two sides of a merge.
const (
	Left Side = iota
	Right
)

// Changes describes new amounts for Count rows of a table with Rows rows. The zero Side is Left.
type Changes struct {
	Rows  int // the number of rows in the table
	Count int // the number of rows that change
	// Contiguous changes one run of adjacent rows. Otherwise the changed rows are spread over the table.
	Contiguous bool
	// InOrder makes WriteOps write the operations in the order of their keys.
	InOrder bool
	Side    Side
	// Conflict makes both sides change the same rows, each to a value of its own.
	Conflict bool
	// Round varies the new amounts, so that each round changes the same rows to different values.
	Round int
}

// row returns the number of the i-th changed row. It increases with i.
func (c Changes) row(i int) int {
	side := c.Side
	if c.Conflict {
		side = Left
	}
	if c.Contiguous {
		return c.Rows/8 + int(side)*(c.Rows/2) + i
	}
	// The table is divided into Count ranges of rows, and each range into two halves, one for each side of
	// the merge. The last row of each half is never changed.
	from, to := c.Rows*i/c.Count, c.Rows*(i+1)/c.Count
	half := (to - from) / 2
	if half < 2 {
		return min(from+int(side)*half, c.Rows-1)
	}
	return from + int(side)*half + int(mix(uint64(i)<<1|uint64(side))%uint64(half-1))
}

// amount returns the new amount of a row. It differs from the initial amount, and from the amounts of other
// sides and rounds.
func (c Changes) amount(row int) int64 {
	return 10_000_000 + int64(mix(uint64(row))%1_000_000)*1000 + int64(c.Round%400)*2 + int64(c.Side)
}

// WriteUpdates writes the changes as CSV with the key and the amount, in the order of keys.
func (c Changes) WriteUpdates(f *os.File) error {
	out := bufio.NewWriterSize(f, 1<<16)
	line := []byte("id,amount\n")
	if _, err := out.Write(line); err != nil {
		return err
	}
	for i := range c.Count {
		row := c.row(i)
		line = append(strconv.AppendInt(line[:0], int64(ID(row)), 10), ',')
		line = append(appendAmount(line, c.amount(row)), '\n')
		if _, err := out.Write(line); err != nil {
			return err
		}
	}
	return out.Flush()
}

// WriteOps writes the changes as operations on a table, one transaction per line.
func (c Changes) WriteOps(w io.Writer, table string) error {
	out := bufio.NewWriterSize(w, 1<<16)
	step := coprime(c.Count)
	if c.InOrder {
		step = 1
	}
	var amount []byte
	for i := range c.Count {
		row := c.row(i * step % c.Count)
		amount = appendAmount(amount[:0], c.amount(row))
		if _, err := fmt.Fprintf(out, "{\"op\":\"put\",\"table\":%q,\"key\":\"%d\",\"fields\":{\"amount\":%s}}\n",
			table, ID(row), amount); err != nil {
			return err
		}
	}
	return out.Flush()
}
