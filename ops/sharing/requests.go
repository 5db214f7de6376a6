package sharing

import (
	"cmp"
	"context"
	"encoding/base32"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/admin"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Without a host, nothing can check a secret link. So a newcomer leaves a request with their key in the
// shared copy. Anyone who can write there can leave one under any name, or replace another's. The code is
// what makes it safe: it depends on the name and the key, and the newcomer tells it to the owner in some
// other way.

const (
	requestsFolder            = "requests"
	requestDomain  key.Domain = "aergo/request/v1"

	// MaxRequests limits the requests that wait in a shared copy.
	MaxRequests     = 100
	maxRequestBytes = 1 << 10
	requestLifetime = 30 * 24 * time.Hour
)

// Request asks the owner of a shared copy for access with a key.
type Request struct {
	Name string     `json:"name"`
	Key  key.Public `json:"key"`
	Time time.Time  `json:"time"`
	Code string     `json:"code"`
	// IsKnown says that a person of that name has access, so that the key is that of another computer.
	// WasRemoved says that such a person has had access.
	IsKnown    bool `json:"known"`
	WasRemoved bool `json:"removed"`
}

// Asker says in a few words who has asked.
func (r Request) Asker() string {
	switch {
	case r.IsKnown:
		return "another computer of " + r.Name
	case r.WasRemoved:
		return r.Name + ", who was removed"
	}
	return r.Name
}

// requestFile is a request as it is stored, under its key in hex.
type requestFile struct {
	Name      string     `json:"name"`
	Key       key.Public `json:"key"`
	Time      time.Time  `json:"time"`
	Signature []byte     `json:"signature"` // of the name, so that nobody can ask for another's key
}

func requestPath(k key.Public) string { return path.Join(requestsFolder, k.String()) }

// codeOf returns 60 bits of a hash, too many to search for another key with the same code, in Crockford's
// base 32, which has no letters that look alike.
func codeOf(lineage object.Hash, name string, k key.Public) string {
	sum := object.Sum(slices.Concat([]byte(requestDomain), lineage[:], k[:], []byte(name)))
	text := base32.NewEncoding("0123456789ABCDEFGHJKMNPQRSTVWXYZ").EncodeToString(sum[:10])
	return text[:4] + "-" + text[4:8] + "-" + text[8:12]
}

// foldCode returns the form in which codes are compared.
func foldCode(code string) string {
	return strings.NewReplacer("-", "", " ", "", "O", "0", "I", "1", "L", "1").Replace(strings.ToUpper(code))
}

// TakesRequests reports whether the shared copy is in a folder or an object store, and not on a host.
func (p *People) TakesRequests() bool { return p.folder != nil && p.folder.Capabilities().ManyUsers }

// CheckTakesRequests returns an error unless [People.TakesRequests] holds, which the other methods for
// requests need.
func (p *People) CheckTakesRequests() error {
	if p.TakesRequests() {
		return nil
	}
	return hint.With(fmt.Errorf("%w: %s is not a shared folder", ErrUnfit, p.Address), "its owner can share it: aergo share FOLDER")
}

// NameOf returns the name of the person who has the key k, or "" if there is none. A further computer of the
// owner is the owner's.
func (p *People) NameOf(k key.Public) string {
	record, _ := p.directory.Record(k)
	if k == p.Owner.Key || slices.Contains(p.directory.Holders(record.Identity), p.Owner.Name) {
		return p.Owner.Name
	}
	return record.Identity
}

// Knows reports whether the shared copy has, or has had, a person with the key k.
func (p *People) Knows(k key.Public) bool {
	_, isListed := p.directory.Record(k)
	return isListed || k == p.Owner.Key
}

// Requests returns the requests that wait for the owner, oldest first. It passes over files that are no valid
// requests.
func (p *People) Requests() ([]Request, error) {
	names, err := durable.Names(p.folder.FS, requestsFolder)
	if err != nil {
		return nil, plumbing.Ignore(err, fs.ErrNotExist)
	}

	var all []Request
	for _, name := range names {
		req, ok, err := p.readRequest(path.Join(requestsFolder, name))
		if err != nil {
			return nil, err
		}
		if ok {
			all = append(all, req)
		}
	}
	slices.SortFunc(all, func(a, b Request) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Code, b.Code)) })
	return all, nil
}

// readRequest reads a file, and reports whether it is a request that still waits.
func (p *People) readRequest(name string) (_ Request, ok bool, err error) {
	text, err := durable.ReadFile(p.folder.FS, name, maxRequestBytes)
	if err != nil {
		return Request{}, false, plumbing.Ignore(plumbing.Ignore(err, fs.ErrNotExist), crypt.ErrSegment)
	}
	var f requestFile
	if json.Unmarshal(text, &f) != nil || name != requestPath(f.Key) || !f.isSigned(p.Lineage) {
		return Request{}, false, nil
	}
	if p.Knows(f.Key) || p.folder.Opts.Clock().Sub(f.Time) > requestLifetime {
		return Request{}, false, nil
	}
	return p.describe(f), true, nil
}

func (f requestFile) isSigned(lineage object.Hash) bool {
	signature, err := key.SignatureFromBytes(f.Signature)
	return err == nil && directory.CheckIdentity(f.Name) == nil &&
		key.Verify(f.Key, requestDomain, lineage, object.Sum([]byte(f.Name)), signature) == nil
}

