package replay

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table/value"
)

// Transfers is a series of payments between accounts, in blocks.
type Transfers struct {
	Opening []Balance
	Blocks  []TransferBlock // only the blocks that have transfers, in order
	Final   []Balance
}

// Balance is the amount of an asset that an account holds.
type Balance struct {
	Asset, Account string
	Balance        json.Number
}

// TransferBlock is a block of transfers, with the digest and number of all non-zero balances after it.
type TransferBlock struct {
	Number    uint64
	Transfers []Transfer
	Digest    Digest
	NonZero   uint64
}

// Transfer moves an amount of an asset.
type Transfer struct{ Asset, From, To, Amount string }

// The table in which transfers are replayed, and its only field.
const (
	balances     = "balances"
	balanceField = "balance"
)

// LoadTransfers reads transfers from their folder. It returns ErrBadCase for invalid contents, or the error
// from reading the folder.
func LoadTransfers(folder fs.FS) (*Transfers, error) {
	t := &Transfers{}
	byNumber := map[uint64][]Transfer{}
	for _, part := range []struct {
		file string
		read func(line []byte) error
	}{
		{"opening.jsonl.zst", readBalance(&t.Opening)},
		{"final.jsonl.zst", readBalance(&t.Final)},
		{"transfers.jsonl.zst", func(line []byte) error {
			var in struct {
				Block uint64
				Transfer
			}
			if err := json.Unmarshal(line, &in); err != nil {
				return badCasef("%w", err)
			}
			if !isAmount(in.Amount) {
				return badCasef("amount %.80q", in.Amount)
			}
			byNumber[in.Block] = append(byNumber[in.Block], in.Transfer)
			return nil
		}},
		{"blocks.jsonl", func(line []byte) error { return t.readBlock(line, byNumber) }},
	} {
		data, err := readFile(folder, part.file)
		if err == nil {
			err = eachLine(part.read)(data)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", part.file, err)
		}
	}
	if len(byNumber) > 0 {
		return nil, fmt.Errorf("transfers.jsonl.zst: %w", badCasef("%d blocks are not in blocks.jsonl", len(byNumber)))
	}
	return t, nil
}

func readBalance(to *[]Balance) func(line []byte) error {
	return func(line []byte) error {
		var b Balance
		if err := json.Unmarshal(line, &b); err != nil {
			return badCasef("%w", err)
		}
		if !isAmount(string(b.Balance)) {
			return badCasef("balance %.80q", b.Balance)
		}
		*to = append(*to, b)
		return nil
	}
}

// isAmount reports whether s is a non-negative integer in standard decimal notation.
func isAmount(s string) bool { return !strings.HasPrefix(s, "-") && value.IsInteger([]byte(s)) }

func (t *Transfers) readBlock(line []byte, transfers map[uint64][]Transfer) error {
	var in struct {
		Block   uint64
		Digest  *Digest
		NonZero uint64 `json:"nonzero_balances"`
	}
	if err := json.Unmarshal(line, &in); err != nil {
		return badCasef("%w", err)
	}
	moved := transfers[in.Block]
	delete(transfers, in.Block)
	if (in.Digest == nil) != (len(moved) == 0) {
		return badCasef("block %d has %d transfers, and a digest that does not fit", in.Block, len(moved))
	}
	if len(moved) > 0 {
		t.Blocks = append(t.Blocks, TransferBlock{Number: in.Block, Transfers: moved, Digest: *in.Digest, NonZero: in.NonZero})
	}
	return nil
}

// TransferReport is the result of replaying transfers.
type TransferReport struct {
	Blocks    int
	Transfers uint64
	Unchanged uint64 // transfers of zero or to the same account, which make no transaction
	Merged    uint64 // transactions that merges applied
	Excluded  uint64 // transactions that merges excluded
	Accounts  uint64 // rows at the end, including zero balances
}

// RunTransfers replays transfers in a new repository, and checks the balances after every block and at the
// end. Each transfer is one transaction that subtracts the amount from one row and adds it to another. If
// sides is above 1, each block's transfers are distributed over that many branches, which are then merged.
// Additions commute, so the balances must be the same.
func RunTransfers(ctx context.Context, r *repo.Repo, t *Transfers, sides int) (*TransferReport, error) {
	p := &transferPlayer{repo: r, report: &TransferReport{}}
	if err := p.open(ctx, t.Opening); err != nil {
		return p.report, fmt.Errorf("opening balances: %w", err)
	}
	for i := range t.Blocks {
		b := &t.Blocks[i]
		if err := p.block(ctx, b, max(sides, 1)); err != nil {
			return p.report, fmt.Errorf("block %d: %w", b.Number, err)
		}
		p.report.Blocks++
	}
	return p.report, p.checkFinal(ctx, t.Final)
}

// transferPlayer replays transfers.
type transferPlayer struct {
	repo   *repo.Repo
	report *TransferReport
	digest Digest
	count  uint64
	head   object.Hash
}

// open makes the rows of the opening balances.
func (p *transferPlayer) open(ctx context.Context, opening []Balance) error {
	root, err := p.repo.Resolve(ctx, "HEAD")
	if err != nil {
		return err
	}
	p.head = root.ID
	var ops bytes.Buffer
	for _, b := range opening {
		fmt.Fprintf(&ops, `{"op":"insert","table":%q,"key":[%q,%q],"fields":{%q:%s}}`+"\n", balances, b.Asset, b.Account, balanceField, b.Balance)
	}
	if _, err := p.repo.ApplyLines(ctx, &ops); err != nil {
		return err
	}
	if _, err := p.repo.Commit(ctx, repo.CommitRequest{Message: "Opening balances"}); err != nil {
		return err
	}
	return p.updateDigest(ctx)
}

