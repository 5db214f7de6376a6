package contracts

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/contract/templates"
)

// WrittenJSON names the file that aergo contract new has written.
type WrittenJSON struct {
	File string `json:"file"`
}

func (a Commands) new() *cobra.Command {
	var template string
	c := &cobra.Command{
		Use: "new NAME", Short: "Create NAME.sql from a template", Args: cli.ExpectArgs(1, 1),
		Example: "  aergo contract new shop\n  aergo contract new coin --template token",
		RunE: func(_ *cobra.Command, args []string) error {
			return a.writeContract(strings.TrimSuffix(args[0], ".sql"), template)
		},
	}
	c.Flags().StringVar(&template, "template", templates.Starter,
		"start from `TEMPLATE`: "+strings.Join(templates.Names(), ", "))
	_ = c.RegisterFlagCompletionFunc("template", cobra.FixedCompletions(templates.Names(), cobra.ShellCompDirectiveNoFileComp))
	return c
}

func (a Commands) writeContract(name, template string) error {
	source, ok := templates.Source(template, filepath.Base(name))
	if !ok {
		return cli.Usagef("write --template and one of "+strings.Join(templates.Names(), ", "), "there is no template %q", template)
	}
	if templates.HasFixedName(template) && filepath.Base(name) != template {
		return cli.Usagef("aergo contract new "+template+" --template "+template,
			"a contract from the template %s must be named %[1]s, because other contracts know it by that name", template)
	}
	path, err := a.Path(name + ".sql")
	if err != nil {
		return err
	}

	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return cli.Usagef("choose another name, or move the file away", "%s.sql already exists", name)
	}
	if err != nil {
		return err
	}
	_, err = f.WriteString(source)
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}

	return a.UI.Result(WrittenJSON{path}, "Wrote %s.sql; test it with aergo contract test %s.sql\n", name, name)
}
