package repo

// Programs written for earlier releases use these names.
type (
	// Door is the name of API up to aergo 0.3.
	Door = API
	// Reading is the name of Reader up to aergo 0.3.
	Reading = Reader
	// Working is the name of Editor up to aergo 0.3.
	Working = Editor
	// Reworking is the name of Rewriter up to aergo 0.3.
	Reworking = Rewriter
	// Branching is the name of Brancher up to aergo 0.3.
	Branching = Brancher
	// Merging is the name of Merger up to aergo 0.3.
	Merging = Merger
	// Contracting is the name of ContractCaller up to aergo 0.3.
	Contracting = ContractCaller
	// Governing is the name of Administrator up to aergo 0.3.
	Governing = Administrator
	// Proving is the name of Prover up to aergo 0.3.
	Proving = Prover
	// Sharing is the name of Syncer up to aergo 0.3.
	Sharing = Syncer
	// Submitting is the name of BatchSubmitter up to aergo 0.3.
	Submitting = BatchSubmitter
	// Caring is the name of Maintainer up to aergo 0.3.
	Caring = Maintainer
)
