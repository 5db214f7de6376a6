package oplog

import "context"

// Mended is the name of RepairResult up to aergo 0.3.
//
// Deprecated: use RepairResult.
type Mended = RepairResult

// Mend calls Repair.
//
// Deprecated: use Repair.
func (l *Log) Mend(ctx context.Context) (*RepairResult, error) {
	return l.Repair(ctx)
}
