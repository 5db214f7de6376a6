package oplog

import "context"

// The names of these types up to aergo 0.3.
type (
	// Deprecated: use RepairResult.
	Mended = RepairResult
)

// Mend calls Repair.
//
// Deprecated: use Repair.
func (l *Log) Mend(ctx context.Context) (*RepairResult, error) {
	return l.Repair(ctx)
}
