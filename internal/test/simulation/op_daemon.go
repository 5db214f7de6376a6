package simulation

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"strings"

	"aergo/cmd/aergo/commands"
	"aergo/cmd/aergo/network"
	"aergo/cmd/aergo/ui"
)

// daemonFamily returns the simulated operations by which some people reach the central repository (the hub)
// through a daemon, while others keep using that repository's folder.
func daemonFamily() family {
	return family{weight: 2, operations: []operation{
		{"use-daemon", 6, (*actor).useDaemon},
		{"leave-daemon", 1, after((*actor).useDaemon, (*actor).leaveDaemon)},
	}}
}

func (a *actor) useDaemon() bool {
	// A daemon sees other writers of an object store up to a second late, which the model cannot express.
	if a.remote == "daemon" || a.model.exempts("no daemon for an object store", 35, a.isInStore(a.hub)) {
		return false
	}
	a.startDaemon()
	return a.run("remote add daemon $address", func() { a.remote = "daemon" })
}

func (a *actor) leaveDaemon() bool {
	return a.remote == "daemon" && a.run("remote rm daemon", func() { a.remote = "origin" })
}

// daemon is the command aergo daemon, running in this process.
type daemon struct {
	stop  context.CancelFunc
	ended chan struct{}
}

// startDaemon starts a daemon for the hub on the loopback interface, unless one is running, and stores its
// address in $address.
func (w *world) startDaemon() {
	if w.daemon != nil || w.violation != nil {
		return
	}
	const line = "daemon --root .. --listen 127.0.0.1:0 --gateway 127.0.0.1:0"
	w.script.add("AERGO_IDENTITY=" + w.hub.signer() + " aergo -C " + hubFolder + " " + line + " --json >daemon.json & daemon=$!")
	w.script.add("until [ -s daemon.json ]; do kill -0 $daemon; sleep 0.1; done")

	ctx, stop := context.WithCancel(w.ctx)
	w.daemon = &daemon{stop, make(chan struct{})}
	output, stdout := io.Pipe()
	env := w.environment(w.hub)
	args := append(strings.Fields(line), w.workerArguments()...)
	go func() {
		defer close(w.daemon.ended)
		commands.Run(ctx, args, &ui.Streams{Out: stdout, Err: io.Discard, JSON: true}, env)
		_ = stdout.Close() // closing a pipe cannot fail
	}()

	var ready network.DaemonJSON
	w.check(json.NewDecoder(bufio.NewReader(output)).Decode(&ready))
	w.check(output.Close())
	w.setVariable("address", `sed 's|.*"gateway":"\([^"]*\)".*|\1/hub|' daemon.json`, ready.Gateway+"/hub")
}

func (w *world) stopDaemon() {
	if w.daemon != nil {
		w.daemon.stop()
		<-w.daemon.ended
	}
}