// block replays one block.
func (p *transferPlayer) block(ctx context.Context, b *TransferBlock, sides int) error {
	for side := range sides {
		if side > 0 {
			if _, err := p.repo.CheckoutNew(ctx, sideName(b, side), p.head.String()); err != nil {
				return err
			}
		}
		if err := p.pay(ctx, b, side, sides); err != nil {
			return err
		}
	}
	for side := 1; side < sides; side++ {
		if _, err := p.repo.Checkout(ctx, repo.DefaultBranch); err != nil {
			return err
		}
		m, err := p.repo.Merge(ctx, repo.MergeRequest{Source: string(sideName(b, side))})
		if err != nil {
			return err
		}
		p.report.Merged += m.Applied
		p.report.Excluded += uint64(len(m.Excluded))
	}
	if err := p.updateDigest(ctx); err != nil {
		return err
	}
	if p.digest != b.Digest || p.count != b.NonZero {
		return mismatchError(balances, Facts{p.count, p.digest}, Facts{b.NonZero, b.Digest})
	}
	return nil
}

func sideName(b *TransferBlock, side int) ref.Name {
	return ref.Name(fmt.Sprintf("block-%d-side-%d", b.Number, side))
}

// pay commits one branch's share of a block's transfers: the transfers at the indexes side, side+sides,
// side+2*sides and so on.
func (p *transferPlayer) pay(ctx context.Context, b *TransferBlock, side, sides int) error {
	const incr = `{"op":"incr","table":%q,"key":[%q,%q],"fields":{%q:%s}}`
	var ops bytes.Buffer
	for i := side; i < len(b.Transfers); i += sides {
		t := &b.Transfers[i]
		minus := "-" + t.Amount
		if t.Amount == "0" {
			minus = t.Amount
		}
		ops.WriteString(`{"tx":[`)
		fmt.Fprintf(&ops, incr, balances, t.Asset, t.From, balanceField, minus)
		fmt.Fprintf(&ops, ","+incr+"]}\n", balances, t.Asset, t.To, balanceField, t.Amount)
	}
	did, err := p.repo.ApplyLines(ctx, &ops)
	if err != nil {
		return err
	}
	p.report.Transfers += did.Transactions
	p.report.Unchanged += did.Unchanged
	_, err = p.repo.Commit(ctx, repo.CommitRequest{Message: fmt.Sprintf("Block %d", b.Number), AllowEmpty: true})
	return err
}

// updateDigest updates the checksum of the balances ([Digest]) to match the checked-out head, using the
// differences that the repository reports.
func (p *transferPlayer) updateDigest(ctx context.Context) error {
	head, err := p.repo.Resolve(ctx, "HEAD")
	if err != nil {
		return err
	}
	err = p.repo.Diff(ctx, p.head.String(), head.ID.String(), balances, func(d repo.Difference) error {
		for _, f := range d.Fields {
			if f.Name != balanceField {
				continue
			}
			k := Key(d.Key)
			p.count -= p.applyBalance(k, f.Old, (*Digest).Remove)
			p.count += p.applyBalance(k, f.New, (*Digest).Add)
		}
		return nil
	})
	p.head = head.ID
	return err
}

// applyBalance calls change to add a non-zero balance to p.digest, or to remove it from there. It returns the
// number of balances that it has passed to change: 1, or 0 for a zero or missing balance.
func (p *transferPlayer) applyBalance(k Key, balance []byte, change func(*Digest, []byte)) uint64 {
	n, ok := value.AsNumber(balance)
	if !ok || n.Coefficient.Sign() == 0 || len(k) != 2 {
		return 0
	}
	change(&p.digest, balanceLine(k, balance))
	return 1
}

// balanceLine returns the line that represents a balance in the digest.
func balanceLine(k Key, balance []byte) []byte {
	asset, _ := k[0].Text()
	account, _ := k[1].Text()
	return value.AppendPlain([]byte(asset+"\t"+account+"\t"), balance)
}

// checkFinal compares every row with the final balances. A row that final does not list must have a zero
// balance.
func (p *transferPlayer) checkFinal(ctx context.Context, final []Balance) error {
	want := map[string]bool{}
	for _, b := range final {
		want[b.Asset+"\t"+b.Account+"\t"+string(b.Balance)] = true
	}
	t := &Table{Name: balances}
	err := reader{p.repo}.rows(ctx, t, "HEAD", func(row Row) error {
		p.report.Accounts++
		enc := row.field(balanceField)
		n, ok := value.AsNumber(enc)
		if !ok || len(row.Key) != 2 {
			return fmt.Errorf("row %s: %w: it has no balance", row.Key, ErrDiffers)
		}
		line := string(balanceLine(row.Key, enc))
		if n.Coefficient.Sign() != 0 && !want[line] {
			return fmt.Errorf("final balance %q: %w", line, ErrDiffers)
		}
		delete(want, line)
		return nil
	})
	if err == nil && len(want) > 0 {
		err = fmt.Errorf("final balances: %w: %d are missing", ErrDiffers, len(want))
	}
	return err
}
