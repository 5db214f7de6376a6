package transfer

import (
	"context"

	"aergo/ops/exchange"
	"aergo/repo/ref"
)

// linkNote is the message that announces that another ledger follows a branch. It is answered by a linkReply.
type linkNote struct{ Branch ref.Name }

// linkReply is the server's answer to a [linkNote], which announces that another ledger follows a branch. The
// [exchange.Role] in the reply says where the blocks of the server's repository come from.
type linkReply struct{ Role exchange.Role }

func (m *linkNote) fields(c *coder) {
	c.begin(numberLink, 2)
	c.name(&m.Branch)
}

func (m *linkReply) fields(c *coder) {
	c.begin(numberLinked, 2)
	c.UintMax(&m.Role, exchange.RoleClone)
}

// NoteLink implements exchange.Linkable.
func (c *Client) NoteLink(ctx context.Context, branch ref.Name) (role exchange.Role, err error) {
	err = c.withStream(ctx, func(w *wire) error {
		answer, err := call[*linkReply](w, &linkNote{branch})
		if err == nil {
			role = answer.Role
		}
		return err
	})
	return role, err
}

// noteLink handles a [linkNote] message, by recording in the repository that another ledger follows one of
// its branches.
func (s *Server) noteLink(ctx context.Context, w *wire, r Repository, m *linkNote) (err error) {
	var answer linkReply
	if to, ok := r.(exchange.Linkable); ok {
		if answer.Role, err = to.NoteLink(ctx, m.Branch); err != nil {
			return err
		}
	}
	return w.send(&answer)
}

var _ exchange.Linkable = (*Client)(nil)
