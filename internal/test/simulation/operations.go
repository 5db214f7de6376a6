package simulation

import "slices"

// family is the operations of one feature. Each has a file of its own.
type family struct {
	operations []operation
	isCommon   bool         // every plan uses it
	setup      func(*actor) // if not nil, prepares the tables that it needs, before the first commit
}

// operation is something that a person can do, in one command or in several.
type operation struct {
	name   string
	weight int               // how often it is drawn, compared with other operations
	play   func(*actor) bool // reports whether it was carried out
}

// families returns every operation that the simulation knows.
func families() []family {
	return []family{
		editFamily(), exchangeFamily(), decisionFamily(),
		rowFamily(), listFamily(), bankFamily(), schemaFamily(), referenceFamily(),
		workingFileFamily(), strayFileFamily(), takeOverFamily(), sheetFamily(), storedFileFamily(), layoutFamily(),
		rewriteFamily(), stashFamily(), revertFamily(), branchFamily(),
		peerFamily(), cloneFamily(), proposalFamily(), daemonFamily(),
		maintenanceFamily(), upgradeFamily(), eraseFamily(), crashFamily(), rivalFamily(),
		registryFamily(), formulaFamily(), workbookFamily(), uploadFamily(), definitionFamily(),
		encryptionFamily(), pruneFamily(), privateFileFamily(),
	}
}

func operationsByName(families []family) map[string]operation {
	all := map[string]operation{}
	for _, f := range families {
		for _, op := range f.operations {
			all[op.name] = op
		}
	}
	return all
}

// lotsOf returns the name of each operation as often as its weight says.
func lotsOf(operations []operation) (lots []string) {
	for _, op := range operations {
		lots = append(lots, slices.Repeat([]string{op.name}, op.weight)...)
	}
	return lots
}
