package admin

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/BurntSushi/toml"

	"aergo/consensus/directory"
	"aergo/contract/languages"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/plainjson"
	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// ErrInvalidFounding says that a founding file cannot be used.
var ErrInvalidFounding = problem.New("founding.invalid", "invalid founding file")

// Placeholders in a founding file, for values that are not known when the file is written.
const (
	ownerName   = "$owner"   // the person who founds the ledger
	founderName = "$founder" // each founding delegate of the network
	seatsNumber = "$seats"   // the network's setting seats
)

func isPlaceholder(text string) bool {
	return text == ownerName || text == founderName || text == seatsNumber
}

// FoundingFile is a parsed founding file: the TOML file with the settings, contracts and members from which a
// ledger and its network are created.
type FoundingFile struct {
	Text    string
	Network []directory.Setting // sorted by name; includes the governor

	intervalMillis uint64
	fields         []directory.HeaderField
	limits         []directory.Limit
	members        []directory.Identity
	grants         []directory.Grant
	volumes        []string
	contracts      []contract
	calls          []call // the calls that mint tokens come first
}

type contract struct {
	Name, Template, File, Hash string
	Message                    string // passed to the instantiate function of a WebAssembly module

	source []byte // set by Load
}

type call struct {
	contract, function string
	words              []string
	isDeferred         bool // it waits for the network even without a placeholder
}

func (c call) String() string {
	return strings.Join(append([]string{c.contract + "." + c.function}, c.words...), " ")
}

// sections is the TOML structure of a founding file, except for the network's settings.
type sections struct {
	Interval int64 `toml:"directory_interval_millis"`
	Volumes  []string
	Limits   map[string]int64
	Grants   map[string]string
	Tokens   map[string]map[string]int64
	Header   map[string]struct {
		Value     string
		Mandatory bool
	}
	Members map[string]struct {
		Key   string
		Roles []string
	}
	Contract []contract
	Call     []struct {
		Function    string
		Args        []any
		WithNetwork bool `toml:"with_network"`
	}
}

func sectionNames() []string {
	return []string{"directory_interval_millis", "volumes", "limits", "members", "grants", "tokens", "header", "contract", "call"}
}

// ParseFoundingFile reads the text of a founding file, but not the sources of its contracts. It does not
// check the names and values of the network's settings. The error wraps ErrInvalid.
func ParseFoundingFile(text string) (*FoundingFile, error) {
	f := &FoundingFile{Text: text}
	if err := f.parse(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalidFounding, err)
	}
	return f, nil
}

func (f *FoundingFile) parse() error {
	switch {
	case len(f.Text) > directory.MaxFoundingFileBytes:
		return hint.With(fmt.Errorf("it has more than %d bytes", directory.MaxFoundingFileBytes), "move long texts into the files of contracts")
	case !utf8.ValidString(f.Text) || strings.Contains(f.Text, "\x00"):
		return hint.With(errors.New("it is not text in UTF-8"), "save the file with the encoding UTF-8")
	}

	var top map[string]any
	if _, err := toml.Decode(f.Text, &top); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(top)) {
		if err := f.addSetting(name, top[name]); err != nil {
			return err
		}
	}

	var s sections
	meta, err := toml.Decode(f.Text, &s)
	if err != nil {
		return err
	}
	for _, path := range meta.Undecoded() {
		if len(path) > 1 {
			return hint.With(fmt.Errorf("unknown key %s", path), "check the spelling; keys that belong to no section go above the first one")
		}
	}
	for _, read := range []func(*sections) error{f.readMembers, f.readDirectory, f.readFields, f.readContracts, f.readCalls} {
		if err := read(&s); err != nil {
			return err
		}
	}
	return nil
}

