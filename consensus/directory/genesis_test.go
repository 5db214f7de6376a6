package directory

import (
	"errors"
	"reflect"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/editions"
	"aergo/repo/object"
)

func sampleSettings() *GenesisSettings {
	return &GenesisSettings{
		File: object.Sum([]byte("file")), Contracts: []ContractHash{{"board", object.Sum(nil)}}, Governor: "board", IntervalMillis: 1000,
		Fields: []HeaderField{{"region", "eu", true}, {"sponsor", "Acme", false}},
	}
}

func TestGenesisSettingsAreReadBack(t *testing.T) {
	read := func(s *GenesisSettings) (*GenesisSettings, error) {
		return readGenesisSettings(&object.Header{Extensions: []object.Extension{s.Extension()}})
	}
	got, err := read(sampleSettings())
	if err != nil || !reflect.DeepEqual(got, sampleSettings()) {
		t.Errorf("%+v, %v", got, err)
	}

	for name, damage := range map[string]func(*GenesisSettings){
		"a long interval":    func(s *GenesisSettings) { s.IntervalMillis = MaxIntervalMillis + 1 },
		"a field twice":      func(s *GenesisSettings) { s.Fields[1] = s.Fields[0] },
		"too many contracts": func(s *GenesisSettings) { s.Contracts = make([]ContractHash, MaxFoundingContracts+1) },
	} {
		s := sampleSettings()
		damage(s)
		if _, err := read(s); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestMandatoryHeaderFields(t *testing.T) {
	d := &Directory{Settings: sampleSettings()}
	must.Do(t, d.CheckHeaderFields(&object.Header{Extensions: d.AppendHeaderFields(nil)}))

	region := HeaderField{"region", "eu", true}
	for name, test := range map[string]struct {
		fields  []HeaderField
		isValid bool
	}{
		"no optional field":          {[]HeaderField{region}, true},
		"an unknown optional field":  {[]HeaderField{region, {"zone", "1", false}}, true},
		"an unknown mandatory field": {[]HeaderField{region, {"zone", "1", true}}, false},
		"another value":              {[]HeaderField{{"region", "us", true}}, false},
		"none":                       {nil, false},
		"out of order":               {[]HeaderField{{"zone", "1", false}, region}, false},
	} {
		h := &object.Header{Extensions: []object.Extension{{ID: object.ExtensionFields, Data: encodeFields(test.fields)}}}
		if err := d.CheckHeaderFields(h); (err == nil) != test.isValid {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestBlocksKeepTheGenesisSettings(t *testing.T) {
	owned := func() *Directory { return &Directory{Height: 1, TimeMillis: 5000, Settings: sampleSettings()} }
	delegated := owned()
	delegated.network = &Network{}
	clone := owned()
	clone.Upstream = owned()

	for name, test := range map[string]struct {
		d     *Directory
		at    uint64
		after *View
		want  error
	}{
		"after the interval":       {owned(), 6000, &View{foundingFile: "file"}, nil},
		"within the interval":      {owned(), 5999, &View{foundingFile: "file"}, ErrTooSoon},
		"a vote within it":         {delegated, 5999, &View{foundingFile: "file", network: &Network{}}, ErrTooSoon},
		"an enactment within it":   {delegated, 5001, &View{foundingFile: "file", network: &Network{Amended: 2}}, nil},
		"a new network within it":  {owned(), 5001, &View{foundingFile: "file", network: &Network{Governor: "board"}}, nil},
		"another governor":         {owned(), 6000, &View{foundingFile: "file", network: &Network{}}, ErrInvalid},
		"another file":             {owned(), 6000, &View{foundingFile: "other"}, ErrInvalid},
		"no file":                  {owned(), 6000, &View{}, ErrInvalid},
		"a file without a genesis": {&Directory{}, 6000, &View{foundingFile: "file"}, ErrInvalid},
		"a clone":                  {clone, 5001, &View{}, nil},
	} {
		if err := test.d.CheckSettings(test.at, test.after); !errors.Is(err, test.want) {
			t.Errorf("%s: %v, want %v", name, err, test.want)
		}
	}
}

func TestFoundingFilesNeedEdition3(t *testing.T) {
	d := &Directory{}
	for _, c := range []Change{{FoundingFile: "file"}, {Volume: &VolumeListing{}}, {Found: &NetworkSpec{Network: Network{Governor: "board"}}}} {
		if err := d.Allows(editions.Edition2, c); !errors.Is(err, ErrEdition) {
			t.Errorf("%+v: %v", c, err)
		}
	}
	for _, after := range []*View{{foundingFile: "file"}, {volumes: []string{"/mnt"}}} {
		if err := d.CheckEdition(editions.Edition2, after); !errors.Is(err, ErrInvalid) {
			t.Errorf("%+v: %v", after, err)
		}
	}
}
