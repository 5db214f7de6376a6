package tables

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format"
	"aergo/format/fieldargs"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

type putOptions struct {
	table, key string
	fields     []string
	unset      []string
	insert     bool
	replace    bool
	exact      bool
	force      bool
}

// Put returns the command aergo put.
func (a Commands) Put() *cobra.Command {
	var o putOptions
	c := &cobra.Command{
		Use:   "put TABLE KEY FIELD=VALUE... | @FILE.json",
		Short: "Set fields of a row, creating it if needed",
		Long: `Set fields of a row, creating the row if needed. Its other fields are unchanged.
KEY is a text or a number, or a JSON array if the key has several columns.

  FIELD=VALUE    a value of the column's type; without one, a number, true,
                 false, null or JSON array if VALUE is exactly that, else text
  FIELD:=JSON    any JSON value
  FIELD:=@FILE   a file's content, as text or bytes; any size in a file column
  @FILE, @-      the fields of a JSON object in a file, or on standard input

In a counter column (aergo schema TABLE --counter COLUMN), put records the
difference from the old number, so that a merge sums concurrent edits. --exact
sets the number instead.`,
		Example: `  aergo put accounts ada balance=10 name="Ada Lovelace"
  aergo put accounts ada 'tags:=["vip"]' --unset note
  aergo put prices '["eu","42"]' amount=9.90
  aergo put accounts ada @row.json
  aergo put letters 1871-03-02 text:=@letter.txt scan:=@letter.png`,
		Args:              cli.ExpectArgs(2, -1),
		ValidArgsFunction: a.CompleteRow(-1, "="),
		Annotations:       cli.LeavesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) error {
			o.table, o.key, o.fields = args[0], args[1], args[2:]
			if len(o.fields) == 0 && len(o.unset) == 0 && !o.replace && !o.insert {
				return cli.Usagef("usage: "+c.UseLine(), "put: name at least one FIELD=VALUE")
			}
			return a.put(c.Context(), o)
		},
	}
	f := c.Flags()
	f.StringArrayVar(&o.unset, "unset", nil, "remove `FIELD` (repeatable)")
	f.BoolVar(&o.insert, "insert", false, "fail if the row exists")
	f.BoolVar(&o.replace, "replace", false, "remove all other fields of the row")
	f.BoolVar(&o.exact, "exact", false, "set a counter instead of adding to it; in a merge, never treat another's equal change as this one")
	f.BoolVar(&o.force, "force", false, "in a merge, overwrite the other side's values without a conflict")
	c.MarkFlagsMutuallyExclusive("insert", "replace")
	c.MarkFlagsMutuallyExclusive("exact", "force")
	return c
}

func (a Commands) put(ctx context.Context, o putOptions) error {
	spec := table.Spec{Code: table.Put, Unset: o.unset}
	switch {
	case o.insert:
		spec.Code = table.Insert
	case o.replace:
		spec.Code = table.Replace
	}
	if o.exact {
		spec.Flags |= table.Exact
	}
	if o.force {
		spec.Flags |= table.Force
	}
	return a.changeRow(ctx, o.table, o.key, o.fields, spec)
}

// changeRow adds a pending transaction with a single operation on one row, and prints the result.
func (a Commands) changeRow(ctx context.Context, tableName, key string, fields []string, spec table.Spec) error {
	return a.WithRepository(ctx, func(r repo.API) (err error) {
		spec.Table = tableName
		if spec.Key, err = r.ParseKey(ctx, tableName, key); err != nil {
			return err
		}
		if err := checkStaysPrivate(ctx, r, tableName, spec, fields); err != nil {
			return err
		}
		if spec.Fields, err = a.ReadFields(ctx, r, tableName, fields); err != nil {
			return err
		}
		if a.UI.ErrIsTerminal && !a.UI.Quiet && spec.Code != table.Del {
			a.noteNew(ctx, r, spec, key)
		}
		p, err := r.Apply(ctx, a.CommandName, [][]table.Spec{{spec}})
		if errors.Is(err, repo.ErrColumns) {
			return cli.WithHint("aergo schema "+tableName+" shows the columns", unwrapSingle(err))
		}
		if err != nil {
			return unwrapSingle(err)
		}
		if a.UI.JSON {
			return a.UI.PrintJSON(shape.OfPendingSummary(p))
		}
		cli.NoteWidened(a.UI, p.Grown)
		cli.NoteExceptions(a.UI, p.Exceptions)
		if p.Transactions == 0 {
			a.UI.Tell("%s is unchanged\n", cleanRow(tableName, spec.Key))
			return nil
		}
		a.UI.Tell("%s %s on %s (%s)\n%s",
			titleOf(spec.Code), cleanRow(tableName, spec.Key), p.Branch, cli.Uncommitted(p.Pending), cli.CounterLines(p.Counters))
		return nil
	})
}

