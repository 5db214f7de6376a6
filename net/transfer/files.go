package transfer

import (
	"context"
	"slices"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// bring is the message that asks the server to store the contents of files. The server requests their objects
// as in a merge, and answers with a bringReply.
type bring struct {
	Branch ref.Name // the branch that the files are for; empty between nodes of a network
	Files  []object.FileRef
}

// bringReply reports whether all files have arrived.
type bringReply struct{ Failed refusal } // Code is empty on success

func (m *bring) fields(c *coder) {
	c.begin(numberBring, 3)
	c.optionalName(&m.Branch)
	c.List(&m.Files, maxFiles, func(f *object.FileRef) {
		c.Array(2)
		c.Field(f, object.AppendFileRef, (*object.Reader).FileRef)
	})
}

func (m *bringReply) fields(c *coder) {
	c.begin(numberBrought, 3)
	c.refusal(&m.Failed)
}

// TakeFiles implements repo.FileTaker.
func (c *Client) TakeFiles(ctx context.Context, from repo.Source, branch ref.Name, files []object.FileRef) error {
	for some := range slices.Chunk(files, maxFiles) {
		var out *bringReply
		err := c.withStream(ctx, func(w *wire) (err error) {
			addressed, err := c.sourceFor(w, from)
			if err != nil {
				return err
			}
			if err := w.send(&bring{branch, some}); err != nil {
				return err
			}
			out, err = expect[*bringReply](c.serveObjects(ctx, w, addressed, from))
			return err
		})
		if err == nil {
			err = out.Failed.failure()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// bring handles a client's request that the server store the contents of files. The client must have
// permission to write to the branch.
func (s *Server) bring(ctx context.Context, w *wire, r Repository, peer, name string, m *bring) error {
	if err := s.opts.Host.Allow(ctx, peer, name, Write, m.Branch); err != nil {
		return err
	}
	taker, ok := r.(repo.FileTaker)
	if !ok {
		return unexpected(m)
	}

	failed, err := s.takeFromClient(ctx, w, peer, name, func(ctx context.Context, from *pushedSource) error {
		return taker.TakeFiles(ctx, from, m.Branch, m.Files)
	})
	if err != nil {
		return err
	}

	return w.send(&bringReply{failed})
}

var _ repo.FileTaker = (*Client)(nil)
