package ref

import "context"

// Mend calls Repair.
//
// Deprecated: use Repair.
func (s *Store) Mend(ctx context.Context) (repaired, removed []string, err error) {
	return s.Repair(ctx)
}
