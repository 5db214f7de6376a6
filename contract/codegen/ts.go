package codegen

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"strings"

	"aergo/contract/lang"
)

// tsHelpers is the types and helpers that every TypeScript client contains.
//
//go:embed client.ts.txt
var tsHelpers string

// tsSubmitter is the TypeScript code that sends requests to a daemon, and the class Submitter.
//
//go:embed submitter.ts.txt
var tsSubmitter string

// tsLedger is the beginning of the TypeScript class Ledger.
//
//go:embed ledger.ts.txt
var tsLedger string

// tsType returns the TypeScript type of a result with the given contract type.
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

// tsAnswer returns the TypeScript type of the result of f.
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

// tsCall returns the TypeScript expression that builds a call of f.
func tsCall(contract string, f *lang.Function) string {
	arguments := formatParameters(f, func(name string, c lang.Column) string {
		if tsType(c.Type) == "Digits" {
			return "new Exact(" + name + ")"
		}
		return name
	})
	return fmt.Sprintf("call<%s>(%s, \"%x\", [%s])", tsAnswer(f), tsText(contract+"."+f.Name), f.Digest, arguments)
}

// tsComment formats paragraphs as a doc comment, preceded by a blank line.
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

// tsText returns a string or a list of strings as a TypeScript literal.
func tsText[T string | []string](text T) string {
	literal, _ := json.Marshal(text) // marshaling strings cannot fail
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

	// Methods for the contract's tables get their names first, so that on a collision the other generated
	// methods are renamed.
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
