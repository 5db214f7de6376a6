package clients

import (
	"fmt"
	"strings"

	"aergo/contract/engine"
)

func tsType(typ string) string {
	switch typ {
	case "text", "bytes":
		return "string"
	case "bool":
		return "boolean"
	case "integer", "decimal":
		return "Digits"
	case "list":
		return "unknown[]"
	}
	return "unknown"
}

// tsWord returns how an argument is written into the line of a call.
func tsWord(name string, c engine.Column) string {
	if c.Type == "integer" || c.Type == "decimal" {
		return "digits(" + name + ")"
	}
	return "JSON.stringify(" + name + ")"
}

func tsClient(c Contract) string {
	var b strings.Builder
	fmt.Fprintf(&b, `// Calls the functions of contract %s, and reads its tables over HTTP.
//
// aergo contract client has written this from the contract with hash %s.
// Write it anew when the contract changes; do not edit it.

/** A number, or the digits of one that a number of JavaScript would round. */
export type Digits = number | string;

function digits(n: Digits): string {
  const text = String(n);
  if (!/^-?\d+(\.\d+)?$/.test(text)) throw new RangeError(text + " is no number in plain digits");
  return text;
}

/** JSON in which numbers are texts that a number of JavaScript would write otherwise. */
function exact(json: string): string {
  return json.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, (t) => (t.startsWith('"') || String(Number(t)) === t ? t : '"' + t + '"'));
}

/** A call, as one line for "aergo apply -" and "aergo submit -", which sign it. */
export type Call = string & { readonly call: unique symbol };

function call(name: string, digest: string, ...args: string[]): Call {
  return `+"`{\"call\":${JSON.stringify(name)},\"digest\":\"${digest}\",\"args\":[${args.join(\",\")}]}`"+` as Call;
}
`, c.Name, c.Hash)
	functions, rows, tables := reserved(), names{}, append(reserved(), "ask", "preview", "events", "rows", "url", "token", "constructor")
	for _, f := range called(c.Program) {
		words := parameters(f, tsWord)
		if words != "" {
			words = ", " + words
		}
		params := parameters(f, func(name string, c engine.Column) string { return name + ": " + tsType(c.Type) })
		fmt.Fprintf(&b, "\n/** %s */\nexport function %s(%s): Call {\n  return call(%q, \"%x\"%s);\n}\n", signature(f), functions.of(f.Name, false), params, c.Name+"."+f.Name, f.Digest, words)
	}
	var rowNames []string
	for _, t := range c.Program.Tables {
		name := rows.of(t.Name, true)
		rowNames = append(rowNames, name)
		fmt.Fprintf(&b, "\n/** A row of table %s. */\nexport interface %sRow {\n", t.Name, name)
		for _, col := range t.Columns {
			null := " | null"
			if isRequired(t, col.Name) {
				null = ""
			}
			fmt.Fprintf(&b, "  %q: %s%s;\n", col.Name, tsType(col.Type), null)
		}
		b.WriteString("}\n")
	}
	b.WriteString(tsLedger)
	for i, t := range c.Program.Tables {
		fmt.Fprintf(&b, "\n  /** The rows of %s, by their keys, at a revision or as they are now. */\n  %s(at = \"\"): AsyncGenerator<%sRow> {\n    return this.rows(%q, %s, %s, at);\n  }\n",
			t.Name, tables.of(t.Name, false), rowNames[i], t.Name, tsList(t.Key), tsList(columnNames(t)))
	}
	b.WriteString("}\n")
	return b.String()
}

func columnNames(t *engine.Table) []string {
	var names []string
	for _, c := range t.Columns {
		names = append(names, c.Name)
	}
	return names
}

func tsList(names []string) string {
	var out []string
	for _, n := range names {
		out = append(out, fmt.Sprintf("%q", n))
	}
	return "[" + strings.Join(out, ", ") + "]"
}

const tsLedger = `
/** What a contract has told by EMIT. */
export interface Event {
  contract: string; event: string; values: unknown[];
  tx: string; author: string; block: string; height: number; time: string; place: string;
}

/** A repository that a daemon serves: https://HOST/api/v1/repositories/NAME. */
export class Ledger {
  constructor(private readonly url: string, private readonly token = "") {}

  private async ask(verb: string, params: Record<string, string>): Promise<any> {
    const query = new URLSearchParams(Object.entries(params).filter(([, v]) => v !== ""));
    const headers: Record<string, string> = this.token ? { Authorization: "Bearer " + this.token } : {};
    const answer = await fetch(this.url + "/-/" + verb + "?" + query, { headers });
    const body = JSON.parse(exact(await answer.text()));
    if (!answer.ok) throw new Error(body.error?.message ?? answer.statusText);
    return body;
  }

  /** What a call would do now, without doing it: its result, events and changes. */
  preview(c: Call): Promise<{ result: unknown; events: unknown[]; changes: unknown[]; steps: number }> {
    return this.ask("call", { line: c });
  }

  /** Events behind a place; the place of the last one leads to the next. */
  async events(after = "", event = ""): Promise<Event[]> {
    return (await this.ask("events", { after, event })).items;
  }

  private async *rows<T>(table: string, key: string[], columns: string[], at: string): AsyncGenerator<T> {
    for (let cursor = ""; ; ) {
      const page = await this.ask("rows", { table, at, cursor });
      for (const row of page.items) {
        const names: unknown[] = key.length > 1 ? row.key : [row.key];
        const fields = columns.map((c) => [c, row.fields[c] ?? null]);
        yield Object.fromEntries([...fields, ...key.map((k, i) => [k, names[i]])]) as T;
      }
      if (page.next === null) return;
      cursor = page.next;
    }
  }
`
