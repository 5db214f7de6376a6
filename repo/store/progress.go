package store

import "context"

type progressKey struct{}

// WithProgress returns a context under which Disk.Compact and Disk.Fsck call report with the bytes of packs
// read so far, and the total.
func WithProgress(ctx context.Context, report func(done, total int64)) context.Context {
	return context.WithValue(ctx, progressKey{}, report)
}

// meter reports the progress of a pass over several packs.
type meter struct {
	report func(done, total int64) // nil if progress was not requested
	before int64                   // bytes of the packs that are finished
	total  int64
}

func newMeter(ctx context.Context) *meter {
	report, _ := ctx.Value(progressKey{}).(func(done, total int64))
	return &meter{report: report}
}

// reach reports that the current pack has been read up to an offset.
func (m *meter) reach(offset int64) {
	if m.report != nil {
		m.report(min(m.before+offset, m.total), m.total)
	}
}
