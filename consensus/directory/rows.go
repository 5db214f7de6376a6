package directory

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// The tables of a Directory.
const (
	tableIdentities = "identities"
	tableKeys       = "keys"
	tableGrants     = "grants"
	tableSettings   = "settings"
	tableTokens     = "tokens"
	tableCandidates = "candidates"
	tableVotes      = "votes"
	tableNames      = "names"
)

// Limits of a Directory.
const (
	MaxIdentities   = 1 << 16
	MaxGrants       = 1 << 16
	maxKeys         = 1 << 18
	maxRoles        = 64
	maxAddresses    = 16
	maxAddressBytes = 256
	maxPatternBytes = 128
	fieldKey        = "key"
	fieldKind       = "kind"
	fieldRoles      = "roles"
	fieldAddresses  = "addresses"
	fieldSince      = "since"
	fieldUntil      = "until"
	fieldIdentity   = "identity"
	fieldState      = "state"
	fieldChanged    = "changed"
	fieldReplaces   = "replaces"
	fieldKept       = "kept"
	fieldMay        = "may"
	fieldValue      = "value"
	fieldAmount     = "amount"
	fieldAnchor     = "anchor"
	fieldResigned   = "resigned"
	fieldStake      = "stake"
	fieldFor        = "for"
	fieldLineage    = "lineage"
)

// newView returns an empty view to which rows can be added.
func newView() View {
	return View{
		settings: map[string]uint64{}, tokens: map[string]uint64{}, candidates: map[string]*Candidate{}, votes: map[string]*Vote{},
	}
}

// ReadView reads the rows of a state. The error wraps ErrInvalid if they do not form a valid Directory.
func ReadView(ctx context.Context, tree state.Tree) (View, error) {
	return readView(ctx, tree, newView())
}

// ViewAfter is like ReadView for another state of d's chain, but decodes only the people who differ. It keeps
// its last result, since a block is validated and then loaded.
func (d *Directory) ViewAfter(ctx context.Context, tree state.Tree) (View, error) {
	if d.root.IsZero() {
		return ReadView(ctx, tree)
	}
	if next := d.next.Load(); next != nil && next.root == tree.Root() {
		return *next, nil
	}
	old, new, err := ReadDifference(ctx, state.New(tree.Reader(), d.root), tree)
	if err != nil { // the nodes of d may be missing, and only a full read can judge the state
		return ReadView(ctx, tree)
	}

	v := newView()
	v.people, v.base, v.changed = d.replace(&old.people, &new.people), d.root, keysOf(&old, &new)
	isTooLarge := v.identities.len() > MaxIdentities || v.keys.len() > maxKeys || v.grants.len() > MaxGrants
	isWrong := func(name string) bool { return v.checkPerson(name) != nil }
	if isTooLarge || slices.ContainsFunc(slices.Concat(old.listNames(), new.listNames()), isWrong) {
		return ReadView(ctx, tree) // for its error
	}
	if v, err = readView(ctx, tree, v); err == nil {
		d.next.Store(&v)
	}
	return v, err
}

// isOfPeople reports whether a table has rows for each person.
func isOfPeople(name string) bool {
	return name == tableIdentities || name == tableKeys || name == tableGrants
}

