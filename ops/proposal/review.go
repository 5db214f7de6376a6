package proposal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/remote"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/repo/words"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Request describes an action on a proposal.
type Request struct {
	Remote string // the remote that has the proposal; empty for this repository
	As     string // identity that signs; empty for the usual one
	Kind   Kind
	Number uint64 // 0 to open a new proposal
	Text   string
	Cell   Cell // the subject of a comment; Row is a key as a user would type it
	// Head is a prefix of the hash of the head that the signer has reviewed. If it is empty, the current head
	// is used; for a remote, as of the last fetch.
	Head string

	// The remaining fields are for opening a proposal. A status and RemoveComment also have a Title, and
	// Require an Into.

	From  ref.Name // empty for the checked-out branch, which a clone pushes first
	Into  ref.Name // empty for the remote's protected branch with the source's name, or else the main branch
	Title string   // empty for the message of the first commit
	// IsJob names the pushed branch after its first commit, since other jobs of the same identity may be
	// choosing a name at the same moment.
	IsJob bool `json:",omitempty"`
}

// Review signs an action on a proposal (an [Act]), has the repository or its remote accept the action, and
// returns the updated proposal. With a remote, it fetches afterwards. To propose the checked-out branch to a
// remote, it pushes the branch first; if the signer already has an open proposal for that branch, only the
// push happens. It returns the errors of Accept.
func (v Service) Review(ctx context.Context, req Request) (Proposal, error) {
	r := v.in
	signer, err := r.Signer(ctx, cmp.Or(req.As, r.Opts.Identity))
	if err != nil {
		return Proposal{}, err
	}
	act := Act{Kind: req.Kind, Number: req.Number, Title: req.Title, Text: req.Text, Cell: req.Cell, By: signer.Private.Public()}

	if req.Remote != "" {
		RestoreRequired(ctx, r, req.Remote)
	}

	var into ref.Name
	switch req.Kind {
	case Open:
		var isOpen bool
		if isOpen, err = v.completeOpenAct(ctx, req, &act); err == nil && isOpen {
			return v.reload(ctx, req.Remote, tableWaiting, rowkey.Text(string(act.From)))
		}
	case Require:
		err = v.completeRequireAct(ctx, req, &act)
	default:
		into, err = v.completeAct(ctx, req, &act)
	}
	if err == nil {
		err = act.check()
	}
	if err != nil {
		return Proposal{}, err
	}

	l, err := r.Ledger(ctx)
	if err != nil {
		return Proposal{}, err
	}
	act.TimeMillis = r.Now()
	act.sign(l.Directory.Lineage, signer.Private)
	if err := v.deliver(ctx, req.Remote, into, &act); err != nil {
		return Proposal{}, err
	}
	if req.Kind == Require {
		return Proposal{}, nil
	}
	id := act.id()
	return v.reload(ctx, req.Remote, tableSeen, rowkey.Bytes(id[:]))
}

// reload returns the proposal whose number is stored under the key k in an index table.
func (v Service) reload(ctx context.Context, remote, table string, k rowkey.Component) (Proposal, error) {
	at, err := originOf(ctx, v.in, remote)
	if err != nil {
		return Proposal{}, err
	}
	number, err := at.log.readNumber(ctx, table, k)
	if err != nil {
		return Proposal{}, err
	}
	p, err := at.readProposal(ctx, number)
	if err != nil {
		return Proposal{}, err
	}
	err = at.confirmApprovals(ctx, p)
	return p.Proposal, err
}

// folderError returns the error for a user who cannot seal a block in a shared folder, where no daemon does
// it for them.
func folderError() error {
	return plumbing.WithGrantHint("write",
		fmt.Errorf("%w: without a daemon, using proposals needs write access", plumbing.ErrNotPermitted))
}

// deliver submits a signed action on a proposal to the remote named to, and fetches the result. If to is
// empty, this repository accepts the action itself. into is the branch that a merge changes.
func (v Service) deliver(ctx context.Context, to string, into ref.Name, act *Act) error {
	if to == "" {
		_, err := Accept(ctx, v.in, act.submission())
		return err
	}

	inFolder := func(ctx context.Context, r *plumbing.Repository, s mempool.Submission) (mempool.SubmitResult, error) {
		out, err := Accept(ctx, r, s)
		if errors.Is(err, key.ErrNoKey) {
			err = folderError()
		}
		return out, err
	}
	if err := remote.Deliver(ctx, v.in, to, into, act.submission(), inFolder); err != nil {
		return err
	}
	if act.Kind == Open && v.fetchOwnAct(ctx, to) {
		return nil
	}
	if _, err := remote.Fetch(ctx, v.in, to, ""); err != nil {
		return hint.With(fmt.Errorf("the request succeeded on %s, but fetching the result failed: %w", to, err),
			"there is no need to repeat the request; run aergo fetch to see its result")
	}
	return nil
}

