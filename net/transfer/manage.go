package transfer

import (
	"context"
	"errors"

	"aergo/internal/hint"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/ref"
)

// Values of manage.Action.
const (
	deleteBranch = iota
	deleteBranchAnyway
	renameBranch
	deleteRepository
	renameRepository
)

// manage is the message that requests the deletion or renaming of a branch or of the repository. It is
// answered by a manageReply.
type manage struct {
	Action  uint64
	Branch  ref.Name // empty for the repository
	NewName string   // empty for a deletion
}

func (m *manage) fields(c *coder) {
	c.begin(numberManage, 4)
	c.UintMax(&m.Action, renameRepository)
	c.optionalName(&m.Branch)
	c.Text(&m.NewName, maxPathBytes)
	renames := m.Action == renameBranch || m.Action == renameRepository
	c.check((m.Branch != "") == (m.Action <= renameBranch) && (m.NewName != "") == renames, "names that do not fit action %d", m.Action)
}

// manageReply is the response to a [manage] message. It holds the deleted or renamed branch, or the reason
// for a failure.
type manageReply struct {
	Failed refusal
	Branch ref.Branch
}

func (m *manageReply) fields(c *coder) {
	c.begin(numberManaged, 4)
	c.refusal(&m.Failed)
	if c.optional(m.Branch.Name != "") {
		c.branch(&m.Branch)
	}
}

// Manager is a Repository that supports deleting and renaming its branches and itself. It checks the
// permissions of the conversation's peer.
type Manager interface {
	exchange.BranchEditor
	// DeleteRepository deletes the repository permanently.
	DeleteRepository(ctx context.Context) error
	// RenameRepository gives the repository another name on its host.
	RenameRepository(ctx context.Context, name string) error
}

// EditBranch implements Manager.
func (c *Client) EditBranch(ctx context.Context, req repo.BranchEdit) (ref.Branch, error) {
	m := &manage{Action: deleteBranch, Branch: req.Branch, NewName: string(req.NewName)}
	switch {
	case req.NewName != "":
		m.Action = renameBranch
	case req.Force:
		m.Action = deleteBranchAnyway
	}
	return c.manage(ctx, m)
}

// DeleteRepository implements Manager.
func (c *Client) DeleteRepository(ctx context.Context) error {
	_, err := c.manage(ctx, &manage{Action: deleteRepository})
	return err
}

// RenameRepository implements Manager.
func (c *Client) RenameRepository(ctx context.Context, name string) error {
	if err := CheckRepository(name); err != nil {
		return err
	}
	_, err := c.manage(ctx, &manage{Action: renameRepository, NewName: name})
	return err
}

// manage sends a request, and never repeats it. If the connection is lost, the request may have been carried
// out, and the name may by then refer to another branch or repository.
func (c *Client) manage(ctx context.Context, m *manage) (ref.Branch, error) {
	var out *manageReply
	var cut error
	err := c.withStream(ctx, func(w *wire) (err error) {
		if cut != nil {
			return nil
		}
		if err = w.send(m); err == nil {
			out, err = await[*manageReply](w)
		}
		cut = err
		return err
	})
	if errors.Is(cut, ErrCut) {
		return ref.Branch{}, hint.With(cut, "the remote may have made the change; check with aergo fetch before you try again")
	}
	if err != nil {
		return ref.Branch{}, err
	}
	return out.Branch, out.Failed.failure()
}

// manage carries out a request.
func (s *Server) manage(ctx context.Context, w *wire, r Repository, m *manage) error {
	manager, ok := r.(Manager)
	if !ok {
		return unexpected(m)
	}

	var answer manageReply
	err := keepWaiting(ctx, w, func(ctx context.Context) (err error) {
		switch m.Action {
		case deleteRepository:
			return manager.DeleteRepository(ctx)
		case renameRepository:
			return manager.RenameRepository(ctx, m.NewName)
		}
		req := repo.BranchEdit{Branch: m.Branch, NewName: ref.Name(m.NewName), Force: m.Action == deleteBranchAnyway}
		answer.Branch, err = manager.EditBranch(ctx, req)
		return err
	})
	if err != nil {
		answer = manageReply{Failed: refusalOf(err)}
	}
	return w.send(&answer)
}

var _ Manager = (*Client)(nil)
