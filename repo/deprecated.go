package repo

// These are the names of the interfaces up to aergo 0.3.
type (
	// Deprecated: Use API.
	Door = API
	// Deprecated: Use Reader.
	Reading = Reader
	// Deprecated: Use Editor.
	Working = Editor
	// Deprecated: Use Rewriter.
	Reworking = Rewriter
	// Deprecated: Use Brancher.
	Branching = Brancher
	// Deprecated: Use Merger.
	Merging = Merger
	// Deprecated: Use ContractCaller.
	Contracting = ContractCaller
	// Deprecated: Use Administrator.
	Governing = Administrator
	// Deprecated: Use Prover.
	Proving = Prover
	// Deprecated: Use Syncer.
	Sharing = Syncer
	// Deprecated: Use BatchSubmitter.
	Submitting = BatchSubmitter
	// Deprecated: Use Maintainer.
	Caring = Maintainer
)
