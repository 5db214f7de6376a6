package branch

import (
	"aergo/branch/chain"
	"aergo/repo/key"
)

// Fault is a stable error code. It names the rule that a block, or an object that came with it, breaks.
type Fault = chain.Fault

// FaultOf returns the outermost [Fault] that err wraps, or "" if there is none. A Fault is the code of a
// validation rule that was broken.
func FaultOf(err error) Fault { return chain.FaultOf(err) }

// The faults for which a block is rejected because of its header.
const (
	FaultExtension         Fault = "extension"
	FaultExtensionForm     Fault = "extension-form"
	FaultEdition           Fault = "edition"
	FaultLater             Fault = "later-edition"
	FaultLineage           Fault = "lineage"
	FaultReserved          Fault = "reserved"
	FaultResolver          Fault = "resolver"
	FaultHeight            Fault = "height"
	FaultTime              Fault = "time"
	FaultAbsorbedTime      Fault = "absorbed-time"
	FaultAbsorbedDirectory Fault = "absorbed-directory"
	FaultParent            Fault = "parent"
	FaultProducer          Fault = "producer"
	FaultDelegates         Fault = "delegates"
	FaultNextDelegates     Fault = "next-delegates"
	FaultCitation          Fault = "citation"
	FaultCitationBack      Fault = "citation-back"
	FaultSeal              Fault = chain.FaultSeal
	FaultFounding          Fault = "founding"
	FaultResolverBases     Fault = "grounds"
)

// Faults of the results that a header claims.
const (
	FaultStateRoot   Fault = "state-root"
	FaultAccountRoot Fault = "account-root"
	FaultReceipts    Fault = "receipts"
	FaultUndecided   Fault = "undecided"
	FaultLogic       Fault = "merge-logic"
	FaultSource      Fault = "source"
	FaultSteps       Fault = "steps"
)

// Faults of a block's transaction tree.
const (
	FaultTree          Fault = "tree"
	FaultTreeLength    Fault = "tree-length"
	FaultTreeStage     Fault = "tree-stage"
	FaultTreeConflict  Fault = "tree-hides-conflict"
	FaultTreeCut       Fault = "tree-cut"
	FaultTreeCutFailed Fault = "tree-cut-value"
)

// Faults of the access lists that a block publishes.
const (
	FaultAccess        Fault = "access"
	FaultAccessOutside Fault = "access-outside"
	FaultAccessRecord  Fault = chain.FaultAccessRecord
)

// The reasons for which a block is invalid because of its entries, the records of its batches and their
// verdicts.
const (
	FaultEntrySplit      Fault = "entry-split"
	FaultEntryForm       Fault = "entry-form"
	FaultNoTransaction   Fault = chain.FaultNoTransaction
	FaultTwice           Fault = "twice"
	FaultDecided         Fault = "already-decided"
	FaultNotExcluded     Fault = "not-excluded"
	FaultVerdict         Fault = "verdict"
	FaultVerdictOrder    Fault = "verdict-order"
	FaultVerdictSource   Fault = "verdict-source"
	FaultExclusion       Fault = "exclusion-reason"
	FaultInherited       Fault = "inherited"
	FaultInheritedReason Fault = "inherited-reason"
	FaultInheritedBlock  Fault = "inherited-block"
	FaultRevoked         Fault = "revoked"
)

// Faults of orders (object.Order), the signed records that authorize a merge, pick, replay or drop.
const (
	FaultOrderTwice     Fault = "order-twice"
	FaultOrderSource    Fault = "order-second-source"
	FaultOrderMissing   Fault = "order-missing"
	FaultOrderAbsorbed  Fault = "order-absorbed"
	FaultOrderExtension Fault = "order-extension"
	FaultOrderLineage   Fault = "order-lineage"
	FaultOrderBranch    Fault = "order-branch"
	FaultOrderDirectory Fault = "order-directory"
	FaultOrderSigner    Fault = "order-signer"
	FaultOrderExpired   Fault = "order-expired"
	FaultOrderMode      Fault = "order-mode"
	FaultOrderWindow    Fault = "order-window"
	FaultOrderMark      Fault = "order-mark"
	FaultOrderItems     Fault = "order-items"
	FaultOrderHold      Fault = "order-hold"
	FaultOrderSize      Fault = "order-size"
	FaultOrderSeal      Fault = "order-signature"
)

// The faults for which a block is rejected because of one of its batches.
const (
	FaultBatchLineage   Fault = "batch-lineage"
	FaultBatchExtension Fault = "batch-extension"
	FaultBatchMark      Fault = "batch-mark"
	FaultBatchExpired   Fault = "batch-expired"
	FaultBatchScope     Fault = "batch-scope"
	FaultBatchWindow    Fault = "batch-window"
	FaultBatchElsewhere Fault = "batch-mark-branch"
	FaultBatchAuthor    Fault = "batch-author"
	FaultBatchSize      Fault = "batch-size"
	FaultSystem         Fault = "system"
	FaultBatchSeal      Fault = "batch-signature"
	FaultChunk          Fault = "chunk"
	FaultChunkCount     Fault = chain.FaultChunkCount
)

// Faults of blocks of a Directory.
const (
	FaultDirectoryForm     Fault = "directory-form"
	FaultDirectoryProducer Fault = "directory-producer"
	FaultDirectorySize     Fault = "directory-size"
	FaultDirectoryScope    Fault = "directory-scope"
	FaultDirectoryAuthor   Fault = "directory-author"
	FaultDirectoryConflict Fault = "directory-conflict"
	FaultDirectoryRows     Fault = "directory-rows"
	FaultDirectoryRule     Fault = "directory-rule"
	FaultGenesis           Fault = "genesis"
)

// Faults of objects received from another repository.
const (
	FaultKind        Fault = "kind"
	FaultHash        Fault = "hash"
	FaultMissing     Fault = "missing"
	FaultHeader      Fault = chain.FaultHeader
	FaultBody        Fault = chain.FaultBody
	FaultOrder       Fault = chain.FaultOrder
	FaultBatch       Fault = chain.FaultBatch
	FaultChunkRecord Fault = chain.FaultChunkRecord
	FaultTreeRecord  Fault = chain.FaultTreeRecord
	FaultNode        Fault = "node-record"
	FaultPieces      Fault = "pieces"
	FaultTag         Fault = "tag"
	FaultTagSeal     Fault = "tag-signature"
	FaultTagRecord   Fault = "tag-record"
	FaultReceipt     Fault = "receipt"
	FaultReceiptSeal Fault = "receipt-signature"
)

// SignatureFault returns the [Fault] to report for a bad signature on the kind of object that d stands for,
// such as a batch or a tag.
func SignatureFault(d key.Domain) Fault {
	switch d {
	case key.DomainBatch:
		return FaultBatchSeal
	case key.DomainOrder:
		return FaultOrderSeal
	case key.DomainTag:
		return FaultTagSeal
	case key.DomainPoolReceipt:
		return FaultReceiptSeal
	}
	return FaultSeal
}
