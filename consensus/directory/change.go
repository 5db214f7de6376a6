package directory

import (
	"fmt"
	"slices"

	"aergo/internal/hint"
	"aergo/internal/problem"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

var (
	// ErrUnknown reports that the Directory has no identity with the given name.
	ErrUnknown = problem.New("directory.unknown", "identity not found")
	// ErrKeyTaken reports that a key belongs or belonged to another identity.
	ErrKeyTaken = problem.New("directory.key-taken", "key is already registered")
	// ErrBadChange reports that a change of the Directory is invalid.
	ErrBadChange = problem.New("directory.bad-change", "invalid change")
	// ErrNoNetwork reports that the owner runs the repository alone, so that there are no stakes, elections
	// or registered names.
	ErrNoNetwork = problem.New("directory.no-network", "this repository is not run by a network")
	// ErrNameTaken reports that an identity's name belongs to another person, or that an identity has already
	// registered a repository name for another repository.
	ErrNameTaken = problem.New("directory.name-taken", "name is already taken")
)

// Change is one change of a Directory. Exactly one field is set, apart from Kept.
type Change struct {
	Add    *Identity // adds an identity, or updates its roles, addresses and validity
	Grant  *Grant    // the permission None revokes a grant
	Revoke string    // name of the identity whose key is revoked; Rotate can give it a new key
	Rotate *Rotation
	Limit  *Limit

	Protect *Protection `json:",omitempty"`
	Attach  *KeyOf      // adds an additional key to a client
	Detach  *KeyOf      // revokes one of an identity's several keys
	Kept    bool        // with Add, Rotate and Attach: a host stores the new key

	Volume       *VolumeListing `json:",omitempty"`
	FoundingFile string         `json:",omitempty"` // only in the first block after the genesis

	// Found creates a network with the given specification. The changes in the fields that follow are valid
	// only if the repository has a network.

	Found     *NetworkSpec
	Allot     *Allotment
	Candidate *Candidate // a zero anchor keeps the current anchor
	Vote      *Vote
	Name      *Name // no addresses remove the name; a zero lineage keeps the current lineage

	Propose *Amendment `json:",omitempty"` // needs By, Settings, At and Until
	Ballot  *Ballot    `json:",omitempty"`
	Enact   uint64     `json:",omitempty"` // number of a due amendment; enacted by the delegate whose turn it is
	Replace *Identity  `json:",omitempty"` // new key and addresses of a server; its old key has no grace period

	Inherit *Inheritance `json:"-"` // only in the first block of a fork; see Directory.Succession
}

// NeedsNetwork reports whether the change is only possible in a network.
func (c *Change) NeedsNetwork() bool {
	return c.Allot != nil || c.Candidate != nil || c.Vote != nil || c.Name != nil || c.isAmendment()
}

func (c *Change) isAmendment() bool { return c.Propose != nil || c.Ballot != nil || c.Enact != 0 }

// Rotation replaces the key of an identity. From edition 2 on, the old key may be a revoked key.
type Rotation struct {
	Name string
	Key  Key
	// Until is the last time, in milliseconds since the Unix epoch, at which blocks still accept batches
	// that were signed with the old key before the rotation.
	Until uint64
}

// Specs returns the table operations for changes in the next block of the Directory, one
// transaction for each change. The errors wrap ErrUnknown, ErrKeyTaken, ErrBadChange or
// key.ErrBadName.
func (d *Directory) Specs(changes ...Change) ([][]table.Spec, error) {
	a := specBuilder{
		Directory: d, height: d.Height + 1, added: map[string]bool{}, allotted: map[string]uint64{}, newCandidates: map[string]bool{},
	}
	var out [][]table.Spec
	for _, c := range changes {
		specs, err := a.specs(c)
		if err != nil {
			return nil, err
		}
		if len(specs) > 0 {
			out = append(out, specs)
		}
	}
	return out, nil
}

// specBuilder translates Changes into the table operations of the block at a given height.
type specBuilder struct {
	*Directory
	height uint64
	// Results of earlier changes in the same list.
	added         map[string]bool
	founded       bool
	isInheriting  bool
	allotted      map[string]uint64
	newCandidates map[string]bool

	kept bool // Change.Kept of the current change
}

func (a *specBuilder) specs(c Change) ([]table.Spec, error) {
	a.kept = c.Kept

	switch {
	case c.Attach != nil:
		return a.attach(*c.Attach)
	case c.Detach != nil:
		return a.detach(*c.Detach)
	case c.Add != nil:
		return a.add(*c.Add)
	case c.Grant != nil:
		return a.grant(*c.Grant)
	case c.Rotate != nil:
		return a.rotate(*c.Rotate)
	case c.Protect != nil:
		return a.protect(*c.Protect)
	case c.Limit != nil:
		return a.setLimit(*c.Limit)
	case c.Volume != nil:
		return a.listVolume(*c.Volume)
	case c.FoundingFile != "":
		return []table.Spec{foundingFileSpec(c.FoundingFile)}, nil
	case c.Found != nil:
		return a.foundNetwork(*c.Found)
	case c.Allot != nil:
		return a.allot(*c.Allot)
	case c.Candidate != nil:
		return a.setCandidate(*c.Candidate)
	case c.Vote != nil:
		return a.vote(*c.Vote)
	case c.Name != nil:
		return a.setName(*c.Name)
	case c.Propose != nil:
		return a.propose(*c.Propose)
	case c.Ballot != nil:
		return a.castBallot(*c.Ballot)
	case c.Enact != 0:
		return a.enact(c.Enact)
	case c.Inherit != nil:
		return a.inherit(*c.Inherit)
	case c.Replace != nil:
		return a.replace(*c.Replace)
	}
	return a.revoke(c.Revoke)
}

func (a *specBuilder) add(i Identity) ([]table.Spec, error) {
	if err := CheckIdentity(i.Name); err != nil {
		return nil, err
	}
	for _, role := range i.Roles {
		if err := CheckIdentity(role); err != nil {
			return nil, hint.With(fmt.Errorf("role %w", err), "name the role with letters, digits and . _ - @; repeat --role to give several")
		}
	}
	known := a.Identity(i.Name)
	if i.Key == (Key{}) && known != nil {
		i.Key = known.Key
	}
	if i.Key == (Key{}) {
		return nil, hint.With(fmt.Errorf("identity %s: %w: it needs a key", i.Name, ErrBadChange),
			"give the key with --key KEY; aergo directory key prints the key of the person who runs it")
	}
	if err := a.checkAddressesFree(i); err != nil {
		return nil, err
	}
	a.added[i.Name] = true
	if i.Key == a.Owner.Key && (i.Since != 0 || i.Until != 0) {
		return nil, hint.With(fmt.Errorf("identity %s: %w: the owner's validity cannot be limited", i.Name, ErrBadChange),
			"leave out --since and --until")
	}
	specs := []table.Spec{identitySpec(i)}
	if known != nil && known.Key == i.Key {
		return specs, nil
	}
	if known != nil && known.Key != (Key{}) {
		return nil, hint.With(
			fmt.Errorf("identity %s: %w: it already has another key; to replace that key, use aergo directory rotate", i.Name, ErrBadChange),
			"run aergo directory rotate NAME --key KEY if it is the same person, or else choose another name")
	}
	if err := a.checkKeyFree(i.Key, i.Name); err != nil {
		return nil, err
	}
	return append(specs, a.keySpec(i.Key, i.Name, Current, 0)), nil
}

// checkKeyFree returns an error if a key belongs to another identity. The founder's key belongs to the
// founder even if no row records that yet.
func (a *specBuilder) checkKeyFree(k Key, name string) error {
	if r := a.record(k); r != nil {
		err := fmt.Errorf("key %x: %w: it is a %s key of %s", k[:4], ErrKeyTaken, r.State, r.Identity)
		if r.Identity == name {
			return hint.With(err, "a revoked or replaced key cannot be reused; run aergo directory key NEWNAME to create a new one")
		}
		return err
	}
	if k == a.Founder.Key && name != a.Founder.Name {
		return fmt.Errorf("key %x: %w: it belongs to the owner, %s", k[:4], ErrKeyTaken, a.Founder.Name)
	}
	return nil
}

func (a *specBuilder) grant(g Grant) ([]table.Spec, error) {
	row := table.Spec{Table: tableGrants, Key: []rowkey.Component{rowkey.Text(g.Subject), rowkey.Text(g.Pattern)}}
	if g.May == None {
		if !slices.ContainsFunc(a.Grants(), func(h Grant) bool { return h.Subject == g.Subject && h.Pattern == g.Pattern }) {
			return nil, fmt.Errorf("grant to %s on %q: %w", g.Subject, g.Pattern, ErrUnknown)
		}
		row.Code = table.Del
		return []table.Spec{row}, nil
	}
	if err := CheckGrant(g); err != nil {
		return nil, err
	}
	if !isGroup(g.Subject) && a.Identity(g.Subject) == nil && !a.added[g.Subject] {
		return nil, fmt.Errorf("%q: %w", g.Subject, ErrUnknown)
	}
	row.Code, row.Fields = table.Put, []value.Field{textValue(fieldMay, g.May.String())}
	return []table.Spec{row}, nil
}

func (a *specBuilder) rotate(r Rotation) ([]table.Spec, error) {
	known := a.Identity(r.Name)
	if known == nil && r.Name == a.Founder.Name {
		known = &Identity{Name: r.Name, Kind: Client, Key: a.Founder.Key}
	}
	switch {
	case known == nil:
		return nil, fmt.Errorf("%q: %w", r.Name, ErrUnknown)
	case r.Key == (Key{}):
		return nil, hint.With(fmt.Errorf("identity %s: %w: it needs a key", r.Name, ErrBadChange),
			"give the key with --key KEY; aergo directory key prints the key of the person who runs it")
	case known.Key == r.Key:
		return nil, hint.With(fmt.Errorf("key %x: %w: it is the current key of %s", r.Key[:4], ErrKeyTaken, r.Name),
			"the new key must differ from the current one; aergo directory key NEWNAME creates a new key")
	}
	if err := a.checkKeyFree(r.Key, r.Name); err != nil {
		return nil, err
	}

	next := *known
	next.Key = r.Key
	current := a.keySpec(r.Key, r.Name, Current, 0)
	if known.Key != (Key{}) {
		return []table.Spec{identitySpec(next), a.keySpec(known.Key, r.Name, Rotated, r.Until), current}, nil
	}

	// The old key is revoked and cannot be marked as rotated, so the row of the new key records which key it
	// replaces.
	if old := a.Keys(r.Name); len(old) > 0 {
		current.Fields = append(current.Fields, value.Field{Name: fieldReplaces, Enc: value.AppendBytes(nil, old[len(old)-1].Key[:])})
	}
	return []table.Spec{identitySpec(next), current}, nil
}

// replace rotates a server's key without a grace period, and also changes the server's addresses.
func (a *specBuilder) replace(server Identity) ([]table.Spec, error) {
	specs, err := a.rotate(Rotation{Name: server.Name, Key: server.Key})
	if err != nil {
		return nil, err
	}
	known := a.Identity(server.Name)
	if known == nil || known.Kind != Server {
		return nil, hint.With(fmt.Errorf("identity %s: %w: it is not a server", server.Name, ErrBadChange),
			"give the name of a server; aergo directory show lists the identities")
	}

	next := *known
	next.Key, next.Addresses = server.Key, server.Addresses
	specs[0] = identitySpec(next)
	return specs, a.checkAddressesFree(next)
}

func (a *specBuilder) revoke(name string) ([]table.Spec, error) {
	known := a.Identity(name)
	switch {
	case known == nil && name == a.Founder.Name, known != nil && known.Key == a.Owner.Key:
		return nil, hint.With(fmt.Errorf("%w: the owner's key cannot be revoked, only rotated", ErrBadChange),
			"to replace the key, run aergo directory rotate NAME")
	case known == nil:
		return nil, fmt.Errorf("%q: %w", name, ErrUnknown)
	case known.Key == (Key{}):
		return nil, hint.With(fmt.Errorf("identity %s: %w: its key is already revoked", name, ErrBadChange),
			"no action is needed; to give it a new key, run aergo directory rotate NAME --key KEY")
	}
	specs := []table.Spec{{
		Code: table.Put, Table: tableIdentities, Key: []rowkey.Component{rowkey.Text(name)}, Unset: []string{fieldKey},
	}}
	// Revoke the earlier keys too: the owner of a stolen key rarely knows when it was stolen.
	for _, k := range a.Keys(name) {
		if k.State != Revoked {
			specs = append(specs, a.keySpec(k.Key, name, Revoked, 0))
		}
	}
	return specs, nil
}

func isGroup(subject string) bool {
	return subject == Anyone || len(subject) > len(RolePrefix) && subject[:len(RolePrefix)] == RolePrefix
}

func identitySpec(i Identity) table.Spec {
	fields := []value.Field{textValue(fieldKind, string(i.Kind)), {Name: fieldKey, Enc: value.AppendBytes(nil, i.Key[:])}}
	for name, list := range map[string][]string{fieldRoles: i.Roles, fieldAddresses: i.Addresses} {
		if len(list) > 0 {
			fields = append(fields, value.Field{Name: name, Enc: encodeTexts(list)})
		}
	}
	for name, at := range map[string]uint64{fieldSince: i.Since, fieldUntil: i.Until} {
		if at != 0 {
			fields = append(fields, value.Field{Name: name, Enc: value.AppendUint(nil, at)})
		}
	}
	return table.Spec{Code: table.Replace, Table: tableIdentities, Key: []rowkey.Component{rowkey.Text(i.Name)}, Fields: fields}
}

func (a *specBuilder) keySpec(k Key, name string, state KeyState, until uint64) table.Spec {
	fields := []value.Field{
		textValue(fieldIdentity, name), textValue(fieldState, string(state)), {Name: fieldChanged, Enc: value.AppendUint(nil, a.height)},
	}
	if old := a.record(k); old != nil && old.Kept || old == nil && a.kept && state == Current {
		fields = append(fields, value.Field{Name: fieldKept, Enc: value.AppendBool(nil, true)})
	}
	if until != 0 {
		fields = append(fields, value.Field{Name: fieldUntil, Enc: value.AppendUint(nil, until)})
	}
	return table.Spec{Code: table.Replace, Table: tableKeys, Key: []rowkey.Component{rowkey.Bytes(k[:])}, Fields: fields}
}

func textValue(name, s string) value.Field {
	return value.Field{Name: name, Enc: value.AppendText(nil, s)}
}

// encodeTexts encodes a list of texts without duplicates.
func encodeTexts(list []string) []byte {
	return value.AppendTexts(nil, slices.Compact(slices.Sorted(slices.Values(list))))
}
