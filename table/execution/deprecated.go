package execution

// Told calls Output.
//
// Deprecated: use Output.
func (o *Outcome) Told() *CallOutput { return o.Output() }
