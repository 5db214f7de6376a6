// Package editions lists the behaviours that differ between editions.
//
// An edition is a version of the rules by which blocks are made and executed. A block is always executed by
// its own edition, so a newer program never changes the meaning of an older block. Code that depends on the
// edition asks for a behaviour by name, and does not compare numbers:
//
//	if editions.Of(edition).LongValues {
//
// Only code that executes or reads stored blocks needs to ask. Code that makes commits can rely on every
// behaviour of [OldestWritten]. The row of a released edition never changes.
package editions

// The editions that this program knows.
const (
	Edition0 = iota // the rules of aergo 0.1
	Edition1
	Edition2
	Edition3
	Edition4

	Latest = Edition4

	// OldestWritten is the oldest edition in which commits are made. A repository of an earlier edition is
	// read, verified and copied, and must be upgraded before it changes.
	OldestWritten = Edition4
)

// Rules holds one switch for each behaviour that some editions have and others lack. The switches are grouped
// by the edition that introduces them.
type Rules struct {
	fromEdition1
	fromEdition2
	fromEdition3
	fromEdition4
}

// table holds the [Rules] of each edition: those of the edition before it, and those that it introduces.
var table = [Latest + 1]Rules{
	Edition0: {},
	Edition1: {fromEdition1: allOfEdition1},
	Edition2: {fromEdition1: allOfEdition1, fromEdition2: allOfEdition2},
	Edition3: {fromEdition1: allOfEdition1, fromEdition2: allOfEdition2, fromEdition3: allOfEdition3},
	Edition4: {fromEdition1: allOfEdition1, fromEdition2: allOfEdition2, fromEdition3: allOfEdition3, fromEdition4: allOfEdition4},
}

// Of returns the rules of an edition. An edition after Latest gets the rules of Latest: callers that must not
// work with an unknown edition check for it first, as branch.EditionOf does.
func Of(edition uint64) Rules {
	return table[min(edition, Latest)]
}

type fromEdition1 struct {
	// The following switches concern blocks and repositories.

	// NamedInHeader is set if a block states its edition in a header extension. aergo 0.1 cannot read such
	// blocks, so a repository that holds one needs a newer format version.
	NamedInHeader bool
	// BatchExtensions lets a batch state that it refers to long values, which are stored outside their rows,
	// and that a merge created it.
	BatchExtensions bool

	// The following rules concern tables.

	// LongValues stores large values outside their row, and raises the limits on a row's size and on the
	// number of fields in an operation.
	LongValues bool
	// ScalarsInText lets a text column accept numbers and booleans.
	ScalarsInText bool
	// IncrementsNull lets an increment treat NULL as zero, instead of failing.
	IncrementsNull bool
	// SchemaDependencies makes a transaction run alone if its access list was derived from a schema that an
	// earlier transaction of the same block may change.
	SchemaDependencies bool
	// TableRules lets a schema hold rules that its rows must satisfy.
	TableRules bool

	// The following features concern merges.

	// ComparesStates makes a merge compare the states of both sides with the state that they have in common.
	// Without it, a merge only replays the source's transactions on the target.
	ComparesStates bool
	// RecordsConflicts keeps the unresolved conflicts of a branch in its state.
	RecordsConflicts bool
	// RevisitsExclusions lets a merge apply a transaction that the target branch has excluded before.
	RevisitsExclusions bool
	// LogicLanguages lets a branch's merge logic name its language. Without it, the language is SQLite's.
	LogicLanguages bool
}

var allOfEdition1 = fromEdition1{
	NamedInHeader:      true,
	BatchExtensions:    true,
	LongValues:         true,
	ScalarsInText:      true,
	IncrementsNull:     true,
	SchemaDependencies: true,
	TableRules:         true,
	ComparesStates:     true,
	RecordsConflicts:   true,
	RevisitsExclusions: true,
	LogicLanguages:     true,
}