// readView adds the rows of a state to v, and checks the result. If v has a base, its people are complete
// and checked.
func readView(ctx context.Context, tree state.Tree, v View) (View, error) {
	v.root = tree.Root()
	c := tree.Cursor(ctx)
	for ok := c.Seek(nil); ok; {
		if _, name, _, err := rowkey.Split(c.Key()); err == nil && !v.base.IsZero() && isOfPeople(name) {
			ok = c.Seek(rowkey.PrefixEnd(rowkey.TablePrefix(name)))
			continue
		}
		if err := v.readEntry(c.Key(), c.Value()); err != nil {
			return View{}, err
		}
		ok = c.Next()
	}
	if err := c.Err(); err != nil {
		return View{}, err
	}
	if err := v.check(); err != nil {
		return View{}, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return v, nil
}

func (v *View) readEntry(stateKey, data []byte) error {
	kind, name, tuple, err := rowkey.Split(stateKey)
	if err != nil || kind != rowkey.KindRow {
		return fmt.Errorf("%w: it contains an entry that is not a row", ErrInvalid)
	}
	comps, err := rowkey.Decode(tuple)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if err := v.readRow(name, comps, row{data}); err != nil {
		return fmt.Errorf("%w: table %s: %w", ErrInvalid, name, err)
	}
	return nil
}

func (v *View) readRow(name string, comps []rowkey.Component, r row) error {
	switch name {
	case tableIdentities:
		return v.readIdentityRow(comps, r)
	case tableKeys:
		return v.readKeyRow(comps, r)
	case tableGrants:
		return v.readGrantRow(comps, r)
	case tableSettings:
		return v.readSettingRow(comps, r)
	case tableTokens:
		return v.readTokensRow(comps, r)
	case tableCandidates:
		return v.readCandidateRow(comps, r)
	case tableVotes:
		return v.readVoteRow(comps, r)
	case TableProtections:
		return v.readProtectionRow(comps, r)
	case tableNames:
		return v.readNameRow(comps, r)
	case tableFounding:
		return v.readFoundingRow(comps, r)
	case tableVolumes:
		return v.readVolumeRow(comps, r)
	case TableAmendments, TableBallots, tableEnactments:
		return v.amendmentRows.add(name, comps, r)
	}
	return fmt.Errorf("a Directory has no such table")
}

func (v *View) readIdentityRow(comps []rowkey.Component, r row) error {
	name, err := textKey(comps, 1)
	if err != nil {
		return err
	}
	i := &Identity{Name: name[0]}
	if CheckIdentity(i.Name) != nil {
		return fmt.Errorf("%q is not a valid identity name", i.Name)
	}
	fields := r.fields()
	i.Kind = Kind(fields.text(fieldKind))
	if k := fields.bytes(fieldKey); len(k) == len(i.Key) {
		i.Key = Key(k)
	} else if len(k) != 0 {
		return fmt.Errorf("identity %s: its key has %d bytes", i.Name, len(k))
	}
	i.Roles, i.Addresses = fields.list(fieldRoles), fields.list(fieldAddresses)
	i.Since, i.Until = fields.uint(fieldSince), fields.uint(fieldUntil)
	if err := fields.end(); err != nil {
		return fmt.Errorf("identity %s: %w", i.Name, err)
	}
	switch {
	case i.Kind != Client && i.Kind != Server:
		return fmt.Errorf("identity %s: unknown kind %q", i.Name, i.Kind)
	case len(i.Roles) > maxRoles || len(i.Addresses) > maxAddresses:
		return fmt.Errorf("identity %s: too many roles or addresses", i.Name)
	case v.identities.len() >= MaxIdentities:
		return fmt.Errorf("more than %d identities", MaxIdentities)
	}
	for _, role := range i.Roles {
		if CheckIdentity(role) != nil {
			return fmt.Errorf("identity %s: %q is not a valid role name", i.Name, role)
		}
	}
	for _, a := range i.Addresses {
		if !isAddress(a) {
			return fmt.Errorf("identity %s: %q is not a valid address", i.Name, a)
		}
	}
	v.addIdentity(i)
	return nil
}

func isAddress(a string) bool {
	return a != "" && len(a) <= maxAddressBytes && !strings.ContainsFunc(a, unicode.IsControl)
}

func (v *View) readKeyRow(comps []rowkey.Component, r row) error {
	if len(comps) != 1 {
		return fmt.Errorf("a row's key has %d parts", len(comps))
	}
	b, ok := comps[0].Bytes()
	if !ok || len(b) != object.PublicSize {
		return fmt.Errorf("a row's key is not a public key")
	}
	fields := r.fields()
	k := &KeyRecord{
		Key: Key(b), Identity: fields.text(fieldIdentity), State: KeyState(fields.text(fieldState)),
		Changed: fields.uint(fieldChanged), Until: fields.uint(fieldUntil), Replaces: Key(fields.hash(fieldReplaces)),
		Kept: fields.flag(fieldKept),
	}
	if err := fields.end(); err != nil {
		return fmt.Errorf("key %x: %w", b[:4], err)
	}
	if k.State != Current && k.State != Rotated && k.State != Revoked {
		return fmt.Errorf("key %x: unknown state %q", b[:4], k.State)
	}
	if v.keys.len() >= maxKeys {
		return fmt.Errorf("more than %d keys", maxKeys)
	}
	v.addKey(k)
	return nil
}

func (v *View) readGrantRow(comps []rowkey.Component, r row) error {
	names, err := textKey(comps, 2)
	if err != nil {
		return err
	}
	g := Grant{Subject: names[0], Pattern: names[1]}
	fields := r.fields()
	may, ok := ParsePermission(fields.text(fieldMay))
	if err := fields.end(); err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("grant to %s: unknown permission", g.Subject)
	}
	g.May = may
	if rule := g.brokenRule(); rule != "" {
		return fmt.Errorf("grant to %s: %s", g.Subject, rule)
	}
	if v.grants.len() >= MaxGrants {
		return fmt.Errorf("more than %d grants", MaxGrants)
	}
	v.addGrant(g)
	return nil
}

