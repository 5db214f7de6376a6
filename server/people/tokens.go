package people

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"aergo/repo/durable"
	"aergo/repo/key"
)

// DefaultTokenDays is the maximum age of a token, unless the daemon sets another.
const DefaultTokenDays = 365

// limitFile stores the daemon's token limit, so that commands apply the same limit.
const limitFile = "token-limit.json"

// Parent identifies the token that was used to add another token or a machine's key. The added token or key
// becomes invalid when its Parent does.
type Parent struct {
	Person string `json:"person"`
	Token  string `json:"token"` // the token's ID
}

// tokenLimit is the maximum age of tokens.
type tokenLimit struct {
	Days  int       `json:"days"`  // 0 for no limit
	Since time.Time `json:"since"` // when a limit was first set; older tokens age from then on
}

func (r *Registry) tokenLimit() tokenLimit {
	if known := r.limit.Load(); known != nil {
		return *known
	}

	var l tokenLimit
	if text, err := os.ReadFile(filepath.Join(r.folder, limitFile)); err != nil || json.Unmarshal(text, &l) != nil {
		l = tokenLimit{DefaultTokenDays, r.now()}
	}
	r.limit.CompareAndSwap(nil, &l)
	return l
}

// LimitTokens sets the maximum age of all tokens; 0 means no limit. The limit applies in this process even if
// it cannot be stored.
func (r *Registry) LimitTokens(days int) error {
	l := r.tokenLimit()
	if l.Days == 0 && days > 0 {
		l.Since = r.now()
	}
	l.Days = days
	r.limit.Store(&l)

	text, err := json.Marshal(l)
	if stored, _ := os.ReadFile(filepath.Join(r.folder, limitFile)); err != nil || slices.Equal(stored, text) {
		return err
	}
	if err := os.MkdirAll(r.folder, 0o700); err != nil {
		return err
	}
	return durable.Replace(durable.Disk(r.folder), limitFile, text, 0o600)
}

// IsTooOld reports whether a token that was created at made has reached the maximum age. The zero time means
// that the creation time is unknown.
func (r *Registry) IsTooOld(made time.Time) bool {
	l := r.tokenLimit()
	if made.Before(l.Since) {
		made = l.Since
	}
	return l.Days > 0 && !r.now().Before(made.AddDate(0, 0, l.Days))
}

func (t Token) isExpired(now time.Time) bool { return !t.Until.IsZero() && !now.Before(t.Until) }

func (p *Person) unexpiredTokens(now time.Time) []Token {
	return without(p.Tokens, func(t Token) bool { return t.isExpired(now) })
}

// hasEnded reports whether a person's token has been removed, has expired, or has lost its [Parent] (see
// isOrphan). Suspending a person does not end their tokens.
func (r *Registry) hasEnded(s *state, p *Person, id string) bool {
	at := p.tokenIndex(id)
	return at < 0 || p.Tokens[at].isExpired(r.now()) || r.IsTooOld(p.Tokens[at].Added) || r.isOrphan(s, p, p.Tokens[at].Parent)
}

// isOrphan reports whether a key or token of p has lost its [Parent], the token with which it was added. That
// is the case if the parent has ended, or if the parent's owner has lost the right to add keys and tokens for
// p. A parent is older than its child, so the recursion ends.
func (r *Registry) isOrphan(s *state, p *Person, parent Parent) bool {
	if parent == (Parent{}) {
		return false
	}
	maker := s.person(parent.Person)
	return maker == nil || maker.Name != p.Name && !maker.In(Admins) || r.hasEnded(s, maker, parent.Token)
}

// ByToken returns the person whose valid token this is, or nil.
func (r *Registry) ByToken(token string) (*Person, error) {
	hash := HashToken(token)
	return viewState(r, func(s *state) *Person {
		ref := s.tokens[hash]
		if p := s.person(ref.Person); p != nil && p.IsActive() && !r.hasEnded(s, p, ref.Token) {
			return p
		}
		return nil
	})
}

// TokenID returns the name by which a token is listed, which is no secret.
func TokenID(token string) string { return HashToken(token)[:tokenIDDigits] }

// OwnerOfToken returns the name of the person who has or had a token, or "" if there is none.
func (r *Registry) OwnerOfToken(token string) string {
	name, _ := viewState(r, func(s *state) string { return s.tokens[HashToken(token)].Person }) // "" after an error
	return name
}

// TokenOfKey returns the token, valid or not, from which a key is derived, or else the zero Parent. It does
// not read new journal entries.
func (r *Registry) TokenOfKey(k key.Public) Parent {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.state.ofTokens[k]
}

// EnrollToken returns the key with which the holder of p's token signs ([key.OfToken]). The first call makes
// it one of p's keys, which ends with the token. A key that was removed stays removed.
func (r *Registry) EnrollToken(ctx context.Context, p *Person, token string) (key.Public, error) {
	private, err := key.OfToken(token)
	if err != nil {
		return key.Public{}, err
	}
	k := private.Public()
	if r.TokenOfKey(k).Person == p.Name {
		return k, nil
	}

	_, err = r.writeAll(ctx, p.Name, func() ([]Entry, error) {
		if r.TokenOfKey(k).Person == p.Name { // a parallel job was faster
			return nil, nil
		}
		e := Entry{Verb: AddKey, Person: p.Name, Key: k, Token: TokenID(token), Label: "of the token " + TokenID(token)}
		if err := r.inherit(&e, token); err != nil {
			return nil, err
		}
		return []Entry{e}, r.checkKeyUnused(k, "")
	})
	return k, err
}

// RemoveOrphans removes the keys and tokens that have lost their [Parent], the token with which they were
// added. ByToken rejects such a token even before its removal, but such a key stays valid until it is
// removed.
func (r *Registry) RemoveOrphans(ctx context.Context) error {
	find := func() ([]Entry, error) { return viewState(r, r.findOrphans) }
	if found, err := find(); err != nil || len(found) == 0 {
		return err
	}
	_, err := r.writeAll(ctx, "host", find)
	return err
}

func (r *Registry) findOrphans(s *state) (removals []Entry) {
	const why = "the token that added it has ended, or lost its rights"
	for name := range s.children {
		p := s.person(name)
		for _, t := range p.Tokens {
			if r.isOrphan(s, p, t.Parent) {
				removals = append(removals, Entry{Verb: RemoveToken, Person: name, Token: t.ID, Label: why})
			}
		}
		for _, m := range p.Machines {
			if r.isOrphan(s, p, m.Parent) {
				removals = append(removals, Entry{Verb: RemoveKey, Person: name, Key: m.Key, Token: s.ofTokens[m.Key].Token, Label: why})
			}
		}
	}
	return removals
}

// inherit records token, the token that authorized the request, as the parent of the new key or token in e.
// It also makes the new key or token expire no later than its parent. It does nothing if token is empty.
func (r *Registry) inherit(e *Entry, token string) error {
	if token == "" {
		return nil
	}
	maker, err := r.ByToken(token)
	if err != nil {
		return err
	}
	if maker == nil {
		return errForeignToken()
	}

	e.Parent = Parent{maker.Name, TokenID(token)}
	e.Until = earlier(e.Until, maker.Tokens[maker.tokenIndex(e.Parent.Token)].Until)
	return nil
}

// earlier returns the earlier of two expiry times. The zero time means no expiry.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