type fromEdition2 struct {
	// The following switches concern blocks and repositories.

	// NeedsUpgrade is set if a repository adopts the edition by an upgrade, or by its network's vote.
	// Repositories moved to the other editions without one.
	NeedsUpgrade bool
	// AccessLists lets a block publish the rows that its calls touched, so that validators can run the calls
	// in parallel.
	AccessLists bool

	// The following rules concern tables.

	// MixedTransactions lets one transaction change both tables with rules and tables without.
	MixedTransactions bool
	// ExtendedTypes adds date and counter columns, and lets a column with an inferred type hold text that
	// does not fit the type.
	ExtendedTypes bool
	// Indexes lets a schema declare indexes.
	Indexes bool

	// The following features concern merges.

	// CellMerge merges rows cell by cell, as package cellmerge specifies. A conflicting cell lists the
	// competing values, and the header of a merge block records how far back in the history the merge has
	// read.
	CellMerge bool
	// RetriesWaiting makes every merge retry the transactions that wait because of a conflict, even if the
	// source has no new blocks.
	RetriesWaiting bool
	// Proposals enables proposals to merge a branch, with their reviews.
	Proposals bool

	// The following features concern contracts.

	// BlockTime lets a call see the height and time of its block, and refuses a call that was signed later.
	BlockTime bool
	// StepLimits lets the Directory limit the steps that a call and a block may take.
	StepLimits bool
	// ContractLanguages lets a contract name its language, and store its source in packed form.
	ContractLanguages bool
	// GuardedContracts protects the table of contracts. No function may write to it. A contract can be marked
	// as closed, so that only an administrator may change it, and a fast-forward merge cannot bypass that
	// restriction.
	GuardedContracts bool
	// CautiousPrediction affects how the accesses of a program in the first version of AERGOSQL are
	// predicted: the prediction does not assume that a query finds a row. Prediction for the second version
	// never assumes that.
	CautiousPrediction bool
	// BuiltinContracts adds the contracts that are written in Go, such as the one that keeps links to other
	// ledgers, and reserves their tables.
	BuiltinContracts bool
	// Handovers lets rows of a table move to another ledger, and keeps a schema change from bringing them
	// back.
	Handovers bool

	// The following features concern the Directory.

	// PermanentNames ties the name of an identity to its first holder. The name gets another key only by a
	// key rotation or as an additional key, and contracts identify a caller by that name, whichever key
	// signs.
	PermanentNames bool
	// AdditionalKeys lets a client have several keys, including one that a host keeps for it.
	AdditionalKeys bool
	// FollowsUpstream lets a clone's Directory adopt names and limits from the Directory that it was forked
	// from.
	FollowsUpstream bool
	// Amendments lets delegates change their network's settings by vote, and adds more consensus engines.
	Amendments bool
	// ProtectedBranches lets the Directory require approvals for merges into a branch.
	ProtectedBranches bool
	// WritersSeal lets every client who may write to all branches seal blocks, unless a network runs the
	// repository. Without it, only the owner and delegates seal.
	WritersSeal bool
}

var allOfEdition2 = fromEdition2{
	NeedsUpgrade:       true,
	AccessLists:        true,
	MixedTransactions:  true,
	ExtendedTypes:      true,
	Indexes:            true,
	CellMerge:          true,
	RetriesWaiting:     true,
	Proposals:          true,
	BlockTime:          true,
	StepLimits:         true,
	ContractLanguages:  true,
	GuardedContracts:   true,
	CautiousPrediction: true,
	BuiltinContracts:   true,
	Handovers:          true,
	PermanentNames:     true,
	AdditionalKeys:     true,
	FollowsUpstream:    true,
	Amendments:         true,
	ProtectedBranches:  true,
	WritersSeal:        true,
}

