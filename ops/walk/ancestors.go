package walk

import (
	"context"

	"aergo/branch"
	"aergo/repo/object"
)

// Ancestors returns heads and all blocks that are reachable from them through parents, merged heads and cited
// Directory blocks. Each block appears once, after its own ancestors.
func Ancestors(ctx context.Context, chain branch.Chain, heads []object.Hash) ([]object.Hash, error) {
	var order []object.Hash
	done := map[object.Hash]bool{{}: true}
	var stack []visit
	for _, head := range heads {
		stack = append(stack[:0], visit{id: head})
		for len(stack) > 0 {
			top := &stack[len(stack)-1]
			if done[top.id] || top.expanded {
				if !done[top.id] {
					order = append(order, top.id)
				}
				done[top.id] = true
				stack = stack[:len(stack)-1]
				continue
			}
			top.expanded = true
			b, err := chain.Block(ctx, top.id)
			if err != nil {
				return nil, err
			}
			for _, up := range [...]object.Hash{b.Absorbed, b.Directory, b.Parent} {
				if !done[up] {
					stack = append(stack, visit{id: up})
				}
			}
		}
	}
	return order, nil
}
