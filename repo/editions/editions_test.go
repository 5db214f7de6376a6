package editions

import (
	"math"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// introduced lists the behaviours that each edition adds. Stored blocks depend on these lists: an edition
// that is released must keep its entry.
var introduced = [Latest + 1][]string{
	Edition1: {
		"BatchExtensions", "ComparesStates", "IncrementsNull", "LogicLanguages",
		"LongValues", "NamedInHeader", "RecordsConflicts", "RevisitsExclusions", "ScalarsInText",
		"SchemaDependencies", "TableRules",
	},
	Edition2: {
		"AccessLists", "AdditionalKeys", "Amendments", "BlockTime", "BuiltinContracts", "CautiousPrediction",
		"CellMerge", "ContractLanguages", "ExtendedTypes", "FollowsUpstream", "GuardedContracts", "Handovers",
		"Indexes", "MixedTransactions", "NeedsUpgrade", "PermanentNames", "Proposals", "ProtectedBranches",
		"RetriesWaiting", "StepLimits", "WritersSeal",
	},
	Edition3: {
		"CountsConflicts", "KeepsCalls", "KeepsJoins", "ListMoves", "LogicByName", "MarkedReverts", "RivalRows", "SchemaCells", "SchemaNotes",
		"DerivedResults", "IndexesWaiting", "KeepsUnseenWrites", "ListsOpaqueRows", "PlainDeletions", "Shortcuts", "WritesAfterCalls",
		"CallsByName", "RevisedGrammar",
		"SeatedVoters", "LaterAdministrators",
		"CountsHolders", "PrivateFiles", "KeepsEthereumFailures", "BankQueries", "CompleteQuotes", "ContinuousHeads", "SignedRows",
		"GuardedReferences", "GuardedRoutes", "GuardedSplits", "LinksTrustWriters", "WitnessedChains", "SystemCalls", "FoundingFiles",
		"LargeNetworks",
	},
	Edition4: {"Holds", "NotedFills", "WholeRowCuts", "ErasableCuts", "ReservedTables"},
}

func TestEachEditionHasItsBehaviours(t *testing.T) {
	switches := slices.DeleteFunc(reflect.VisibleFields(reflect.TypeFor[Rules]()), func(f reflect.StructField) bool { return f.Anonymous })
	var enabled []string
	for edition, added := range introduced {
		enabled = append(enabled, added...)
		rules := reflect.ValueOf(Of(uint64(edition)))
		for _, field := range switches {
			if got, want := rules.FieldByIndex(field.Index).Bool(), slices.Contains(enabled, field.Name); got != want {
				t.Errorf("edition %d: %s is %t, want %t", edition, field.Name, got, want)
			}
		}
	}
	if len(switches) != len(enabled) {
		t.Errorf("Rules has %d fields, but the editions introduce %d", len(switches), len(enabled))
	}
}

func TestLaterRulesAreSpecified(t *testing.T) {
	page, err := os.ReadFile("../../docs/spec/editions.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range append(introduced[Edition3], introduced[Edition4]...) {
		if !strings.Contains(string(page), "`"+name+"`") {
			t.Errorf("the specification does not name %s", name)
		}
	}
}

func TestUnknownEditionsHaveTheLatestRules(t *testing.T) {
	for _, edition := range []uint64{Latest + 1, 1 << 32, math.MaxUint64} {
		if got := Of(edition); got != Of(Latest) {
			t.Errorf("edition %d has the rules %+v", edition, got)
		}
	}
}
