package pgtable

// IsBatchJoin reports whether RunEncoded would begin in batches.
func (p *Plan) IsBatchJoin() (bool, error) {
	join, err := p.planBatchJoin(nil)
	if join != nil {
		join.First.Stop()
	}
	return join != nil, err
}