// checkStaysPrivate refuses FIELD:=@FILE, which stores a public file, in place of a private file.
func checkStaysPrivate(ctx context.Context, r repo.API, tableName string, spec table.Spec, args []string) error {
	if len(spec.Key) != 1 || !slices.ContainsFunc(args, func(arg string) bool { return strings.Contains(arg, ":=@") }) {
		return nil
	}
	schema, err := r.Schema(ctx, tableName, "")
	if err != nil || schema == nil {
		return err
	}
	at := slices.IndexFunc(schema.Columns, func(c table.Column) bool { return c.Type == value.TypeFile })
	if at < 0 || !slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, schema.Columns[at].Name+":=@") }) {
		return nil
	}

	path, mayBePrivate := spec.Key[0].String(), false
	// The listing fails for a new row, and for a table in which file put cannot have stored anything.
	_ = r.ListFiles(ctx, filetable.ListRequest{Table: tableName, Path: path, Here: true}, func(f filetable.File) error {
		mayBePrivate = mayBePrivate || f.Path == path && (f.Readers != "" || !f.Here)
		return nil
	})
	if !mayBePrivate {
		return nil
	}
	return cli.Usagef("to keep its readers, run aergo file put FILE --table "+cli.ShellWord(tableName)+" --to "+cli.ShellWord(path),
		"%s is private or was not downloaded, and :=@ would store a public file", path)
}

// ReadFields parses the field arguments of aergo put: FIELD=VALUE, FIELD:=JSON, FIELD:=@FILE and @FILE.
func (a Commands) ReadFields(ctx context.Context, r repo.API, tableName string, args []string) ([]value.Field, error) {
	schema, err := r.Schema(ctx, tableName, "")
	if err != nil {
		return nil, err
	}
	typeOf := func(name string) (value.Type, bool) {
		if schema == nil {
			return 0, false
		}
		c, ok := schema.Column(name)
		// If the column's type was inferred rather than declared, it may be widened. So the value is parsed
		// without regard to that type, unless the type is text.
		return c.Type, ok && (!c.Found || c.Type == value.TypeText)
	}
	var all []value.Field
	seen := map[string]bool{}
	for _, arg := range args {
		var fields []value.Field
		if name, ok := strings.CutPrefix(arg, "@"); ok && !strings.Contains(arg, "=") {
			fields, err = a.fieldsFrom(name)
		} else if name, file, ok := strings.Cut(arg, ":=@"); ok && !strings.Contains(name, "=") {
			var in io.ReadCloser
			if in, err = a.Input(file); err == nil {
				fields, err = readField(ctx, r, name, in, typeOf)
				in.Close()
			}
		} else {
			fields, err = fieldargs.ParseField(arg, typeOf)
		}
		if err != nil {
			return nil, err
		}
		for _, f := range fields {
			if seen[f.Name] {
				return nil, cli.Usagef("write each field once", "field %s is given twice", f.Name)
			}
			seen[f.Name] = true
		}
		all = append(all, fields...)
	}
	return all, nil
}

// readField returns a field with the content of in. For a column of type file, it stores the content
// separately and the field refers to it.
func readField(ctx context.Context, r repo.API, name string, in io.Reader, typeOf func(string) (value.Type, bool)) ([]value.Field, error) {
	if t, _ := typeOf(name); t != value.TypeFile {
		return fieldargs.ReadField(name, in, typeOf)
	}
	ref, err := r.StoreFile(ctx, in)
	return []value.Field{{Name: name, Enc: value.AppendFile(nil, ref)}}, err
}

// fieldsFrom reads the JSON object in a file.
func (a Commands) fieldsFrom(name string) ([]value.Field, error) {
	text, err := a.ReadInput(name, format.MaxJSONBytes)
	if err != nil {
		return nil, err
	}
	fields, err := fieldargs.ParseFields(text)
	if err != nil {
		return nil, cli.InFile(name, err)
	}
	return fields, nil
}

// nearRows is the maximum number of rows that are searched for a similar key to suggest.
const nearRows = 500

// noteNew prints a note if a change creates a table or a row, and suggests a similar existing name in case of
// a typo.
func (a Commands) noteNew(ctx context.Context, r repo.API, spec table.Spec, key string) {
	names := cli.TableNames(ctx, r)
	what, word, near := "new table "+spec.Table, spec.Table, names
	if slices.Contains(names, spec.Table) {
		if _, err := r.Get(ctx, spec.Table, key, ""); !errors.Is(err, repo.ErrNoRow) {
			return
		}
		what, word, near = "new row "+cleanRow(spec.Table, spec.Key), keytext.Format(spec.Key), nil
		_ = rowsOf(ctx, r, spec.Table, "", nearRows)(func(row repo.Row) error { // on error there is simply no suggestion
			near = append(near, keytext.Format(row.Key))
			return nil
		})
	}
	if meant, ok := ui.Suggest(word, near); ok && len(word) > 2 && strings.ContainsFunc(word, unicode.IsLetter) {
		what += "; if you meant " + ui.Clean(meant) + ", run aergo undo"
	}
	a.UI.Note("%s", what)
}
