package demo

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// TourIntro is the text that is printed before the scenes of Tour.
const TourIntro = "Two people share a stock list. Each command is run as shown.\n"

// TourFiles returns the files that Tour starts with.
func TourFiles() map[string][]byte {
	orders := []byte("id,item,quantity\n")
	for id := 1; id <= 5000; id++ {
		orders = fmt.Appendf(orders, "%d,%s,%d\n", id, []string{"ink", "pad", "pen"}[id%3], 1+id%7)
	}
	return map[string][]byte{
		"shop/stock.csv": []byte("id,name,price,left\nink,Black ink,4,40\npad,Note pad,3,60\npen,Blue pen,12,100\n"),
		"orders.csv":     orders,
	}
}

// Tour shows the design in one screenful or two: a file, a counter, a rule, a tag, a conflict and a block
// that runs in parallel.
func Tour() []Scene {
	ann, ben := typistIn("ann", "shop"), typistIn("ben", "copy")
	refused, schedule := ben("put", "stock", "pen", "left=-1"), ann("dtt")
	refused.Exit = 1
	schedule.Lines = 6

	return []Scene{
		{`A CSV file becomes a table. "left" is a counter, and a rule guards it.`, []Command{
			ann("init", "-q"),
			ann("add", "-q", "stock.csv"),
			ann("schema", "-q", "stock", "--counter", "left", "--check", "left >= 0"),
			ann("commit", "-m", "Count the stock"),
			ann("tag", "v1"),
			typistIn("ben", ".")("clone", "-q", "shop", "copy"),
			refused,
		}},
		{`Both edit the same row of the file. Every change is signed by its author.`, []Command{
			editStock("ann", "shop", "12,100", "14,95", "ann sells 5 pens and sets the price to 14"),
			ann("commit", "-q", "-a", "-m", "Sell 5 pens"),
			editStock("ben", "copy", "12,100", "13,90", "ben sells 10 pens and sets the price to 13"),
			ben("commit", "-q", "-a", "-m", "Sell 10 pens"),
		}},
		{`A merge replays the changes: the sales add up, and only the price conflicts.`, []Command{
			ben("pull", "-q"),
			ben("conflicts", "-q"),
			ben("resolve", "-q", "stock", "pen", "price", "--take-other"),
			ben("push", "-q"),
			ann("diff", "v1", "master"),
		}},
		{`A commit is a block. It records a tree of its transactions, with which every
   clone replays them on all cores and gets the same result.`, []Command{
			ann("import", "-q", "../orders.csv", "--table", "orders", "--key", "id"),
			ann("commit", "-m", "Import the orders"),
			schedule,
			ben("pull", "-q"),
			ben("verify"),
		}},
	}
}

// editStock returns the step in which a person replaces a text in stock.csv.
func editStock(identity, folder, old, replacement, description string) Command {
	edit := func(_ context.Context, dir string) error {
		path := filepath.Join(dir, "stock.csv")
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(path, []byte(strings.Replace(string(text), old, replacement, 1)), 0o666)
	}
	return Command{Identity: identity, Folder: folder, Action: edit, Description: "in stock.csv, " + description}
}