type fromEdition3 struct {
	// The following rules concern tables.

	// PrivateFiles lets a file name its readers. No block depends on it, but programs that know only earlier
	// editions cannot fetch such a file.
	PrivateFiles bool
	// SchemaNotes lets a schema hold texts that execution ignores, such as comments and the types of SQL.
	SchemaNotes bool

	// The following features concern merges.

	// CountsConflicts stores in the state how many transactions are involved in unresolved conflicts.
	CountsConflicts bool
	// IndexesWaiting concerns transactions that wait, unapplied, because of a conflict. If a state has or had
	// many of them, it gets an index that finds them by row. A merge may also ignore the waiting transactions
	// that its source does not know.
	IndexesWaiting bool
	// Shortcuts links every 16th block to earlier blocks of its chain, so that a merge can skip history.
	Shortcuts bool
	// ListsOpaqueRows makes a block list its rows in its header if it increments a value, deletes a row or
	// resolves a conflict. A merge that concerns only other rows can then skip the block.
	ListsOpaqueRows bool
	// PlainDeletions lets a merge delete a row that the target has not changed without reading the target's
	// commits.
	PlainDeletions bool
	// RivalRows makes two different rows that were created under one key a conflict between whole rows.
	RivalRows bool
	// MarkedReverts lets a revert name the transaction whose additions, such as increments, it takes back. If
	// two branches revert the same transaction, their merge then counts only one of the reverts.
	MarkedReverts bool
	// WritesAfterCalls applies to a put into a table that contracts also write. A merge keeps the put in its
	// order relative to the contract calls, or else leaves it waiting, unapplied. The revert of a call merges
	// like a call.
	WritesAfterCalls bool
	// ListMoves makes a merge of lists recognize elements that have moved.
	ListMoves bool
	// LogicByName stores merge logic under its branch's name as well, so that the copies of the branch in
	// other repositories have it.
	LogicByName bool
	// SchemaCells stores a column's name, type, counter flag and existence as separate cells of the schema.
	// It also lets a merge record a conflict in such a cell if one side's change of the cell clashes with the
	// other side's rows or definitions.
	SchemaCells bool
	// DerivedResults resolves a merge conflict between the result of a workbook's formula and another value
	// in favour of the other value.
	DerivedResults bool
	// KeepsCalls makes a merge keep the effects of a call that the target has and the source lacks.
	KeepsCalls bool
	// KeepsUnseenWrites applies when the target of a merge has written to a row and deleted it, while a
	// source with contract calls has created the row again without having seen these writes. The merge then
	// keeps the target's writes.
	KeepsUnseenWrites bool
	// KeepsJoins applies when a user resolves a conflict by choosing a value that a merge had combined from
	// several writes. In a later merge, the chosen value is then not overridden by another write, if that
	// write's author had not seen all of the combined writes.
	KeepsJoins bool

	// The following features concern contracts.

	// KeepsEthereumFailures keeps an Ethereum transaction that failed on the source of a merge from running
	// again on the target.
	KeepsEthereumFailures bool
	// BankQueries answers all queries of CosmWasm's bank module. Without it, only the queries for one balance
	// and for the supply are answered.
	BankQueries bool
	// RevisedGrammar lets a function of AERGOSQL 2 list in a USES clause all that it may reach. It also keeps
	// comments out of the text of a CHECK, and corrects two faults of the parser.
	RevisedGrammar bool
	// CallsByName adds the built-in contract through which a contract calls a function that it names at run
	// time.
	CallsByName bool
	// SystemCalls lets a network call functions of its governing contract in batches of its own (system
	// batches), and so charge fees.
	SystemCalls bool

	// Links to other ledgers.

	// CompleteQuotes adds proofs that cover a whole range of keys of another ledger. It also refuses a search
	// among rows that were copied (quoted) from that ledger, unless such a proof covers the search.
	CompleteQuotes bool
	// ContinuousHeads makes a link refuse a block of the other ledger unless that block and the block that
	// the link has recorded lie on the same chain.
	ContinuousHeads bool
	// SignedRows lets a link accept rows that the owner or the delegates have signed, in place of a Merkle
	// proof.
	SignedRows bool
	// GuardedReferences refuses a new reference to a row that was copied (quoted) from another ledger, if a
	// contract function would not be allowed to read that row.
	GuardedReferences bool
	// GuardedSplits refuses to rely on a proof that rows are absent from another ledger, if that ledger may
	// have moved them to a third ledger.
	GuardedSplits bool
	// GuardedRoutes stops a link that is routed through other links as soon as one of these other links is
	// frozen (suspended until an administrator resumes it).
	GuardedRoutes bool
	// LinksTrustWriters lets a link trust not only the other ledger's owner, but also the writers whom that
	// ledger's Directory allows to sign blocks. The link also trusts the block at which it was added.
	LinksTrustWriters bool
	// WitnessedChains adds links to Ethereum chains, and lets Bitcoin's witnesses state which outputs are
	// unspent.
	WitnessedChains bool

	// The following features concern the Directory.

	// LaterAdministrators makes a clone count the administrators that its origin has appointed, or has given
	// a new key, since the clone was made.
	LaterAdministrators bool
	// SeatedVoters changes who votes on a network's settings: the delegates that the governing contract has
	// chosen, instead of the candidates with the most votes in the Directory.
	SeatedVoters bool
	// CountsHolders makes an identity that a program uses, together with all people who can sign as that
	// identity, count as a single person when approvals are counted.
	CountsHolders bool
	// FoundingFiles lets a new ledger be set up from a founding file. The Directory holds that file and lists
	// the storage volumes, block headers may have extra fields, a new network may have a governing contract,
	// and that contract limits the other contracts.
	FoundingFiles bool
	// LargeNetworks lets a network have up to 128 delegates instead of 64, and lets links follow it.
	LargeNetworks bool
}

