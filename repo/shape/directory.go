package shape

import (
	"encoding/hex"
	"time"

	"aergo/consensus/directory"
	"aergo/repo"
	"aergo/repo/object"
)

// Directory lists the identities of a repository and their permissions.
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

// Founding describes the file from which a ledger was founded, as recorded in the genesis block, and includes
// the file's text.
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

// OfFounding returns the JSON form of the file from which a ledger was set up, or nil if it was not set up
// from a file.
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

// Limits bounds the cost of contract calls, in execution steps per call and per block.
type Limits struct {
	CallSteps  uint64 `json:"call_steps"` // 0 means the language's own limits
	BlockSteps uint64 `json:"block_steps"`
}

// Person is a name with a key.
type Person struct {
	Name string `json:"name"`
	Key  string `json:"key"`
}

// Identity is a client or server in a Directory.
type Identity struct {
	Name      string      `json:"name"`
	Kind      string      `json:"kind"` // client or server
	Key       string      `json:"key"`  // empty if the key is revoked
	Roles     []string    `json:"roles"`
	Addresses []string    `json:"addresses"`
	Since     *time.Time  `json:"since"`
	Until     *time.Time  `json:"until"`
	Keys      []KeyRecord `json:"keys"` // current and former keys
}

// KeyRecord is the state of one key of an identity.
type KeyRecord struct {
	Key    string     `json:"key"`
	State  string     `json:"state"`          // current, rotated or revoked
	Height uint64     `json:"height"`         // height of the Directory block that set the state
	Until  *time.Time `json:"until"`          // for a rotated key, the deadline for batches signed before the rotation
	Kept   bool       `json:"kept,omitempty"` // a host keeps the key, and signs with it for the identity
}

// Grant gives a subject a permission on the branches that match a pattern.
type Grant struct {
	Subject  string `json:"subject"` // a name, "anyone", or "role:" followed by a role
	Branches string `json:"branches"`
	May      string `json:"may"`
}

// OfDirectory returns the JSON form of a Directory.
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

// optionalTime converts milliseconds since the Unix epoch to a time. It returns nil for 0.
func optionalTime(millis uint64) *time.Time {
	if millis == 0 {
		return nil
	}
	return new(time.UnixMilli(int64(min(millis, 1<<62))).UTC())
}
