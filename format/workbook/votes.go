package workbook

// SampleRows is how many of a table's last rows show what a new one is to be like.
const SampleRows = 50

// Votes finds what most cells of a column have in common. The zero value has none.
type Votes[T comparable] struct {
	counts map[T]int
	most   T
	all    int
}

// Add counts one.
func (v *Votes[T]) Add(choice T) {
	if v.counts == nil {
		v.counts = map[T]int{}
	}
	v.all++
	if v.counts[choice]++; v.counts[choice] >= v.counts[v.most] {
		v.most = choice
	}
}

// Most returns the choice with most votes, of several the one that has had the latest, and how many it has.
func (v *Votes[T]) Most() (T, int) { return v.most, v.counts[v.most] }

// Common returns the choice that is the rule among so many rows: most rows have voted, and it is no single
// case among many.
func (v *Votes[T]) Common(rows int) (T, bool) {
	return v.most, 2*v.all > rows && (v.counts[v.most] > 1 || v.all <= 2)
}