// IsRevokedRow reports whether a row of the Directory is that of a revoked key, or of an identity without
// one.
func IsRevokedRow(stateKey, data []byte) bool {
	switch name, _ := parseRowKey(stateKey); name {
	case tableKeys:
		return KeyState(row{data}.fields().text(fieldState)) == Revoked
	case tableIdentities:
		return data != nil && row{data}.fields().bytes(fieldKey) == nil
	}
	return false
}

// CheckIdentity returns an error if a name is not allowed for identities and roles. The error wraps
// key.ErrBadName.
func CheckIdentity(name string) error {
	if err := key.CheckName(name); err != nil {
		return err
	}
	if name == Anyone || strings.Contains(name, ownSeparator) {
		return hint.With(fmt.Errorf("%q: %w: it must not be %q or contain %q", name, key.ErrBadName, Anyone, ownSeparator),
			"choose another name, of letters, digits and . _ - @")
	}
	return nil
}

// CheckGrant returns an error if a grant is invalid. The error wraps ErrBadChange.
func CheckGrant(g Grant) error {
	if rule := g.brokenRule(); rule != "" {
		return fmt.Errorf("%w: %s", ErrBadChange, rule)
	}
	return nil
}

// brokenRule returns the reason why the grant g is invalid, or "" if it is valid.
func (g *Grant) brokenRule() string {
	if g.Subject != Anyone && CheckIdentity(strings.TrimPrefix(g.Subject, RolePrefix)) != nil {
		return fmt.Sprintf("%q is not a valid name of a person or team", g.Subject)
	}
	if _, err := path.Match(g.Pattern, ""); err != nil || g.Pattern == "" || len(g.Pattern) > maxPatternBytes || !utf8.ValidString(g.Pattern) {
		return fmt.Sprintf("%q is not a valid branch pattern", g.Pattern)
	}
	switch {
	case g.May <= None || g.May > Admin:
		return fmt.Sprintf("unknown permission %s", g.May)
	case g.May == Admin && g.Pattern != everyBranch:
		return fmt.Sprintf("admin applies to the whole repository: grant it on %q, not on %q", everyBranch, g.Pattern)
	case g.Subject == Anyone && g.May != Read && g.May != Write:
		return fmt.Sprintf(`"anyone" can be granted only read or write, not %s`, g.May)
	}
	return ""
}

// check returns an error if rows contradict each other.
func (v *View) check() error {
	if v.base.IsZero() {
		for _, name := range v.listNames() {
			if err := v.checkPerson(name); err != nil {
				return err
			}
		}
	}
	return v.checkNetwork()
}

