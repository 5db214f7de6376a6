// Package wasm runs contracts that are WebAssembly modules with the CosmWasm interface. A module's storage is
// a closed table, its messages and queries are calls to other contracts of any language, and its coins are
// the tokens of such contracts. SPECIFICATION.md defines which modules are accepted and what they cost; both
// are frozen.
//
// Package meter validates and instruments the instructions, package bytecode translates them, and package
// engine executes them.
package wasm

import (
	"bytes"
	"compress/flate"
	"fmt"
	"io"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/wasm/engine"
	"aergo/contract/wasm/meter"
)

// Limits of a module, in bytes.
const (
	MaxBytes       = meter.MaxBytes
	MaxPackedBytes = 440 << 10 // leaves room for the other fields of the contract's row
	maxRatio       = 8         // maximum compression ratio, so that a small upload cannot cause much validation
)

// Language implements lang.Language and lang.Packer. The zero Language is ready, and safe for concurrent
// use.
type Language struct{ Machine engine.Machine }

// IsModule reports whether source begins with WebAssembly's magic number.
func IsModule(source string) bool { return strings.HasPrefix(source, meter.Magic) }

// Recognizes implements lang.Language.
func (*Language) Recognizes(source string) bool { return IsModule(source) }

// Pack implements lang.Packer, by DEFLATE.
func (*Language) Pack(source string) ([]byte, error) {
	var out bytes.Buffer
	for _, level := range [...]int{flate.DefaultCompression, flate.HuffmanOnly} { // HuffmanOnly always stays within maxRatio
		out.Reset()
		w, _ := flate.NewWriter(&out, level) // the level is valid, and a bytes.Buffer cannot fail
		_, _ = io.WriteString(w, source)
		_ = w.Close()
		if len(source) <= maxRatio*out.Len() {
			break
		}
	}
	if out.Len() > MaxPackedBytes {
		return nil, &lang.Error{
			Message: fmt.Sprintf("the compressed module has %d bytes, but the limit is %d", out.Len(), MaxPackedBytes), Help: helpBuild,
		}
	}
	return out.Bytes(), nil
}

// Unpack implements lang.Packer.
func (*Language) Unpack(packed []byte) (string, bool) {
	var source strings.Builder
	most := min(maxRatio*len(packed), MaxBytes)
	_, err := io.Copy(&source, io.LimitReader(flate.NewReader(bytes.NewReader(packed)), int64(most)+1))
	return source.String(), err == nil && source.Len() <= most
}

const helpBuild = "build it with cosmwasm-std 1 to 3, using cargo build --release --lib --target wasm32-unknown-unknown or CosmWasm's optimizer"

// Compile implements lang.Language. The program is a lang.TableNamer.
func (l *Language) Compile(source string) (lang.Program, error) {
	m, err := meter.Rewrite([]byte(source))
	if err == nil {
		err = checkShape(m)
	}
	if err == nil {
		err = checkExports(m)
	}
	p := &program{machine: &l.Machine, module: m}
	if err == nil {
		p.imports, err = resolveImports(m.Imports)
	}
	if err != nil {
		return nil, &lang.Error{Message: "the module is not accepted: " + err.Error(), Help: helpBuild}
	}
	return p.As("contract"), nil
}
