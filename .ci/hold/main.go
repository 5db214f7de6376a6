// Command hold runs a command while it keeps a file open, as a virus scanner or a spreadsheet does:
//
//	hold FILE DURATION COMMAND...
package main

import (
	"log"
	"os"
	"os/exec"
	"time"
)

func main() {
	f, err := os.Open(os.Args[1]) // on Windows, nobody can replace it now
	if err != nil {
		log.Fatal(err)
	}
	duration, err := time.ParseDuration(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	time.AfterFunc(duration, func() { f.Close() })

	cmd := exec.Command(os.Args[3], os.Args[4:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		log.Fatal(err)
	}
}