// listNames returns the sorted names that the identities and keys have.
func (v *View) listNames() []string {
	names := lists.Map(list[*Identity](v.identities, ""), func(i *Identity) string { return i.Name })
	for _, k := range list[*KeyRecord](v.keys, "") {
		names = append(names, k.Identity)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// checkPerson is check for the rows with one name. Each key must belong to an identity, and an identity's
// primary key must be one of its current keys. Only a client may have additional keys.
func (v *View) checkPerson(name string) error {
	i := v.Identity(name)
	for _, k := range v.Keys(name) {
		if i == nil {
			return fmt.Errorf("key %x belongs to the unknown identity %q", k.Key[:4], k.Identity)
		}
		further := k.State == Current && i.Key != Key{} && i.Kind == Client
		if (k.State == Current) != (i.Key == k.Key) && !further {
			return fmt.Errorf("key %x of %s is %s, which contradicts the identity's row", k.Key[:4], k.Identity, k.State)
		}
	}
	if i == nil || i.Key == (Key{}) {
		return nil
	}
	if r := v.record(i.Key); r == nil || r.Identity != name {
		return fmt.Errorf("identity %s: its key is not in the table of keys", name)
	}
	return nil
}

// textKey returns the components of a row's key, which must be n texts.
func textKey(comps []rowkey.Component, n int) ([]string, error) {
	out := make([]string, len(comps))
	for i, c := range comps {
		s, ok := c.Text()
		if !ok {
			return nil, fmt.Errorf("a row's key is not text")
		}
		out[i] = s
	}
	if len(out) != n {
		return nil, fmt.Errorf("a row's key has %d parts", len(out))
	}
	return out, nil
}

// row is an encoded row.
type row struct{ data []byte }

func (r row) fields() *fieldReader {
	f := &fieldReader{left: map[string][]byte{}}
	for name, v := range table.Fields(r.data) {
		f.left[string(name)] = v
	}
	return f
}

// fieldReader consumes the fields of a row. Its end method returns an error if any are left unread.
type fieldReader struct {
	left map[string][]byte
	err  error
}

func (f *fieldReader) take(name string) []byte {
	v := f.left[name]
	delete(f.left, name)
	return v
}

func (f *fieldReader) want(name string, ok bool) {
	if !ok && f.err == nil {
		f.err = fmt.Errorf("field %s has the wrong type", name)
	}
}

func (f *fieldReader) text(name string) string {
	v := f.take(name)
	s, ok := value.AsText(v)
	f.want(name, ok || v == nil)
	return string(s)
}

func (f *fieldReader) bytes(name string) []byte {
	v := f.take(name)
	b, ok := value.AsBytes(v)
	f.want(name, ok || v == nil)
	return b
}

func (f *fieldReader) uint(name string) uint64 {
	v := f.take(name)
	n, ok := value.AsUint(v)
	f.want(name, ok || v == nil)
	return n
}

// hash returns the hash in the named field of the row, or zero if the field is missing.
func (f *fieldReader) hash(name string) object.Hash {
	b := f.bytes(name)
	f.want(name, len(b) == 0 || len(b) == object.HashSize)
	if len(b) != object.HashSize {
		return object.Hash{}
	}
	return object.Hash(b)
}

// flag reports whether a field exists. If it does, its value must be true.
func (f *fieldReader) flag(name string) bool {
	v := f.take(name)
	b, ok := value.AsBool(v)
	f.want(name, ok && b || v == nil)
	return b
}

// list returns the texts of a list in ascending order.
func (f *fieldReader) list(name string) []string {
	v := f.take(name)
	f.want(name, v == nil || value.KindOf(v) == value.KindList)
	var out []string
	for e := range value.Elements(v) {
		s, ok := value.AsText(e)
		f.want(name, ok)
		out = append(out, string(s))
	}
	slices.Sort(out)
	return out
}

func (f *fieldReader) end() error {
	if f.err == nil {
		for name := range f.left {
			return fmt.Errorf("unknown field %q", name)
		}
	}
	return f.err
}
