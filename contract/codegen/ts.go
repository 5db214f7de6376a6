package codegen

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"strings"

	"aergo/contract/lang"
)

// tsHelpers are the types and helpers that every client in TypeScript has.
//
//go:embed client.ts.txt
var tsHelpers string

// tsSubmitter is how it asks a daemon, and its class Submitter.
//
//go:embed submitter.ts.txt
var tsSubmitter string

// tsLedger is the beginning of its class Ledger.
//
//go:embed ledger.ts.txt
var tsLedger string

// tsType is the type of values that come back.
func tsType(typ string) string {
	switch typ {
	case "text":
		return "string"
	case "bytes":
		return "Bytes"
	case "file":
		return "StoredFile"
	case "bool":
		return "boolean"
	case "integer", "decimal":
		return "Digits"
	case "list":
		return "unknown[]"
	}
	return "unknown"
}

// tsAnswer is the type of a function's answer.
func tsAnswer(f *lang.Function) string {
	if typ := tsType(f.Returns); typ != "unknown" {
		return typ + " | null"
	}
	return "unknown"
}

func tsParameter(name string, c lang.Column) string {
	typ := tsType(c.Type)
	return name + ": " + typ + map[string]string{"Digits": " | bigint", "Bytes": " | Uint8Array"}[typ]
}

// tsCall returns the expression that makes the line of a call.
func tsCall(contract string, f *lang.Function) string {
	arguments := formatParameters(f, func(name string, c lang.Column) string {
		if tsType(c.Type) == "Digits" {
			return "new Exact(" + name + ")"
		}
		return name
	})
	return fmt.Sprintf("call<%s>(%s, \"%x\", [%s])", tsAnswer(f), tsText(contract+"."+f.Name), f.Digest, arguments)
}

// tsComment returns paragraphs as a comment, behind an empty line.
func tsComment(indent string, paragraphs ...string) string {
	lines := commentLines(paragraphs...)
	for i, line := range lines {
		lines[i] = strings.TrimRight(" * "+strings.ReplaceAll(line, "*/", `*\/`), " ")
	}
	if len(lines) == 1 {
		return "\n" + indent + "/*" + lines[0][1:] + " */\n"
	}
	return "\n" + indent + "/**\n" + indent + strings.Join(lines, "\n"+indent) + "\n" + indent + " */\n"
}

// tsText returns a text or a list of texts as a literal.
func tsText[T string | []string](text T) string {
	literal, _ := json.Marshal(text) // texts always have one
	return string(literal)
}

func tsClient(c Contract) string {
	var b, ledger strings.Builder
	b.WriteString(tsComment("",
		fmt.Sprintf("Calls the functions of contract %s, and reads its tables and events over HTTP.", c.Name), c.Program.Comment,
		fmt.Sprintf("aergo contract client has written this from the contract with hash %s.\nWrite it anew when the contract changes; do not edit it.", c.Hash))[1:])
	b.WriteString("\n" + tsHelpers)

	functions := reservedInModules()
	for _, f := range publicFunctions(c.Program) {
		fmt.Fprintf(&b, "%sexport function %s(%s): Call<%s> {\n  return %s;\n}\n",
			tsComment("", signature(f), f.Comment), functions.allocate(f.Name, false),
			formatParameters(f, tsParameter), tsAnswer(f), tsCall(c.Name, f))
	}

	// Tables get their names first, so that they keep them whatever else there is.
	methods, rows, events := append(reserved(), "ask", "preview", "events", "rows", "url", "token", "constructor"), nameSet{}, nameSet{}
	for _, t := range c.Program.Tables {
		tsTable(&b, &ledger, t, rows.allocate(t.Name, true)+"Row", methods.allocate(t.Name, false))
	}
	for _, f := range publicFunctions(c.Program) {
		if isReadOnly(f) {
			tsAsk(&ledger, c.Name, f, methods.allocate("ask_"+f.Name, false))
		}
	}
	for _, e := range c.Program.Events() {
		tsEvent(&b, &ledger, c.Name, e, events.allocate(e.Name, true)+"Event", methods.allocate(e.Name+"_events", false))
	}
	return b.String() + "\n" + tsSubmitter + "\n" + tsLedger + ledger.String() + "}\n"
}

func tsTable(types, ledger *strings.Builder, t *lang.Table, name, method string) {
	fmt.Fprintf(types, "%sexport interface %s {\n", tsComment("", "A row of table "+t.Name+"."), name)
	var columns []string
	for _, c := range t.Columns {
		null := " | null"
		if isRequired(t, c.Name) {
			null = ""
		}
		fmt.Fprintf(types, "  %s: %s%s;\n", tsText(c.Name), tsType(c.Type), null)
		columns = append(columns, c.Name)
	}
	types.WriteString("}\n")

	fmt.Fprintf(ledger, "%s  %s(at = \"\"): AsyncGenerator<%s> {\n    return this.rows(%s, %s, %s, at);\n  }\n",
		tsComment("  ", "The rows of "+t.Name+", by their keys, at a revision or as they are now."),
		method, name, tsText(t.Name), tsText(t.Key), tsText(columns))
}

func tsAsk(ledger *strings.Builder, contract string, f *lang.Function, method string) {
	declared := strings.TrimPrefix(formatParameters(f, tsParameter)+`, at = ""`, ", ")
	fmt.Fprintf(ledger, "%s  async %s(%s): Promise<%s> {\n    return (await this.preview(%s, at)).result;\n  }\n",
		tsComment("  ", "The answer of "+signature(f)+", at a revision or now.", f.Comment), method, declared, tsAnswer(f), tsCall(contract, f))
}

func tsEvent(types, ledger *strings.Builder, contract string, e lang.Event, name, method string) {
	values := valueNames(e, reservedInModules(), false)
	for i := range values {
		if typ := tsType(e.Types[i]); typ != "unknown" {
			values[i] += ": " + typ + " | null"
		} else {
			values[i] += ": Value"
		}
	}
	fmt.Fprintf(types, "%sexport interface %s extends Event {\n  event: %s;\n  values: [%s];\n}\n",
		tsComment("", "Event "+e.Name+"."), name, tsText(e.Name), strings.Join(values, ", "))

	fmt.Fprintf(ledger, "%s  %s(after = \"\"): AsyncGenerator<%s> {\n    return this.$events(%s, %s, %d, after);\n  }\n",
		tsComment("  ", fmt.Sprintf("All events %s with %d values behind a place, the earliest first.", e.Name, e.Values)),
		method, name, tsText(contract), tsText(e.Name), e.Values)
}