// addSetting records a top-level key of the file as a network setting, unless the key names a section.
func (f *FoundingFile) addSetting(name string, v any) error {
	if slices.Contains(sectionNames(), name) {
		return nil
	}
	switch v.(type) {
	case string, int64, bool:
		f.Network = append(f.Network, directory.Setting{Name: name, Value: fmt.Sprint(v)})
		return nil
	case map[string]any, []map[string]any:
		return hint.With(fmt.Errorf("unknown section %q", name), "the sections are limits, members, grants, tokens, header, contract and call")
	}
	return fmt.Errorf("setting %q is not a text, a whole number, true or false", name)
}

func (f *FoundingFile) readMembers(s *sections) error {
	for _, name := range slices.Sorted(maps.Keys(s.Members)) {
		roles := slices.Compact(slices.Sorted(slices.Values(s.Members[name].Roles)))
		for _, word := range append([]string{name}, roles...) {
			if err := directory.CheckIdentity(word); err != nil {
				return fmt.Errorf("members.%s: %w", name, err)
			}
		}
		public, err := key.ParsePublic(s.Members[name].Key)
		if err != nil {
			return hint.With(fmt.Errorf("members.%s has no valid key", name), "ask them for the output of aergo directory key")
		}
		if slices.ContainsFunc(f.members, func(other directory.Identity) bool { return other.Key == public }) {
			return fmt.Errorf("members.%s: another member has the same key", name)
		}
		f.members = append(f.members, directory.Identity{Name: name, Kind: directory.Client, Key: public, Roles: roles})
	}
	return nil
}

func (f *FoundingFile) readDirectory(s *sections) error {
	if s.Interval < 0 || s.Interval > directory.MaxIntervalMillis {
		return fmt.Errorf("directory_interval_millis is %d, but must be 0 to %d", s.Interval, directory.MaxIntervalMillis)
	}
	f.intervalMillis = uint64(s.Interval)
	f.volumes = s.Volumes

	for _, name := range slices.Sorted(maps.Keys(s.Limits)) {
		if name != directory.CallSteps && name != directory.BlockSteps || s.Limits[name] < 1 {
			return fmt.Errorf("limits.%s: the limits are %s and %s, each above 0", name, directory.CallSteps, directory.BlockSteps)
		}
		f.limits = append(f.limits, directory.Limit{Name: name, Steps: uint64(s.Limits[name])})
	}

	for _, subject := range slices.Sorted(maps.Keys(s.Grants)) {
		may, known := directory.ParsePermission(s.Grants[subject])
		_, isMember := s.Members[subject]
		switch {
		case !known:
			return fmt.Errorf("grants.%s: the permissions are read, propose, write and admin, not %q", subject, s.Grants[subject])
		case !isMember && subject != directory.Anyone && subject != founderName && !strings.HasPrefix(subject, directory.RolePrefix):
			return hint.With(fmt.Errorf(`grants.%s: a founding file grants only to its members, anyone, "role:NAME" and %q`, subject, founderName),
				fmt.Sprintf(`add a section [members] with the line %s = { key = "KEY" }`, subject))
		}
		f.grants = append(f.grants, directory.Grant{Subject: subject, Pattern: "*", May: may})
	}
	return nil
}

func (f *FoundingFile) readFields(s *sections) error {
	if len(s.Header) > directory.MaxHeaderFields {
		return fmt.Errorf("it has %d header fields, and the limit is %d", len(s.Header), directory.MaxHeaderFields)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Header)) {
		field := directory.HeaderField{Name: name, Value: s.Header[name].Value, Mandatory: s.Header[name].Mandatory}
		for _, text := range []string{field.Name, field.Value} {
			if text == "" || len(text) > directory.MaxHeaderFieldBytes || strings.ContainsFunc(text, unicode.IsControl) {
				return fmt.Errorf("header field %q: it needs a name and a value of 1 to %d printable bytes", name, directory.MaxHeaderFieldBytes)
			}
		}
		f.fields = append(f.fields, field)
	}
	return nil
}

