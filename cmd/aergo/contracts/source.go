package contracts

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/contract/aergosql/include"
	"aergo/contract/resolver"
	"aergo/contract/wasm"
	"aergo/internal/problem"
	"aergo/repo"
)

// readSource reads a contract from a file, or from standard input for "-", and expands its includes.
func (a Commands) readSource(file string) (include.Source, error) {
	text, err := a.readContractFile(file)
	if err != nil {
		return include.Source{}, err
	}

	if wasm.IsModule(string(text)) {
		return include.Source{Text: string(text)}, nil
	}
	if hint := moduleHint(file); hint != "" {
		return include.Source{}, cli.WithHint(hint, invalidSourceError(fmt.Errorf("%s is not a WebAssembly module in the binary format", file)))
	}

	source, err := include.Expand(filepath.Base(file), string(text), func(path string) ([]byte, error) {
		// Prefix the folder, so that an included file named "-" is not taken for standard input.
		text, err := a.readContractFile(filepath.Dir(file) + string(filepath.Separator) + filepath.FromSlash(path))
		if about, ok := errors.AsType[*fs.PathError](err); ok {
			err = about.Err
		}
		return text, err
	})
	if err != nil {
		return source, invalidSourceError(err)
	}
	return source, nil
}

// invalidSourceError says that a source is not a valid contract.
func invalidSourceError(err error) error {
	return problem.Mark(fmt.Errorf("contract: %w", err), resolver.ErrProgram)
}

// moduleHint says how to get a binary module from a file whose name suggests WebAssembly. It is empty for
// other names.
func moduleHint(file string) string {
	switch {
	case strings.HasSuffix(file, ".wasm"):
		return "build it again: cargo build --release --lib --target wasm32-unknown-unknown"
	case strings.HasSuffix(file, ".wasm.gz"):
		return "unpack it first: gunzip FILE"
	case strings.HasSuffix(file, ".wat"):
		return "translate it first: wat2wasm FILE"
	}
	return ""
}

// readContractFile reads a file, or standard input for "-". It stops one byte past the size limit for
// contract source or, if the input is a WebAssembly module, for modules.
func (a Commands) readContractFile(file string) ([]byte, error) {
	in, err := a.Input(file)
	if err != nil {
		return nil, err
	}
	defer in.Close()

	text, err := io.ReadAll(io.LimitReader(in, repo.MaxContractBytes+1))
	if err != nil || !wasm.IsModule(string(text)) {
		return text, err
	}
	rest, err := io.ReadAll(io.LimitReader(in, int64(wasm.MaxBytes+1-len(text))))
	return append(text, rest...), err
}
