package wasm

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/contract/wasm/meter"
)

// checkShape refuses a module whose memory, function table or function types the CosmWasm tool cosmwasm-check
// would refuse.
func checkShape(m *meter.Module) error {
	switch {
	case m.Memory == nil || m.Memory.HasMax:
		return fmt.Errorf("it needs one memory without a maximum, and gets up to %d pages", meter.MaxPages)
	case m.Table != nil && (!m.Table.HasMax || m.Table.Max > meter.MaxElements):
		return fmt.Errorf("its table needs a maximum of at most %d elements", meter.MaxElements)
	case slices.ContainsFunc(m.Types, func(s meter.Signature) bool { return len(s.Results) > 1 }):
		return errors.New("a function has more than one result")
	}
	return nil
}

// version is the name of the export that declares a module's CosmWasm interface version.
const version = "interface_version_8"

// capabilities lists the capabilities that a module may require: the defaults of cosmwasm-check. Libraries
// enable some that the contract never uses, so staking and IBC are accepted here, and their messages are
// refused only when they are sent.
var capabilities = []string{
	"iterator", "staking", "stargate", "ibc2",
	"cosmwasm_1_1", "cosmwasm_1_2", "cosmwasm_1_3", "cosmwasm_1_4", "cosmwasm_2_0", "cosmwasm_2_1", "cosmwasm_2_2",
}

// checkExports refuses a module that lacks a required export, has an entry point of the wrong type, or
// declares an unsupported version or capability.
func checkExports(m *meter.Module) error {
	for _, name := range slices.Sorted(maps.Keys(m.Exports)) {
		needs, isNeed := strings.CutPrefix(name, "requires_")
		switch {
		case strings.HasPrefix(name, "interface_version_") && name != version:
			return fmt.Errorf("it exports %.40q, and only %s is known", name, version)
		case isNeed && needs != "" && !slices.Contains(capabilities, needs):
			return fmt.Errorf("it requires the capability %.40q, and there are only %s", needs, strings.Join(capabilities, ", "))
		}
	}
	for _, name := range [...]string{version, allocate, "deallocate"} {
		if _, has := m.Exports[name]; !has {
			return fmt.Errorf("it does not export %s, which CosmWasm requires", name)
		}
	}

	for _, e := range entryPoints {
		s, has := m.Exports[e.name]
		if has && !s.Equal(signature(min(max(len(s.Parameters), e.least), e.most), meter.I32)) {
			return fmt.Errorf("its %s does not have the type that CosmWasm requires", e.name)
		}
	}
	return nil
}

// entryPoints lists the number of pointers that each entry point takes. Since CosmWasm 2.2, migrate may take
// a third.
var entryPoints = []struct {
	name        string
	least, most int
}{{allocate, 1, 1}, {instantiate, 3, 3}, {execute, 3, 3}, {query, 2, 2}, {migrate, 2, 3}, {sudo, 2, 2}, {reply, 2, 2}}

func signature(pointers int, results ...meter.Type) meter.Signature {
	return meter.Signature{Parameters: slices.Repeat([]meter.Type{meter.I32}, pointers), Results: results}
}
