// Command versitygw is a minimal versitygw for tests: its S3 API over a folder, for one user. The full
// program takes three times as long to compile. Both accept the arguments that tests pass:
//
//	versitygw --port HOST:PORT --access ID --secret KEY [--quiet] posix FOLDER
package main

import (
	"context"
	"flag"
	"fmt"
	"os"

	"github.com/versity/versitygw/backend/meta"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/embedgw"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "versitygw:", err)
		os.Exit(1)
	}
}

func run() error {
	port := flag.String("port", "127.0.0.1:7070", "where it listens")
	access := flag.String("access", "", "the user's ID")
	secret := flag.String("secret", "", "the user's key")
	quiet := flag.Bool("quiet", false, "log no requests")
	flag.Parse()
	if flag.NArg() != 2 || flag.Arg(0) != "posix" {
		return fmt.Errorf("want posix FOLDER, not %q", flag.Args())
	}
	folder := flag.Arg(1)
	if err := (meta.XattrMeta{}).Test(folder); err != nil {
		return fmt.Errorf("%s keeps no extended attributes: %w", folder, err)
	}
	store, err := posix.New(folder, meta.XattrMeta{}, posix.PosixOpts{})
	if err != nil {
		return err
	}
	return embedgw.RunVersityGW(context.Background(), store, &embedgw.Config{ // the limits are the full program's defaults
		RootUserAccess: *access, RootUserSecret: *secret, Ports: []string{*port}, Quiet: *quiet,
		MaxConnections: 250000, MaxRequests: 100000, MultipartMaxParts: 10000,
	})
}