var allOfEdition3 = fromEdition3{
	PrivateFiles:          true,
	SchemaNotes:           true,
	CountsConflicts:       true,
	IndexesWaiting:        true,
	Shortcuts:             true,
	ListsOpaqueRows:       true,
	PlainDeletions:        true,
	RivalRows:             true,
	MarkedReverts:         true,
	WritesAfterCalls:      true,
	ListMoves:             true,
	LogicByName:           true,
	SchemaCells:           true,
	DerivedResults:        true,
	KeepsCalls:            true,
	KeepsUnseenWrites:     true,
	KeepsJoins:            true,
	KeepsEthereumFailures: true,
	BankQueries:           true,
	RevisedGrammar:        true,
	CallsByName:           true,
	SystemCalls:           true,
	CompleteQuotes:        true,
	ContinuousHeads:       true,
	SignedRows:            true,
	GuardedReferences:     true,
	GuardedSplits:         true,
	GuardedRoutes:         true,
	LinksTrustWriters:     true,
	WitnessedChains:       true,
	LaterAdministrators:   true,
	SeatedVoters:          true,
	CountsHolders:         true,
	FoundingFiles:         true,
	LargeNetworks:         true,
}

type fromEdition4 struct {
	// Holds lets an order to merge or replay list transactions that the block leaves out; see object.Hold.
	Holds bool
	// NotedFills makes a merge give rows the value that a new column began with, and not its present default.
	NotedFills bool
	// WholeRowCuts lets a cut of the transaction tree claim a row that every change writes as a whole, such
	// as a balance under a CHECK.
	WholeRowCuts bool
	// ErasableCuts lets an erasure remove a transaction tree whose cuts hold copies of rows.
	ErasableCuts bool
	// ReservedTables lets a call with a USES clause run beside the transactions of other tables, even if its
	// rows cannot be predicted.
	ReservedTables bool
}

var allOfEdition4 = fromEdition4{
	Holds:          true,
	NotedFills:     true,
	WholeRowCuts:   true,
	ErasableCuts:   true,
	ReservedTables: true,
}