// fetchOwnAct fetches only the branch of proposals, and reports whether it has just one new block. The other
// branches, of which there may be thousands, then need not be fetched a second time.
func (v Service) fetchOwnAct(ctx context.Context, from string) bool {
	fetched, err := remote.Fetch(ctx, v.in, from, Branch)
	if err != nil {
		return false
	}
	head, err := v.in.Resolve(ctx, fetched.Branches[0].Head.String())
	return err == nil && head.Parent == fetched.Branches[0].Before
}

// completeAct completes act, a user's action on an existing proposal. It fills in the proposal's target
// branch and head, and resolves the cell that the action refers to, if any. It returns the branch that the
// action changes, if it is a merge.
func (v Service) completeAct(ctx context.Context, req Request, act *Act) (into ref.Name, _ error) {
	at, err := originOf(ctx, v.in, req.Remote)
	if err != nil {
		return "", err
	}
	p, err := at.readProposal(ctx, req.Number)
	if err != nil {
		return "", err
	}

	act.Target, act.Head = p.events[0].Target, p.Head
	if req.Kind == Reopen && p.State == IsClosed {
		source, err := at.requireBranch(ctx, p.From)
		if err != nil {
			return "", err
		}
		act.Head = source.Head
	}
	listed := v.in.CommitID(ctx, act.Head)
	isNamed := strings.HasPrefix(act.Head.String(), req.Head) || strings.HasPrefix(listed.String(), req.Head)
	if req.Head != "" && (len(req.Head) < minHeadDigits || !isNamed) {
		named := words.Clean(req.Head)
		if id, err := object.ParseHash(req.Head); err == nil { // as a page sends it
			named = v.in.CommitID(ctx, id).Short()
		}
		return "", refusedf(p.Number, "it is now at commit %s, not %s; review it again", listed.Short(), named)
	}

	if act.Cell.Table != "" {
		act.Cell, err = v.findCell(ctx, p, act.Cell)
	}
	if req.Kind == Merge {
		into = p.Into
	}
	return into, err
}

// minHeadDigits is the minimum length of Request.Head, so that it does not match another head by chance.
const minHeadDigits = 7

// findCell returns c with its row's key in the canonical form that pages use. The cell must exist at the
// proposal's head or at its base.
func (v Service) findCell(ctx context.Context, p *proposalState, c Cell) (Cell, error) {
	found, err := v.findCellAt(ctx, p.Head, c)
	if err == nil {
		return found, nil
	}
	if found, failed := v.findCellAt(ctx, p.Base, c); failed == nil {
		return found, nil
	}
	return c, err
}

func (v Service) findCellAt(ctx context.Context, block object.Hash, c Cell) (Cell, error) {
	if c.Row == "" {
		tables, err := query.Tables(ctx, v.in, block.String())
		if err == nil && !slices.ContainsFunc(tables, func(t query.Table) bool { return t.Name == c.Table }) {
			err = fmt.Errorf("%q: %w", c.Table, query.ErrNoTable)
		}
		return c, err
	}

	row, err := query.Of(v.in).Get(ctx, c.Table, c.Row, block.String())
	if err != nil {
		return c, err
	}
	if c.Field != "" && !slices.ContainsFunc(row.Fields, func(f value.Field) bool { return f.Name == c.Field }) {
		return c, fmt.Errorf("%w: the row has no field %q; omit the field to comment on the row", ErrBadAct, c.Field)
	}
	c.Row = keytext.Format(row.Key)
	return c, nil
}

// completeOpenAct fills in an [Act] that opens a proposal, and pushes the branch if necessary. isOpen reports
// whether the branch already has an open proposal.
func (v Service) completeOpenAct(ctx context.Context, req Request, act *Act) (isOpen bool, err error) {
	main, err := v.fetchMainBranch(ctx, req.Remote)
	if err != nil {
		return false, err
	}
	at, err := originOf(ctx, v.in, req.Remote)
	if err != nil {
		return false, err
	}

	source, err := at.findSource(ctx, req.From)
	if err != nil {
		return false, err
	}
	target, err := at.findTarget(ctx, req.Into, source.Name, main)
	if err != nil {
		return false, err
	}
	plan, err := at.planMerge(ctx, target.Head, source.Head)
	if err != nil {
		return false, err
	}
	if plan.UpToDate {
		return false, fmt.Errorf("propose: %w: %s already has all commits of %s", plumbing.ErrNothing, target.Name, source.Name)
	}

	act.Into, act.Target, act.From, act.Head = target.Name, target.ID, source.Name, source.Head
	act.Title = cmp.Or(act.Title, titleOf(plan))
	if err := act.check(); err != nil || req.Remote == "" || req.From != "" {
		return false, err
	}
	suffix := ""
	if req.IsJob && len(plan.Spans) > 0 {
		suffix = "+" + plan.Spans[0].Batch.ID.Short()
	}
	return at.push(ctx, source, target, main, suffix, act)
}

