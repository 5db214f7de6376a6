package transfer

import (
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// refs is the reply to a [list] request. It holds a repository's branches and tags.
type refs struct{ repo.RemoteRefs }

func (m *refs) size() int { return 7 }

func (m *refs) append(b []byte) []byte { return m.appendTo(appendHead(b, m, numberRefs)) }

func (m *refs) appendTo(b []byte) []byte {
	b = object.AppendHash(b, m.Directory)
	b = object.AppendHash(b, m.Lineage)
	b = object.AppendText(b, string(m.Head.Branch))
	b = object.AppendText(b, string(m.Head.Tag))
	b = object.AppendArray(b, len(m.Branches))
	for _, x := range m.Branches {
		b = appendBranch(b, x)
	}
	return appendTags(b, m.Tags)
}

func (m *refs) read(r *object.Reader) {
	m.Directory, m.Lineage = r.Hash(), r.Hash()
	m.Head.Branch = readOptionalName(r)
	if m.Head.Branch == "" {
		m.Head.Tag = readName(r)
	} else if r.Text(0) != "" {
		return
	}
	for n := r.Array(maxRefs); n > 0 && r.Err() == nil; n-- {
		m.Branches = append(m.Branches, readBranch(r))
	}
	m.Tags = readTags(r)
}

// versionPruned is the first protocol version in which a shallow repository can state which history it lacks,
// through prunedRefs and lackingSeal.
const versionPruned = 9

// maxBoundary is the maximum number of blocks in the boundary at which a shallow repository's history is cut
// off.
const maxBoundary = 1 << 13

// prunedRefs is the message that answers a list request for a shallow repository, whose history is cut off at
// Boundary.
type prunedRefs struct{ refs }

func (m *prunedRefs) size() int { return 8 }

func (m *prunedRefs) append(b []byte) []byte {
	return appendHashes(m.appendTo(appendHead(b, m, numberPrunedRefs)), m.Boundary)
}

func (m *prunedRefs) read(r *object.Reader) {
	m.refs.read(r)
	m.Boundary = readHashes(r, maxBoundary)
	if len(m.Boundary) == 0 {
		r.Fail("empty boundary")
	}
}

// refsMessage returns the response to a request to list the refs, in the form that the given version of the
// protocol uses.
func refsMessage(request message, version uint64, all repo.RemoteRefs) message {
	m := refs{refsFor(version, all)}
	if _, ok := request.(*describe); ok {
		return &description{m}
	}
	if version >= versionPruned && len(all.Boundary) > 0 {
		return &prunedRefs{m}
	}
	return &m
}

// versionDescribe is the first protocol version in which a repository states the defaults that its clones
// inherit.
const versionDescribe = 11

// describe is like [list], but is answered by a description. It is a request of its own, because a client
// that creates a repository learns the server's version in no other way.
type describe struct{}

func (m *describe) size() int              { return 1 }
func (m *describe) append(b []byte) []byte { return appendHead(b, m, numberDescribe) }
func (m *describe) read(*object.Reader)    {}

// description holds a repository's refs, its boundary if it has one, and its defaults for Postgres clients.
type description struct{ refs }

func (m *description) size() int { return 10 }

func (m *description) append(b []byte) []byte {
	b = appendHashes(m.appendTo(appendHead(b, m, numberDescription)), m.Boundary)
	return object.AppendText(object.AppendText(b, m.Isolation), m.MixedDialect)
}

func (m *description) read(r *object.Reader) {
	m.refs.read(r)
	if boundary := readHashes(r, maxBoundary); len(boundary) > 0 {
		m.Boundary = boundary
	}
	m.Isolation, m.MixedDialect = r.Text(maxCodeBytes), r.Text(maxCodeBytes)
}

// refsRequest returns the request for the other side's refs in the given version of the protocol.
func refsRequest(version uint64) message {
	if version >= versionDescribe {
		return &describe{}
	}
	return &list{}
}

// expectRefs returns the refs in the answer to a refsRequest.
func expectRefs(m message, err error) (*refs, error) {
	switch m := m.(type) {
	case *prunedRefs:
		return &m.refs, nil
	case *description:
		return &m.refs, nil
	}
	return expect[*refs](m, err)
}

func appendBranch(b []byte, x ref.Branch) []byte {
	b = object.AppendArray(b, 7)
	b = object.AppendText(b, string(x.Name))
	b = object.AppendHash(b, x.ID)
	b = object.AppendHash(b, x.Root)
	b = object.AppendHash(b, x.Head)
	b = object.AppendUint(b, x.Nonce)
	b = object.AppendText(b, string(x.Parent))
	return object.AppendHash(b, x.Logic)
}

func readBranch(r *object.Reader) ref.Branch {
	r.ArrayOf(7)
	return ref.Branch{
		Name: readName(r), ID: r.Hash(), Root: r.Hash(), Head: r.Hash(), Nonce: r.Uint(), Parent: readOptionalName(r), Logic: r.Hash(),
	}
}

func appendTags(b []byte, tags []ref.Tag) []byte {
	b = object.AppendArray(b, len(tags))
	for _, t := range tags {
		b = object.AppendText(object.AppendArray(b, 3), string(t.Name))
		b = object.AppendHash(object.AppendHash(b, t.Object), t.Block)
	}
	return b
}

func readTags(r *object.Reader) []ref.Tag {
	var tags []ref.Tag
	for n := r.Array(maxRefs); n > 0 && r.Err() == nil; n-- {
		r.ArrayOf(3)
		tags = append(tags, ref.Tag{Name: readName(r), Object: r.Hash(), Block: r.Hash()})
	}
	return tags
}

// readName reads a name and refuses one that is not safe.
func readName(r *object.Reader) ref.Name {
	n := readOptionalName(r)
	if n == "" {
		r.Fail("%v", n.Check())
	}
	return n
}

func readOptionalName(r *object.Reader) ref.Name {
	n := ref.Name(r.Text(ref.NameMaxBytes))
	if n == "" || r.Err() != nil {
		return ""
	}
	if err := n.Check(); err != nil {
		r.Fail("%v", err)
	}
	return n
}