func (p *People) describe(f requestFile) Request {
	req := Request{Name: f.Name, Key: f.Key, Time: f.Time, Code: codeOf(p.Lineage, f.Name, f.Key)}
	if name := admin.FindName(p.directory, f.Name); name != "" {
		known := p.directory.Identity(name)
		req.Name, req.WasRemoved = name, known != nil && known.Key == directory.Key{}
		req.IsKnown = !req.WasRemoved
	}
	return req
}

// Ask leaves a request for the key private under a name. It replaces an earlier request for that key.
func (p *People) Ask(ctx context.Context, name string, private key.Private) (Request, error) {
	if err := directory.CheckIdentity(name); err != nil {
		return Request{}, hint.With(err, "use letters, digits and . _ - in your name")
	}
	k, now := private.Public(), p.folder.Opts.Clock().UTC().Truncate(time.Second)
	if record, ok := p.directory.Record(k); ok && record.State != directory.Current {
		return Request{}, hint.With(fmt.Errorf("%w: this computer's key is %s, and cannot be used again", plumbing.ErrNotPermitted, record.State),
			"set AERGO_IDENTITY to a new name, clone again, and ask from there")
	}
	if p.Knows(k) {
		return Request{}, hint.With(fmt.Errorf("%w: %s has let this computer in already", plumbing.ErrNothing, p.Owner.Name),
			"aergo share lists what everyone may do")
	}

	signature := private.Sign(requestDomain, p.Lineage, object.Sum([]byte(name)))
	f := requestFile{name, k, now, signature[:]}
	text, err := json.Marshal(f)
	if err != nil {
		return Request{}, err
	}
	return p.describe(f), p.changeRequests(ctx, k, func(others int) error {
		if others >= MaxRequests {
			return hint.With(fmt.Errorf("%w: %d requests are waiting already", plumbing.ErrTooLarge, others),
				"ask "+p.Owner.Name+" to accept or decline them")
		}
		files := p.folder.FS
		if err := errors.Join(files.MkdirAll(requestsFolder, 0o777), durable.Folder(files, ".")); err != nil {
			return err
		}
		return durable.Replace(files, requestPath(k), text, 0o666)
	})
}

// changeRequests removes the request of the key k and the files that no longer wait. It then calls fn with
// the number of the other requests.
func (p *People) changeRequests(ctx context.Context, k key.Public, fn func(others int) error) error {
	return plumbing.Batch(ctx, p.folder.FS, func() error { return p.replaceRequests(ctx, k, fn) }) // it reads only files
}

func (p *People) replaceRequests(ctx context.Context, k key.Public, fn func(others int) error) error {
	unlock, err := p.folder.Acquire(ctx)
	if err != nil {
		return err
	}
	defer unlock()

	return p.folder.Atomically(ctx, func() error {
		names, err := durable.Names(p.folder.FS, requestsFolder)
		if err := plumbing.Ignore(err, fs.ErrNotExist); err != nil {
			return err
		}
		others := 0
		for _, name := range names {
			name = path.Join(requestsFolder, name)
			req, waits, err := p.readRequest(name)
			if err != nil {
				return err
			}
			if waits && req.Key != k {
				others++
			} else if err := p.folder.FS.Remove(name); err != nil {
				return err
			}
		}
		return fn(others)
	})
}

// FindRequest returns the waiting request that has a code. The error wraps directory.ErrUnknown if there is
// none.
func (p *People) FindRequest(code string) (Request, error) {
	all, err := p.Requests()
	if err != nil {
		return Request{}, err
	}
	i := slices.IndexFunc(all, func(r Request) bool { return foldCode(r.Code) == foldCode(code) })
	if i < 0 {
		return Request{}, hint.With(problem.Mark(fmt.Errorf("no request has the code %.20q", code), directory.ErrUnknown),
			"have them read the code to you again; if it still differs, the request is not theirs")
	}
	return all[i], nil
}

// Accept lets the key of a request in. With the permission None, a person who has access keeps theirs, and
// any other may write. It returns the errors of admin.ChangeDirectory.
func (p *People) Accept(ctx context.Context, req Request, may directory.Permission) (admin.DirectoryChangeResult, error) {
	e := admin.Enroll(p.directory, req.Name, req.Key, false)
	changes, message := e.Granting(cmp.Or(may, directory.Write)), "Let "+req.Name+" in"
	if req.IsKnown && (req.Name == p.Owner.Name || p.directory.Identity(req.Name) != nil) {
		message = "Let another computer of " + req.Name + " in"
		if may == directory.None {
			changes = e.Changes
		}
	}
	out, err := p.applyChanges(ctx, message, changes...)
	if err == nil {
		_ = p.removeRequest(ctx, req.Key) // the request of a known key no longer counts
	}
	return out, err
}

// Decline removes a request. Only the owner and the holder of its key may.
func (p *People) Decline(ctx context.Context, req Request, by key.Public) error {
	if by != p.Owner.Key && by != req.Key {
		return p.errNotOwner()
	}
	return p.removeRequest(ctx, req.Key)
}

func (p *People) removeRequest(ctx context.Context, k key.Public) error {
	return p.changeRequests(ctx, k, func(int) error { return durable.Folder(p.folder.FS, requestsFolder) })
}
