package main

import (
	"aergo/bridge/linkcheck"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/commands"
	"aergo/cmd/aergo/contracts"
	"aergo/cmd/aergo/files"
	"aergo/cmd/aergo/history"
	"aergo/cmd/aergo/hostcmd"
	"aergo/cmd/aergo/ledgers"
	"aergo/cmd/aergo/maintenancecmd"
	"aergo/cmd/aergo/merges"
	"aergo/cmd/aergo/network"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/sqlcommand"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/web"
	"aergo/ops/backup"
	"aergo/ops/exchange"
	"aergo/server/agent"
	"aergo/server/audit"
	"aergo/server/hostbackup"
	"aergo/server/hostcrypt"
	"aergo/server/search"

	"bytes"
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aergo/cmd/aergo/drafts"
	"aergo/cmd/aergo/encryptioncmd"
	"aergo/cmd/aergo/gitdriver"
	"aergo/cmd/aergo/peoplecmd"
	"aergo/cmd/aergo/ui"
	"aergo/ops/sheet"
	"aergo/repo/shape"
	"aergo/server/mirror"
	"aergo/server/notify/outbox"
	"aergo/server/people"
	"aergo/worktree/gitimport"
)

// shapes maps each heading of commands/JSON.md to a value of the type that it documents.
func shapes() map[string]any {
	return map[string]any{
		"error": &struct {
			Error ui.Problem `json:"error"`
		}{},
		"encryption status":     &hostcrypt.Status{},
		"encryption key":        &encryptioncmd.KeyJSON{},
		"encryption passphrase": &encryptioncmd.PassphraseJSON{},
		"error about a block": &struct {
			Error ui.Problem `json:"error"`
		}{},
		"init": &cli.InitialisedJSON{},
		"put, incr, del, apply, schema with columns": &shape.PendingSummary{},
		"sync":                  &merges.SyncedJSON{},
		"import":                &tables.ImportedJSON{},
		"schema":                &shape.Schema{},
		"commit, revert":        &cli.CommittedJSON{},
		"revert --keep-changed": &merges.RevertedJSON{},
		"undo, op log":          &history.OperationJSON{},
		"git setup":             &gitdriver.SetupJSON{},
		"import-git":            &gitimport.Result{},
		"restore":               &history.RestoredJSON{},
		"reset":                 &history.ResetJSON{},
		"show REV:FILE":         &history.ShownFileJSON{},
		"stash":                 &history.StashJSON{},
		"add":                   &tables.TakenJSON{},
		"status":                &history.StatusJSON{},
		"get, ls TABLE, export": &struct {
			Key    json.RawMessage `json:"key"`
			Fields json.RawMessage `json:"fields"`
		}{},
		"file put, file rm, file cp": &files.ChangedJSON{},
		"file ls":                    &files.FileJSON{},
		"file check":                 &files.CheckedJSON{},
		"file get":                   &files.WrittenJSON{},
		"sql":                        &map[string]json.RawMessage{},
		"sql that changes something": &shape.ExecuteResult{},
		"hooks, hooks list, hooks add, hooks remove, hooks test, hooks redeliver": &outbox.HookJSON{},
		"link, link add, link set, link follow, link resume, link remove":         &ledgers.LinkJSON{},
		"quote":              &ledgers.QuotedJSON{},
		"hooks watch":        &hostcmd.WatchJSON{},
		"search":             &tables.FoundJSON{},
		"ls":                 &shape.Table{},
		"export to a file":   &tables.ExportedJSON{},
		"log":                &shape.Block{},
		"show":               &shape.BlockDetails{},
		"diff":               &shape.Difference{},
		"diff --stat":        &shape.DiffStat{},
		"blame":              &shape.FieldBlame{},
		"why, excluded show": &shape.Story{},
		"dtt":                &shape.Schedule{},
		"branch, tag":        &shape.Name{},
		"directory, directory show, directory export":                                         &shape.Directory{},
		"directory add, directory adopt, directory grant, directory revoke, directory rotate": &network.DirectoryChangedJSON{},
		"directory key":                &shape.Person{},
		"contract list, contract show": &shape.Contract{},
		"contract interface":           &shape.Interface{},
		"contract new":                 &contracts.WrittenJSON{},
		"contract test":                &contracts.TriedJSON{},
		"call":                         &shape.CallResult{},
		"agent":                        &agent.Report{},
		"relay":                        &ledgers.RelayedJSON{},
		"messages":                     &ledgers.MessageJSON{},
		"events":                       &shape.TracedEvent{},
		"checkout, switch":             &history.CheckoutJSON{},
		"merge, cherry-pick, excluded replay, excluded drop": &merges.MergedJSON{},
		"conflicts":                           &shape.ConflictWithChoices{},
		"conflicts --summary":                 &exchange.ConflictCount{},
		"resolve without a key":               &merges.ResolvedAllJSON{},
		"resolve":                             &merges.ResolvedJSON{},
		"excluded list":                       &shape.Exclusion{},
		"excluded list -v":                    &shape.DisputeDetails{},
		"excluded replay --set":               &merges.RepairedJSON{},
		"log --excluded":                      &shape.BlockExclusions{},
		"clone":                               &cli.ClonedJSON{},
		"create":                              &share.CreatedJSON{},
		"daemon audit":                        &audit.Event{},
		"daemon search":                       &search.Hit{},
		"daemon backup":                       &hostbackup.Backup{},
		"copy":                                &maintenancecmd.CopiedJSON{},
		"daemon restore":                      &hostbackup.RestoreResult{},
		"daemon schedules":                    &mirror.State{},
		"remote":                              &share.RemoteJSON{},
		"invite":                              &share.InvitedJSON{},
		"share":                               &share.LocationJSON{},
		"network known":                       &network.KnownNetworkJSON{},
		"fetch":                               &merges.FetchedJSON{},
		"pull":                                &merges.PulledJSON{},
		"push":                                &merges.PushedJSON{},
		"sql --serve":                         &sqlcommand.ServeJSON{},
		"web":                                 &web.ReadyJSON{},
		"worker":                              &hostcmd.WorkerReadyJSON{},
		"drafts":                              &sheet.Draft{},
		"drafts commit":                       &sheet.CommitResult{},
		"drafts drop":                         &drafts.DroppedJSON{},
		"daemon":                              &network.DaemonJSON{},
		"daemon init":                         &network.DaemonKeysJSON{},
		"daemon --show-peer":                  &network.PeerJSON{},
		"network init":                        &network.NetworkFoundedJSON{},
		"network ticket":                      &network.TicketJSON{},
		"network change":                      &network.ChangeVotedJSON{},
		"network changes":                     &shape.Amendment{},
		"network settings":                    &shape.Settings{},
		"network status":                      &shape.NetworkStatus{},
		"network local":                       &network.LocalJSON{},
		"daemon token":                        &network.TokenJSON{},
		"daemon --show-config":                &network.SettingJSON{},
		"submit":                              &shape.SubmittedLines{},
		"submit --each":                       &share.LineJSON{},
		"submit --status":                     &shape.SubmitResult{},
		"proposals, propose":                  &shape.Proposal{},
		"proposals show":                      &shape.ProposalDetails{},
		"proposals rule":                      &shape.Protection{},
		"verify":                              &maintenancecmd.VerifiedJSON{},
		"fsck":                                &maintenancecmd.FsckJSON{},
		"gc":                                  &maintenancecmd.GcJSON{},
		"erase":                               &maintenancecmd.ErasedJSON{},
		"upgrade":                             &maintenancecmd.UpgradedJSON{},
		"fsck --repair":                       &maintenancecmd.RepairedJSON{},
		"doctor":                              &maintenancecmd.FindingJSON{},
		"store volumes":                       &maintenancecmd.VolumeJSON{},
		"store check":                         &maintenancecmd.StoreJSON{},
		"store extend":                        &maintenancecmd.LocationsJSON{},
		"backup":                              &maintenancecmd.BackupJSON{},
		"backup verify":                       &backup.Verdict{},
		"backup restore":                      &maintenancecmd.RestoredJSON{},
		"bundle create":                       &maintenancecmd.BundleJSON{},
		"prove":                               &network.ProvedJSON{},
		"verify-proof":                        &network.ProvenJSON{},
		"verify-proof of evidence":            &network.EvidenceJSON{},
		"checkpoint":                          &network.CheckpointJSON{},
		"checkpoint verify":                   &network.CheckedJSON{},
		"checkpoint verify without a network": &network.CheckedRefsJSON{},
		"directory founding":                  &cli.FoundingFileJSON{},
		"checkpoint key":                      &network.VerifierKeyJSON{},
		"version":                             &commands.VersionJSON{},

		"host delete, host rename":     &share.MovedJSON{},
		"push --delete, push --rename": &merges.EditedBranchJSON{},

		"people, people list, people show": &people.PersonJSON{},
		"people teams":                     &people.TeamJSON{},
		"people log, and the commands of people that change something": &people.Result{},
		"link witness":                   &ledgers.StatementJSON{},
		"link witness in a hub":          &ledgers.VoteJSON{},
		"link check":                     &linkcheck.Finding{},
		"split":                          &ledgers.SplitJSON{},
		"split --follow":                 &ledgers.FollowedJSON{},
		"commit --price, submit --price": &shape.Price{},
		"link ticket":                    &ledgers.TicketJSON{},
		"people revoke":                  &peoplecmd.RevokedJSON{},
		"people prove":                   &peoplecmd.ProofJSON{},
	}
}

