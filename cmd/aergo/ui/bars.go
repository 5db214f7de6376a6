package ui

import "sync"

// Bars shows the progress of long work, one phase after the other.
type Bars struct {
	streams *Streams
	mu      sync.Mutex
	phase   string
	total   uint64
	count   uint64
	bar     *Progress
}

// Bars returns the progress bars of these streams.
func (s *Streams) Bars() *Bars { return &Bars{streams: s} }

// Show updates the progress of a phase. total is 0 if it is unknown.
func (b *Bars) Show(phase string, done, total uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.bar == nil || phase != b.phase || total != b.total || done < b.count {
		if b.bar != nil {
			b.bar.Done()
		}
		b.phase, b.total, b.count = phase, total, 0
		b.bar = b.streams.Progress(phase, unitOf(phase), int64(total))
	}
	b.bar.Add(int64(done - b.count))
	b.count = done
}

func unitOf(phase string) Unit {
	switch phase {
	case "reading", "importing", "exporting", "inserting", "updating", "changing rows":
		return "rows"
	case "verifying", "importing commits":
		return "commits"
	case "merging", "committing", "replaying":
		return "changes"
	case "packing", "copying", "checking":
		return UnitBytes
	case "fetching files", "storing files":
		return "MiB"
	}
	return "objects"
}

// Done removes the current bar.
func (b *Bars) Done() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.bar != nil {
		b.bar.Done()
	}
}
