package directory

import (
	"fmt"
	"slices"
	"time"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// A ledger can be founded from a file. Its genesis then holds the hash of that file, and the settings from
// the file that validators need, so that no validator parses the file. The genesis is part of every proof and
// has to stay small, so the text of the file is stored as a row of the Directory.

// Limits of a founding file and of the settings in a genesis.
const (
	MaxFoundingFileBytes = 32 << 10
	MaxFoundingContracts = 32
	MaxHeaderFields      = 16
	MaxHeaderFieldBytes  = 128 // applies to the name and to the value
	MaxIntervalMillis    = 60 * 60 * 1000
)

const (
	tableFounding   = "founding"
	foundingFileKey = "file"
	fieldText       = "text"
)

// ErrTooSoon reports that a block of the Directory follows its parent sooner than the ledger's minimum
// interval allows.
var ErrTooSoon = problem.New("directory.too-soon", "the Directory cannot change again yet")

// GenesisSettings are the settings in the genesis of a ledger that was founded from a file. They never
// change, and apply to all clones.
type GenesisSettings struct {
	File           object.Hash    // SHA-256 of the founding file
	Contracts      []ContractHash // in the order of the file
	Governor       string         // name of the governing contract; empty for none
	IntervalMillis uint64         // minimum time between two blocks of the ledger's original Directory
	Fields         []HeaderField  // extra header fields of every branch block, sorted by name
}

// ContractHash identifies the source of a contract.
type ContractHash struct {
	Name string
	Hash object.Hash
}

// HeaderField is a field that a ledger adds to the headers of its blocks.
type HeaderField struct {
	Name, Value string
	Mandatory   bool
}

func (s *GenesisSettings) layout(c *object.Coder) {
	c.Array(5)
	c.Hash(&s.File)
	for _, contract := range c.Elements(&s.Contracts, MaxFoundingContracts) {
		c.Array(2)
		c.Text(&contract.Name, object.MaxNameBytes)
		c.Hash(&contract.Hash)
	}
	c.Text(&s.Governor, maxSettingBytes)
	c.UintMax(&s.IntervalMillis, MaxIntervalMillis)
	codeFields(&s.Fields, c)
}

// Extension encodes the settings as an extension of the genesis header.
func (s *GenesisSettings) Extension() object.Extension {
	return object.Extension{ID: object.ExtensionGenesisSettings, Critical: true, Data: object.Encode(nil, s.layout)}
}

// readGenesisSettings returns the settings in h, the header of a ledger's first block, or nil if h has none.
func readGenesisSettings(h *object.Header) (*GenesisSettings, error) {
	data, found := object.FindExtension(h.Extensions, object.ExtensionGenesisSettings)
	if !found {
		return nil, nil
	}

	s, err := object.DecodeNew(data, (*GenesisSettings).layout)
	if err != nil {
		return nil, fmt.Errorf("%w: the settings in its genesis: %w", ErrInvalid, err)
	}
	return s, nil
}

func encodeFields(fields []HeaderField) []byte {
	return object.Encode(nil, func(c *object.Coder) { codeFields(&fields, c) })
}

func codeFields(fields *[]HeaderField, c *object.Coder) {
	for i, f := range c.Elements(fields, MaxHeaderFields) {
		c.Array(3)
		c.Text(&f.Name, MaxHeaderFieldBytes)
		c.Text(&f.Value, MaxHeaderFieldBytes)
		c.Bool(&f.Mandatory)
		if i > 0 && (*fields)[i-1].Name >= f.Name {
			c.Fail("field %q is out of order", f.Name)
		}
	}
}

// HeaderFieldsOf returns the extra fields of a header. The error wraps object.ErrMalformed.
func HeaderFieldsOf(h *object.Header) ([]HeaderField, error) {
	data, found := object.FindExtension(h.Extensions, object.ExtensionFields)
	if !found {
		return nil, nil
	}
	return object.Decode(data, codeFields)
}

// AppendHeaderFields appends the extension with the ledger's extra header fields, if it has any.
func (d *Directory) AppendHeaderFields(extensions []object.Extension) []object.Extension {
	if d.Settings == nil || len(d.Settings.Fields) == 0 {
		return extensions
	}
	return append(extensions, object.Extension{ID: object.ExtensionFields, Critical: true, Data: encodeFields(d.Settings.Fields)})
}

// CheckHeaderFields returns an error unless the header of a branch's block has exactly the ledger's
// mandatory fields. Optional fields may be missing, unknown or different.
func (d *Directory) CheckHeaderFields(h *object.Header) error {
	fields, err := HeaderFieldsOf(h)
	if err != nil {
		return err
	}
	var known []HeaderField
	if d.Settings != nil {
		known = d.Settings.Fields
	}

	for _, f := range known {
		if f.Mandatory && !slices.Contains(fields, f) {
			return fmt.Errorf("its header lacks the mandatory field %q with the value %q", f.Name, f.Value)
		}
	}
	for _, f := range fields {
		if f.Mandatory && !slices.Contains(known, f) {
			return fmt.Errorf("its header has the mandatory field %q, which this ledger does not know", f.Name)
		}
	}
	return nil
}

// Governor returns the name of the governing contract, or "" if there is none. In a network the name comes
// from the network's settings, in a clone from the Directory of the cloned repository, and otherwise from the
// settings in the ledger's first block.
func (d *Directory) Governor() string {
	switch {
	case d.network != nil:
		return d.network.Governor
	case d.Upstream != nil:
		return d.Source().Governor()
	case d.Settings != nil:
		return d.Settings.Governor
	}
	return ""
}

// MayBeGoverned reports whether a network runs the repository and either has a governor, or has amendments
// that may propose a governor.
func (d *Directory) MayBeGoverned() bool {
	return d.network != nil && (d.network.Governor != "" || len(d.amendments) > 0)
}

// FoundingFile returns the text of the file from which the ledger was founded, and "" for none.
func (d *Directory) FoundingFile() string {
	if d.Upstream != nil {
		return d.Source().FoundingFile()
	}
	return d.foundingFile
}

// NextBlockAt returns the earliest time that the minimum interval allows for the next block, in milliseconds
// since the Unix epoch. It returns 0 if no interval applies.
func (d *Directory) NextBlockAt() uint64 {
	if d.Settings == nil || d.Upstream != nil || d.Height == 0 {
		return 0
	}
	return d.TimeMillis + d.Settings.IntervalMillis
}

// CheckSettings returns an error if the Directory's next block breaks the settings of the genesis, or changes
// the founding file. timeMillis is that block's time, and after is the Directory's content after the block.
// The error wraps ErrTooSoon or ErrInvalid.
//
// A block that founds a network or enacts an amendment is exempt from the minimum interval between blocks,
// because no block of a branch may come before it.
func (d *Directory) CheckSettings(timeMillis uint64, after *View) error {
	if d.Settings == nil || d.Upstream != nil {
		if after.foundingFile != "" {
			return fmt.Errorf("%w: it has a founding file, but its genesis names none", ErrInvalid)
		}
		return nil
	}
	if object.Sum([]byte(after.foundingFile)) != d.Settings.File {
		return fmt.Errorf("%w: it lacks the founding file that its genesis names", ErrInvalid)
	}

	foundsNetwork := d.network == nil && after.network != nil
	if named := d.Settings.Governor; foundsNetwork && named != "" && after.network.Governor != named {
		return hint.With(fmt.Errorf("%w: the founding file names the governor %s", ErrInvalid, named),
			"found the network with that governor; the delegates can vote for another: aergo network change --governor NAME")
	}

	enacts := d.network != nil && after.network != nil && after.network.Amended != d.network.Amended
	if at := d.NextBlockAt(); timeMillis < at && !foundsNetwork && !enacts {
		wait := (time.Duration(at-timeMillis)*time.Millisecond + time.Second - 1).Truncate(time.Second)
		return hint.With(fmt.Errorf("%w: this ledger keeps %s between its changes", ErrTooSoon,
			time.Duration(d.Settings.IntervalMillis)*time.Millisecond), "run the command again in "+wait.String())
	}
	return nil
}

func (v *View) readFoundingRow(comps []rowkey.Component, r row) error {
	name, err := textKey(comps, 1)
	if err != nil {
		return err
	}
	fields := r.fields()
	v.foundingFile = string(fields.bytes(fieldText))
	if name[0] != foundingFileKey || v.foundingFile == "" || len(v.foundingFile) > MaxFoundingFileBytes {
		return fmt.Errorf("row %q is not a founding file of 1 to %d bytes", name[0], MaxFoundingFileBytes)
	}
	return fields.end()
}

func foundingFileSpec(text string) table.Spec {
	return rowSpec(tableFounding, foundingFileKey, value.Field{Name: fieldText, Enc: value.AppendBytes(nil, []byte(text))})
}
