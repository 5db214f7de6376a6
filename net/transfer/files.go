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

func (m *bring) size() int { return 3 }
func (m *bring) append(b []byte) []byte {
	b = object.AppendText(appendHead(b, m, numberBring), string(m.Branch))
	b = object.AppendArray(b, len(m.Files))
	for _, f := range m.Files {
		b = object.AppendFileRef(object.AppendArray(b, 2), f)
	}
	return b
}

func (m *bring) read(r *object.Reader) {
	m.Branch = readOptionalName(r)
	for n := r.Array(maxFiles); n > 0 && r.Err() == nil; n-- {
		r.ArrayOf(2)
		m.Files = append(m.Files, r.FileRef())
	}
}

func (m *bringReply) size() int { return 3 }
func (m *bringReply) append(b []byte) []byte {
	return m.Failed.appendTo(appendHead(b, m, numberBrought))
}
func (m *bringReply) read(r *object.Reader) { m.Failed.read(r) }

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