func (f *FoundingFile) readContracts(s *sections) error {
	if len(s.Contract) > directory.MaxFoundingContracts {
		return fmt.Errorf("it has %d contracts, and the limit is %d", len(s.Contract), directory.MaxFoundingContracts)
	}
	for i, c := range s.Contract {
		_, badHash := object.ParseHash(c.Hash)
		switch {
		case c.Name == "" || len(c.Name) > object.MaxNameBytes:
			return fmt.Errorf("contract %d needs a name of 1 to %d bytes", i+1, object.MaxNameBytes)
		case slices.Contains(f.ContractNames(), c.Name):
			return fmt.Errorf("two contracts are called %s", c.Name)
		case (c.Template == "") == (c.File == ""):
			return fmt.Errorf("contract %s needs either a template or a file", c.Name)
		case c.Hash != "" && badHash != nil:
			return fmt.Errorf("contract %s: its hash is not 64 hexadecimal digits in lower case", c.Name)
		}
		f.contracts = append(f.contracts, c)
	}
	return nil
}

func (f *FoundingFile) readCalls(s *sections) error {
	for _, token := range slices.Sorted(maps.Keys(s.Tokens)) {
		for _, holder := range slices.Sorted(maps.Keys(s.Tokens[token])) {
			if err := f.addCall(token+".mint", []any{holder, s.Tokens[token][holder]}); err != nil {
				return err
			}
		}
	}
	for _, c := range s.Call {
		if err := f.addCall(c.Function, c.Args); err != nil {
			return err
		}
		f.calls[len(f.calls)-1].isDeferred = c.WithNetwork
	}
	return nil
}

func (f *FoundingFile) addCall(function string, args []any) error {
	var c call
	var ok bool
	c.contract, c.function, ok = languages.CutName(function)
	if !ok || c.contract == "" || c.function == "" {
		return fmt.Errorf("call: function %q is not of the form CONTRACT.FUNCTION", function)
	}
	for _, arg := range args {
		word, err := wordOf(arg)
		if err != nil {
			return fmt.Errorf("call of %s: %w", function, err)
		}
		c.words = append(c.words, word)
	}
	f.calls = append(f.calls, c)
	return nil
}

// wordOf formats a TOML value as an argument for aergo call.
func wordOf(arg any) (string, error) {
	if text, isText := arg.(string); isText {
		if strings.HasPrefix(text, "$") && !strings.HasPrefix(text, "$$") && !isPlaceholder(text) {
			return "", fmt.Errorf("%q is not %s, %s or %s; write $$ for a text that begins with $", text, ownerName, founderName, seatsNumber)
		}
		return text, nil
	}
	if !isExact(arg) {
		return "", hint.With(fmt.Errorf("argument %v is not a text, a whole number, a boolean, or a list of those without placeholders", arg),
			`write a decimal number or a date in quotes, as in "1.50"`)
	}

	text, err := plainjson.Marshal(arg)
	return string(text), err
}

// isExact reports whether the TOML value v converts to JSON without loss, and contains no placeholder.
func isExact(v any) bool {
	switch v := v.(type) {
	case int64, bool:
		return true
	case string:
		return !isPlaceholder(v)
	case []any:
		return !slices.ContainsFunc(v, func(element any) bool { return !isExact(element) })
	}
	return false
}

// Hash returns the SHA-256 of the file.
func (f *FoundingFile) Hash() object.Hash { return object.Sum([]byte(f.Text)) }

// ContractNames returns the names of the contracts, in the order of the file.
func (f *FoundingFile) ContractNames() []string {
	return lists.Map(f.contracts, func(c contract) string { return c.Name })
}

// Governor returns the name of the governing contract, and "" for none.
func (f *FoundingFile) Governor() string {
	for _, s := range f.Network {
		if s.Name == directory.SettingGovernor {
			return s.Value
		}
	}
	return ""
}

// HasOnlyNetworkSettings reports whether the file contains nothing but network settings, like the output of
// aergo network settings.
func (f *FoundingFile) HasOnlyNetworkSettings() bool {
	lines := len(f.fields) + len(f.limits) + len(f.members) + len(f.grants) + len(f.volumes) + len(f.contracts) + len(f.calls)
	return f.intervalMillis == 0 && lines == 0
}
