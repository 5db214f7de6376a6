package object

// The names of these constants up to aergo 0.3.
const (
	// Deprecated: use ExtensionResolverBases.
	ExtensionGrounds = ExtensionResolverBases
)