// TestDocumentedJSONShapesMatchPrintedTypes decodes each example into the type that the program prints, and
// checks that it encodes back to the same bytes. So the example has exactly the type's members, in order.
func TestDocumentedJSONShapesMatchPrintedTypes(t *testing.T) {
	text, err := os.ReadFile("commands/JSON.md")
	if err != nil {
		t.Fatal(err)
	}
	short := regexp.MustCompile(`([0-9a-f]{8})\.\.\.`)
	open := shapes()
	heading := ""
	inExample := false
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSuffix(line, "\n")
		switch {
		case strings.HasPrefix(line, "### "):
			heading = strings.TrimPrefix(line, "### ")
		case strings.HasPrefix(line, "```"):
			inExample = line == "```json"
		case inExample:
			shape, ok := open[heading]
			if !ok {
				t.Errorf("%s: no shape of this name, or a second example", heading)
				continue
			}
			delete(open, heading)
			want := short.ReplaceAllStringFunc(line, func(s string) string { return strings.Repeat(s[:8], 8) })
			dec := json.NewDecoder(strings.NewReader(want))
			dec.DisallowUnknownFields()
			if err := dec.Decode(shape); err != nil {
				t.Errorf("%s: %v", heading, err)
				continue
			}
			var got bytes.Buffer
			enc := json.NewEncoder(&got)
			enc.SetEscapeHTML(false)
			if err := enc.Encode(shape); err != nil {
				t.Fatal(err)
			}
			if strings.TrimSpace(got.String()) != want {
				t.Errorf("%s: documented\n%s\nprinted\n%s", heading, want, got.String())
			}
		}
	}
	for heading := range open {
		t.Errorf("%s: not documented", heading)
	}
}

