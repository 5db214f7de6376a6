package shape

import (
	"encoding/hex"
	"time"

	"aergo/consensus/directory"
	"aergo/repo"
	"aergo/repo/object"
)

// Directory is who may do what in a repository.
type Directory struct {
	Block      object.Hash  `json:"block"`
	Height     uint64       `json:"height"`
	Time       time.Time    `json:"time"`
	Genesis    object.Hash  `json:"genesis"`
	Lineage    object.Hash  `json:"lineage"`
	Upstream   *object.Hash `json:"upstream"` // null for the first Directory of a lineage
	Owner      Person       `json:"owner"`
	Identities []Identity   `json:"identities"`
	Grants     []Grant      `json:"grants"`
	Limits     *Limits      `json:"limits"`  // null before edition 2
	Network    *Network     `json:"network"` // null if the owner runs the repository alone

	Protections []Protection `json:"protections,omitempty"`
	Volumes     []string     `json:"volumes,omitempty"`
	Founding    *Founding    `json:"founding,omitempty"`
}

// Founding is what the genesis says of the file from which a ledger was founded, with the file's text.
type Founding struct {
	Hash           object.Hash        `json:"hash"`
	Contracts      []FoundingContract `json:"contracts"`
	Governor       string             `json:"governor"`
	IntervalMillis uint64             `json:"directory_interval_millis"`
	Header         []HeaderField      `json:"header"`
	Text           string             `json:"text"`
}

// FoundingContract is a contract with which a ledger began.
type FoundingContract struct {
	Name string      `json:"name"`
	Hash object.Hash `json:"hash"`
}

// HeaderField is a field that a ledger adds to the headers of its blocks.
type HeaderField struct {
	Name      string `json:"name"`
	Value     string `json:"value"`
	Mandatory bool   `json:"mandatory"`
}

// OfFounding returns nil for a ledger that was not founded from a file.
func OfFounding(d repo.DirectoryInfo) *Founding {
	s := d.Settings
	if s == nil {
		return nil
	}
	return &Founding{
		Hash: s.File, Governor: s.Governor, IntervalMillis: s.IntervalMillis, Text: d.FoundingFile,
		Contracts: mapSlice(s.Contracts, func(c directory.ContractHash) FoundingContract { return FoundingContract(c) }),
		Header:    mapSlice(s.Fields, func(f directory.HeaderField) HeaderField { return HeaderField(f) }),
	}
}

// Limits is how many steps calls of contracts may take.
type Limits struct {
	CallSteps  uint64 `json:"call_steps"` // 0 for the bounds of the language
	BlockSteps uint64 `json:"block_steps"`
}

// Person is a name with a key.
type Person struct {
	Name string `json:"name"`
	Key  string `json:"key"`
}

// Identity is somebody whom a Directory knows.
type Identity struct {
	Name      string      `json:"name"`
	Kind      string      `json:"kind"` // client or server
	Key       string      `json:"key"`  // empty if it is revoked
	Roles     []string    `json:"roles"`
	Addresses []string    `json:"addresses"`
	Since     *time.Time  `json:"since"`
	Until     *time.Time  `json:"until"`
	Keys      []KeyRecord `json:"keys"` // that it has and had
}

// KeyRecord is what became of a key.
type KeyRecord struct {
	Key    string     `json:"key"`
	State  string     `json:"state"`          // current, rotated or revoked
	Height uint64     `json:"height"`         // of the Directory block that says so
	Until  *time.Time `json:"until"`          // to when a rotated key counts for what was marked before
	Kept   bool       `json:"kept,omitempty"` // a host keeps it, and signs with it for the identity
}

// Grant permits something.
type Grant struct {
	Subject  string `json:"subject"` // a name, anyone, or role: and a role
	Branches string `json:"branches"`
	May      string `json:"may"`
}

// OfDirectory is the shape of a Directory.
func OfDirectory(d repo.DirectoryInfo) Directory {
	out := Directory{
		Block: d.Block, Height: d.Height, Time: d.Time, Genesis: d.Genesis, Lineage: d.Lineage, Upstream: Optional(d.Upstream),
		Owner: Person{d.Owner.Name, PublicKey(d.Owner)}, Identities: []Identity{}, Network: OfNetwork(d),
		Grants: mapSlice(d.Grants, func(g directory.Grant) Grant { return Grant{g.Subject, g.Pattern, g.May.String()} }),
		Limits: (*Limits)(d.Limits), Protections: mapOrNil(d.Protections, OfProtection),
		Volumes: d.Volumes, Founding: OfFounding(d),
	}

	for _, i := range d.Identities {
		j := Identity{
			Name: i.Name, Kind: string(i.Kind), Roles: cloneNonNil(i.Roles), Addresses: cloneNonNil(i.Addresses),
			Since: optionalTime(i.Since), Until: optionalTime(i.Until), Keys: []KeyRecord{},
		}
		if i.Key != (directory.Key{}) {
			j.Key = hex.EncodeToString(i.Key[:])
		}
		for _, k := range d.Keys {
			if k.Identity == i.Name {
				j.Keys = append(j.Keys, KeyRecord{hex.EncodeToString(k.Key[:]), string(k.State), k.Changed, optionalTime(k.Until), k.Kept})
			}
		}
		out.Identities = append(out.Identities, j)
	}
	return out
}

// optionalTime is a time in milliseconds since the Unix epoch, or nil for 0.
func optionalTime(millis uint64) *time.Time {
	if millis == 0 {
		return nil
	}
	t := time.UnixMilli(int64(min(millis, 1<<62))).UTC()
	return &t
}
