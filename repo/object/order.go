package object

// OrderKind is the action that an order authorizes.
type OrderKind uint64

// The kinds of order.
const (
	OrderMerge  OrderKind = 0 // replay the transactions of Source that the branch lacks
	OrderPick   OrderKind = 1 // take the named transactions, wherever they come from
	OrderReplay OrderKind = 2 // try the named excluded transactions again
	OrderDrop   OrderKind = 3 // abandon the named excluded transactions
	orderKinds            = 4
)

var orderNames = [orderKinds]string{"merge", "pick", "replay", "drop"}

func (k OrderKind) String() string {
	if k < orderKinds {
		return orderNames[k]
	}
	return "unknown order"
}

// Mode says how a merge treats a transaction that conflicts with the target.
type Mode uint64

// The modes of a merge.
const (
	ModeExclude Mode = 0 // exclude the transaction, with the reason
	ModeOurs    Mode = 1 // exclude the transaction, because the target's value wins
	ModeTheirs  Mode = 2 // exclude the transaction, and force its effects by a batch of the signer's
	ModeResolve Mode = 3 // ask the branch's resolver
	modeCount        = 4
)

var modeNames = [modeCount]string{"exclude", "ours", "theirs", "resolve"}

func (m Mode) String() string {
	if m < modeCount {
		return modeNames[m]
	}
	return "unknown mode"
}

// Selection names consecutive transactions of a batch.
type Selection struct {
	Batch Hash
	First uint64
	Count uint64
}

// Order authorizes transactions to enter a branch to which their authors may not write. It is signed by an
// identity that may write to the branch.
type Order struct {
	Lineage    Hash
	Signer     Identity
	Kind       OrderKind
	Branch     Hash        // id of the target branch
	Source     Hash        // head of the source, for a merge; otherwise zero
	Items      []Selection // for pick, replay and drop; a merge names none
	Mode       Mode
	Message    string
	TimeMillis uint64
	Mark       Mark
	Expiry     uint64 // last height at which the order may enter the branch; 0 if it never expires
	Extensions []Extension
	Holds      []Hold // for a merge or replay; encoded as further items
}

// Encode returns the canonical encoding of o.
func (o *Order) Encode() []byte {
	out := appendRecord(nil, KindOrder, 12)
	out = AppendHash(out, o.Lineage)
	out = appendIdentity(out, o.Signer)
	out = AppendUint(out, uint64(o.Kind))
	out = AppendHash(out, o.Branch)
	out = AppendOptionalHash(out, o.Source)
	out = appendSelections(AppendArray(out, len(o.Items)+len(o.Holds)), o.Items)
	for i := range o.Holds {
		out = AppendHold(out, &o.Holds[i])
	}
	out = AppendUint(out, uint64(o.Mode))
	out = AppendText(out, o.Message)
	out = AppendUint(out, o.TimeMillis)
	out = appendMark(out, o.Mark)
	out = AppendUint(out, o.Expiry)
	return appendExtensions(out, o.Extensions)
}

// minSelectionBytes is the smallest encoded size of a [Selection].
const minSelectionBytes = 1 + 2 + HashSize + 2

// DecodeOrder reads the record of an order. An order to merge has a Source and no Items, which select
// transactions. Any other order has no Source, and has Items unless it is a replay with Holds.
func DecodeOrder(data []byte) (*Order, error) {
	r := NewReader(data)
	r.recordHeader(KindOrder, 12)
	o := &Order{
		Lineage: r.Hash(),
		Signer:  r.identity(),
		Kind:    OrderKind(r.UintMax(orderKinds - 1)),
		Branch:  r.Hash(),
		Source:  r.OptionalHash(),
	}
	r.orderItems(o)
	o.Mode = Mode(r.UintMax(modeCount - 1))
	o.Message = r.Text(MaxMessageBytes)
	o.TimeMillis = r.Uint()
	o.Mark = r.mark()
	o.Expiry = r.Uint()
	o.Extensions = r.extensions()
	if err := r.finish(KindOrder); err != nil {
		return nil, err
	}
	return o, nil
}

// orderItems reads the selections of an order, and then its holds.
func (r *Reader) orderItems(o *Order) {
	n := r.sizedArray(MaxOrderItems, minSelectionBytes)
	isMerge := o.Kind == OrderMerge
	for i := 0; i < n && r.err == nil; i++ {
		switch fields := r.Array(holdFields); {
		case fields == holdFields && (isMerge || o.Kind == OrderReplay):
			o.Holds = append(o.Holds, r.hold())
		case fields == selectionFields && o.Holds == nil:
			o.Items = append(o.Items, r.selection(i))
		default:
			r.Fail("item %d has %d fields", i, fields)
		}
	}
	if r.err == nil && (isMerge && o.Items != nil || !isMerge && n == 0 || isMerge == o.Source.IsZero()) {
		r.Fail("%s order with %d items and source %q", o.Kind, n, o.Source.Short())
	}
}

const selectionFields = 3

func appendSelections(out []byte, items []Selection) []byte {
	for _, s := range items {
		out = AppendHash(AppendArray(out, selectionFields), s.Batch)
		out = AppendUint(AppendUint(out, s.First), s.Count)
	}
	return out
}

// selection reads the fields of item i.
func (r *Reader) selection(i int) Selection {
	s := Selection{Batch: r.Hash(), First: r.UintMax(MaxBatchItems), Count: r.UintMax(MaxBatchItems)}
	if s.Count == 0 {
		r.Fail("item %d selects nothing", i)
	}
	if s.First+s.Count > MaxBatchItems {
		r.Fail("item %d goes beyond %d transactions", i, uint64(MaxBatchItems))
	}
	return s
}