// TestHelpExplainsTheJSONOfEveryCommand also checks that a subcommand without a section gets its parent's.
func TestHelpExplainsTheJSONOfEveryCommand(t *testing.T) {
	d := newRunner(t)
	for _, c := range commands.NewRoot(&cli.App{UI: &ui.Streams{}}).Commands() {
		if !c.Runnable() || slices.Contains([]string{"completion", "demo", "help"}, c.Name()) || c.Hidden {
			continue
		}
		if out := d.must("help", "json", c.Name()); !strings.Contains(out, "\n{\"") || strings.Contains(out, "```") {
			t.Errorf("help json %s: %q", c.Name(), out)
		}
	}
	const want = "backup restore\n\n" + `{"path":"/srv/ledger/.aergo","made":"2026-01-02T03:04:05Z"}` + "\n"
	if got := d.must("help", "json", "backup", "restore"); got != want {
		t.Errorf("help json backup restore: %q, want %q", got, want)
	}
	if out := d.must("help", "json", "proposals", "approve"); !strings.HasPrefix(out, "proposals, propose\n") {
		t.Errorf("help json proposals approve: %q", out)
	}
	if code := d.run(t.Context(), "help", "json", "nonsense"); code != 2 {
		t.Errorf("help json nonsense: exit code %d", code)
	}
}
