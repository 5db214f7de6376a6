// Package modules builds WebAssembly modules for tests: a contract that obeys scripted messages, modules
// assembled from parts, and random modules. It has its own encoder for the binary format, independent of
// aergo's reader.
package modules

import (
	_ "embed" // for the puppet
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// Puppet is the contract compiled from puppet.wat, which documents the messages that it obeys.
//
//go:embed puppet.wasm
var Puppet string

// Version returns a module that behaves like module, but has a different checksum for each name.
func Version(module, name string) string { return module + Section(0, Sized(name)) }

// Send returns the message that makes the test contract [Puppet] send the given CosmWasm submessages.
func Send(submessages ...string) string {
	return `say {"ok":{"messages":[` + strings.Join(submessages, ",") + `]}}`
}

// Execute returns a submessage that sends message to contract. more holds additional JSON members, each
// preceded by a comma.
func Execute(contract, message, replyOn, more string) string {
	return fmt.Sprintf(`{"id":7,"reply_on":%q,"msg":{"wasm":{"execute":{"contract_addr":"contract:%s","msg":%q,"funds":[]}}}%s}`,
		replyOn, contract, Base64(message), more)
}

// Base64 encodes text as CosmWasm encodes its type Binary.
func Base64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// The value types of WebAssembly, in the binary format.
const (
	I32 = "\x7f"
	I64 = "\x7e"
	F32 = "\x7d"
	F64 = "\x7c"
)

// Module holds the parts of a module, each in the binary format.
type Module struct {
	Imports       []Function // imported from env; their Code is unused
	Functions     []Function
	Table, Memory string // their limits; empty for none
	Globals       []string
	Elements      []string
	Data          []string
	Exports       []string // in addition to the named functions
}

// Function is a function of a Module. Each has its own type, whose index equals the function's index.
type Function struct {
	Name                        string
	Parameters, Results, Locals string // one type byte per value
	Code                        string // without the final end instruction
}

// String returns the module in WebAssembly's binary format.
func (m Module) String() string {
	var types, imports, declared, bodies []string
	exports := slices.Clip(m.Exports)
	for i, f := range slices.Concat(m.Imports, m.Functions) {
		types = append(types, "\x60"+Sized(f.Parameters)+Sized(f.Results))
		if i < len(m.Imports) {
			imports = append(imports, Sized("env")+Sized(f.Name)+"\x00"+Number(i))
			continue
		}
		locals := []byte(Number(len(f.Locals)))
		for _, t := range []byte(f.Locals) {
			locals = append(locals, 1, t)
		}
		declared, bodies = append(declared, Number(i)), append(bodies, Sized(string(locals)+f.Code+"\x0b"))
		if f.Name != "" {
			exports = append(exports, Sized(f.Name)+"\x00"+Number(i))
		}
	}

	var tables, memories []string
	if m.Table != "" {
		tables = []string{"\x70" + m.Table}
	}
	if m.Memory != "" {
		memories = []string{m.Memory}
	}
	var out strings.Builder
	out.WriteString("\x00asm\x01\x00\x00\x00")
	for id, entries := range [][]string{1: types, imports, declared, tables, memories, m.Globals, exports, 9: m.Elements, bodies, m.Data} {
		if len(entries) > 0 {
			out.WriteString(Section(byte(id), Number(len(entries))+strings.Join(entries, "")))
		}
	}
	return out.String()
}

// Section encodes a section with the given ID.
func Section(id byte, content string) string { return string(id) + Sized(content) }

// Sized returns content prefixed with its length.
func Sized(content string) string { return Number(len(content)) + content }

// Number encodes a count or an index as unsigned LEB128.
func Number(n int) string { return string(binary.AppendUvarint(nil, uint64(n))) }

// Const returns an i32.const.
func Const(n int32) string { return "\x41" + signed(int64(n)) }

// Const64 returns an i64.const.
func Const64(n int64) string { return "\x42" + signed(n) }

func signed(n int64) string {
	if n >= -64 && n < 64 {
		return string([]byte{byte(n) & 0x7f})
	}
	return string([]byte{byte(n) | 0x80}) + signed(n>>7)
}
