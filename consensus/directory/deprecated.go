package directory

// TellsContractsAs calls IsSameToContracts.
//
// Deprecated: use IsSameToContracts.
func (d *Directory) TellsContractsAs(other *Directory) bool {
	return d.IsSameToContracts(other)
}