// fetchMainBranch fetches all branches of a remote, and returns the name of its main branch. If from is
// empty, it returns the main branch of this repository.
func (v Service) fetchMainBranch(ctx context.Context, from string) (ref.Name, error) {
	if from == "" {
		if _, err := v.in.Refs.Branch(ctx, plumbing.DefaultBranch); err == nil { // there may be thousands of others
			return plumbing.DefaultBranch, nil
		}
		branches, err := v.in.Refs.Branches(ctx)
		return plumbing.MainBranch(branches), err
	}
	fetched, err := remote.Fetch(ctx, v.in, from, "")
	return fetched.MainBranch, err
}

// findSource returns the named branch of the repository that holds the proposals. If name is empty, it
// returns the local checked-out branch.
func (o *origin) findSource(ctx context.Context, name ref.Name) (ref.Branch, error) {
	if name == "" {
		return o.repo.CurrentBranch(ctx)
	}
	return o.requireBranch(ctx, name)
}

// findTarget returns the target branch of a new proposal. See Request.Into for the default.
func (o *origin) findTarget(ctx context.Context, name, from, main ref.Name) (ref.Branch, error) {
	if name != "" {
		return o.requireBranch(ctx, name)
	}

	if o.remote != "" && !strings.Contains(string(from), "+") {
		if b, has, err := o.branch(ctx, from); err != nil || has && o.directory.ProtectionOf(b.ID) != nil {
			return b, err
		}
	}
	return o.requireBranch(ctx, main)
}

// titleOf returns a title for a proposal: the first line of the first batch message among the changes that
// the planned merge brings, cut to MaxTitleBytes.
func titleOf(plan *merge.Plan) string {
	for i := range plan.Spans {
		if title := strings.TrimSpace(words.Clean(words.FirstLine(plan.Spans[i].Batch.Message))); title != "" {
			return strings.ToValidUTF8(title[:min(len(title), MaxTitleBytes)], "")
		}
	}
	return "Changes"
}

// push pushes a branch of this clone to the remote, and sets act.From and act.Head accordingly. It goes to
// one of the signer's own branches, unless the remote has it already; but never to main, the remote's main
// branch. isOpen reports whether the branch there already has an open proposal.
func (o *origin) push(ctx context.Context, source, target ref.Branch, main ref.Name, suffix string, act *Act) (isOpen bool, err error) {
	who, err := o.findMember(act.By)
	if err != nil {
		return false, err
	}
	first := string(source.Name)
	if !who.OwnBranch(first) {
		first = who.Name + "+" + first + suffix
	}

	for n, isAccepted := 1, false; !isAccepted; n++ {
		act.From = ref.Name(first)
		if n > 1 {
			act.From += ref.Name("+" + strconv.Itoa(n))
		}
		if isAccepted, isOpen, err = o.acceptsPush(ctx, act.From, source, target); err != nil {
			return false, err
		}
	}
	if !isOpen && source.Name != main {
		takes, isProposed, err := o.takesOriginal(ctx, who, source, target)
		if err != nil {
			return false, err
		}
		if takes {
			act.From, isOpen = source.Name, isProposed
		}
	}

	pushed, err := remote.Push(ctx, o.repo, remote.PushRequest{Remote: string(o.remote), Branch: act.From})
	pushed.Rights.Note(o.repo, o.remote)
	if err == nil && pushed.Left != "" {
		err = fmt.Errorf("the push is waiting as %s: %w", pushed.Left, folderError())
	}
	act.Head = pushed.Block
	return isOpen, errors.Join(err, pushed.Behind)
}

// acceptsPush reports whether source may be pushed to the branch called name in the repository that holds the
// proposals. If that branch has an open proposal, source must continue it. Otherwise the branch must hold no
// unrelated transactions, which a new proposal would bring along.
func (o *origin) acceptsPush(ctx context.Context, name ref.Name, source, target ref.Branch) (fits, isOpen bool, err error) {
	number, err := o.log.readNumber(ctx, tableWaiting, rowkey.Text(string(name)))
	if err != nil {
		return false, false, err
	}
	isOpen = number > 0
	if isOpen {
		if p, err := o.readProposal(ctx, number); err != nil || p.State != IsOpen || p.Into != target.Name {
			return false, false, err
		}
	}
	b, has, err := o.branch(ctx, name)
	if err != nil || !has || isOpen && source.Name == name {
		return err == nil, isOpen, err
	}

	var brings [2]map[object.Hash]directory.Key // the batches of b that target and source lack
	for i, known := range [...]object.Hash{target.Head, source.Head} {
		brings[i], err = o.listBrought(ctx, known, b.Head)
		if plumbing.IsLacking(err) { // a shallow clone has its own commits in full
			return false, false, nil
		}
		if err != nil || len(brings[i]) == 0 {
			return err == nil, isOpen, err
		}
	}
	for batch := range brings[0] {
		if _, lacks := brings[1][batch]; isOpen && !lacks {
			return true, true, nil
		}
	}
	return false, false, nil
}
