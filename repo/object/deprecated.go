package object

// ExtensionGrounds is the name of ExtensionResolverBases up to aergo 0.3.
//
// Deprecated: use ExtensionResolverBases.
const ExtensionGrounds = ExtensionResolverBases
