package workbook

// SampleRows is the number of rows at the end of a table from which the style of a new row is inferred.
const SampleRows = 50

// Votes finds the most common value of a property among the cells of a column. The zero value is ready to
// use.
type Votes[T comparable] struct {
	counts map[T]int
	most   T
	all    int
}

// Add counts one vote for choice.
func (v *Votes[T]) Add(choice T) {
	if v.counts == nil {
		v.counts = map[T]int{}
	}
	v.all++
	v.counts[choice]++
	if v.counts[choice] >= v.counts[v.most] {
		v.most = choice
	}
}

// Most returns the choice with the most votes, and its count. In a tie, the choice that was voted for last
// wins.
func (v *Votes[T]) Most() (T, int) { return v.most, v.counts[v.most] }

// Common returns the choice with the most votes, and reports whether that choice is typical of a sample with
// the given number of rows. It is typical if more than half of the rows voted, and either the choice has
// several votes or there are at most two votes in all.
func (v *Votes[T]) Common(rows int) (T, bool) {
	return v.most, 2*v.all > rows && (v.counts[v.most] > 1 || v.all <= 2)
}
